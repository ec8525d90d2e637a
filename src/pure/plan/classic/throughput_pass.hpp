// The throughput pass of a tick: traffic feeds the predictors, their forecasts meet what one engine can
// carry. Source: specification, core semantics 3 and 8, traffic and profiles 3. Cases A01, A02, A12.
//
// Only preset dynamo has throughput ticks. A threshold target of the default preset asks only whether
// requests arrive, and for how long none has.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <utility>

#include "core/config.hpp"
#include "core/reading.hpp"
#include "core/tick.hpp"
#include "forecast/base/predictor.hpp"
#include "plan/classic/load_pass.hpp"
#include "plan/classic/replica_need.hpp"
#include "plan/classic/stored_layouts.hpp"
#include "plan/demand/demand_forecast.hpp"

namespace dynaplan::plan {

struct ThroughputProposal {
    bool decided = false;    // replicas below are the answer of a full pass
    ScalingTarget replicas;  // at least the minimum each
    std::optional<Reason> reason;
    PerRole<std::optional<Reason>> reason_of;
    std::optional<double> demand_rps;                 // forecast requests/s
    std::optional<DemandForecast::Interval> num_req;  // of the window that was forecast
};

class ThroughputPass {
public:
    explicit ThroughputPass(const PlannerConfig&);

    // Observations before the first tick, idle windows as observe() takes them; the idle zeros right after
    // them are skipped again.
    void warm(std::span<const Traffic>);
    void reset_forecasts(const PlannerConfig&);
    // A reading, on a throughput tick or (load only: hit rate alone) on a load tick.
    void observe(const Reading<Traffic>&, Seconds window, bool throughput_tick);

    // Forecasts and capacities. `reading` is what this tick observed.
    [[nodiscard]] ThroughputProposal run(const Reading<Traffic>& reading, Seconds window,
                                         const PerRole<RoleFacts>&, Diagnostics&);
    void expect_stored_mix();  // as in DemandForecast
    [[nodiscard]] ReplicaNeed& need() { return need_; }
    [[nodiscard]] const ReplicaNeed& need() const { return need_; }
    [[nodiscard]] DemandForecast& demand() { return demand_; }
    [[nodiscard]] const DemandForecast& demand() const { return demand_; }

    [[nodiscard]] std::optional<double> last_kv_hit_rate() const { return last_kv_hit_rate_; }
    [[nodiscard]] std::optional<double> last_accept_length() const { return last_accept_length_; }
    // Idle for idle_windows throughput windows.
    [[nodiscard]] bool idle() const {
        return idle_time_ >=
               static_cast<double>(config_.policy.idle_windows) * config_.throughput_adjustment_interval;
    }
    [[nodiscard]] bool arrivals() const {
        return arrivals_;
    }  // the last reading counted at least one request
    void reconfigure(const PlannerConfig&);

    template <class Archive>
    void archive(Archive& a) {
        a(need_, demand_);
        (stored_hit_rate_ ? *std::exchange(stored_hit_rate_, nullptr) : *kv_hit_rate_).archive(a);
        using Length = Dropped<std::optional<double>>;
        a(last_kv_hit_rate_, last_accept_length_, Length{}, Length{}, idle_time_, arrivals_, Dropped<bool>{},
          Dropped<StoredLiveNeed>{}, Length{}, Length{});
    }

private:
    enum class Verdict : std::uint8_t { take, unknown, idle };
    [[nodiscard]] Verdict classify(const Reading<Traffic>&) const;
    [[nodiscard]] std::optional<double> forecast_hit_rate();
    void fill(const EngineLoad&, const PerRole<RoleFacts>&, ThroughputProposal&, Diagnostics&) const;
    // Beside load scaling, the result is a lower bound and no decision.
    [[nodiscard]] Reason decided_reason() const {
        return config_.enable_load_scaling ? Reason::set_lower_bound : Reason::scale;
    }

    PlannerConfig config_;

    ReplicaNeed need_;
    DemandForecast demand_;
    std::unique_ptr<forecast::Predictor> stored_hit_rate_;  // takes the next load in place of `kv_hit_rate_`
    std::unique_ptr<forecast::Predictor> kv_hit_rate_;
    std::optional<double> last_kv_hit_rate_;
    std::optional<double> last_accept_length_;
    Seconds idle_time_{0.0};
    bool arrivals_ = false;
};

}  // namespace dynaplan::plan
