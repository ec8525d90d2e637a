// The throughput pass of a tick: traffic feeds the predictors, their forecasts meet what one engine can
// carry. Source: specification, core semantics 3 and 8, traffic and profiles 3. Cases A01, A02, A12.
//
// Policies: traffic_unknown (what is no reading feeds nothing), traffic_idle (a zero count carries the
// lengths on, and after idle_windows asks for the minimum), hit_rate (last value instead of a forecast).
#pragma once

#include <memory>
#include <optional>
#include <span>

#include "core/config.hpp"
#include "core/reading.hpp"
#include "core/tick.hpp"
#include "forecast/base/predictor.hpp"
#include "plan/classic/live_need.hpp"
#include "plan/classic/load_pass.hpp"
#include "plan/classic/replica_need.hpp"
#include "plan/demand/demand_forecast.hpp"

namespace dynaplan::plan {

struct ThroughputProposal {
    bool decided = false;       // replicas below are the answer of a full pass
    ScalingTarget replicas;     // at least the minimum each
    ScalingTarget with_margin;  // the same for a tenth more demand: nothing shrinks below it
    std::optional<Reason> reason;
    PerRole<std::optional<Reason>> reason_of;
    std::optional<double> demand_rps;                 // forecast requests/s
    bool live = false;                                // from arrivals, between two readings of the traffic
    bool fallen = false;                              // live: the load, by more than chance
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

    // What a tick knows beside the reading that observe() was given.
    struct Moment {
        TimePoint now{};
        Seconds window{0.0};
        std::optional<Seconds> startup;  // of capacity that is ordered now
    };
    // Forecasts and capacities. `reading` is what this tick observed.
    [[nodiscard]] ThroughputProposal run(const Reading<Traffic>& reading, const Moment&,
                                         const PerRole<RoleFacts>&, Diagnostics&);
    // At a load tick: what arrivals need now. Undecided while they, the models or the traffic are not known.
    [[nodiscard]] ThroughputProposal live(const Moment&, const PerRole<RoleFacts>&, Diagnostics&);
    [[nodiscard]] LiveNeed& live_need() { return live_; }
    [[nodiscard]] const LiveNeed& live_need() const { return live_; }
    [[nodiscard]] ReplicaNeed& need() { return need_; }
    [[nodiscard]] const ReplicaNeed& need() const { return need_; }
    [[nodiscard]] DemandForecast& demand() { return demand_; }
    [[nodiscard]] const DemandForecast& demand() const { return demand_; }

    [[nodiscard]] std::optional<double> last_kv_hit_rate() const { return last_kv_hit_rate_; }
    [[nodiscard]] std::optional<double> last_accept_length() const { return last_accept_length_; }
    // Mean input length of the last known traffic; empty while it is idle or unknown.
    [[nodiscard]] std::optional<double> last_isl() const { return last_isl_; }
    // Idle for idle_windows throughput windows.
    [[nodiscard]] bool idle() const {
        return idle_time_ >=
               static_cast<double>(config_.policy.idle_windows) * config_.throughput_adjustment_interval;
    }
    [[nodiscard]] Seconds idle_time() const { return idle_time_; }
    [[nodiscard]] bool arrivals() const {
        return arrivals_;
    }  // the last reading counted at least one request
    // The last throughput window could not be read, and that is to hold (traffic_unknown).
    [[nodiscard]] bool unknown() const { return unknown_; }
    void reconfigure(const PlannerConfig&);

    template <class Archive>
    void archive(Archive& a) {
        a(need_, demand_);
        kv_hit_rate_->archive(a);
        a(last_kv_hit_rate_, last_accept_length_, last_isl_, last_osl_, idle_time_, arrivals_, unknown_,
          live_, live_isl_, live_osl_);
    }

private:
    enum class Verdict : std::uint8_t { take, unknown, idle };
    [[nodiscard]] Verdict classify(const Reading<Traffic>&) const;
    [[nodiscard]] std::optional<double> forecast_hit_rate();
    void fill(const EngineLoad&, const PerRole<RoleFacts>&, ThroughputProposal&, Diagnostics&) const;
    [[nodiscard]] bool carries_lengths() const {
        return config_.policy.traffic_idle == TrafficIdle::carry_lengths;
    }
    [[nodiscard]] bool holds_unknown() const {
        return config_.policy.traffic_unknown == TrafficUnknown::hold;
    }
    // Beside load scaling, the result is a lower bound and no decision.
    [[nodiscard]] Reason decided_reason() const {
        return config_.enable_load_scaling ? Reason::set_lower_bound : Reason::scale;
    }

    PlannerConfig config_;

    ReplicaNeed need_;
    LiveNeed live_;
    DemandForecast demand_;
    std::unique_ptr<forecast::Predictor> kv_hit_rate_;
    std::optional<double> last_kv_hit_rate_;
    std::optional<double> last_accept_length_;
    std::optional<double> last_isl_;
    std::optional<double> last_osl_;
    std::optional<double> live_isl_;  // the same, and through idle windows: what comes next is like what came
    std::optional<double> live_osl_;
    Seconds idle_time_{0.0};
    bool arrivals_ = false;
    bool unknown_ = false;
};

}  // namespace dynaplan::plan
