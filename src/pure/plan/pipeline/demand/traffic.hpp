// What traffic readings, the profile and the predictor add to the engines' own measurements.
//
// Readings size a role only if its engines did no work in the window. A count far above what reached the
// engines is a symptom. A reading never lowers what the engines measure.
#pragma once

#include <optional>
#include <span>

#include "plan/demand/demand_forecast.hpp"
#include "plan/pipeline/demand/role_tick.hpp"
#include "profile/sizing.hpp"

namespace dynaplan::plan::pipeline {

// The outcome of the last throughput window for one role.
struct TrafficAdvice {
    std::optional<Replicas> floor;      // sized from the reading
    std::optional<double> rps;          // behind the floor
    std::optional<double> replica_rps;  // behind the floor
    double window_load = 0.0;           // measured
    double predicted_load = 0.0;        // 0: the predictor has nothing to add
    double counted_load = 0.0;          // by the reading, until the engines do about as much; otherwise 0
    double request_scale = 1.0;         // true requests per request counted in FPMs
    bool read = false;                  // the window had a usable reading
    bool disagrees = false;
    bool idle = false;                          // readings have counted no request for policy.idle_windows
    bool arrivals = false;                      // the last reading counted a request
    std::optional<TimePoint> unreadable_since;  // readings fail after having worked
    template <class Archive>
    void archive(Archive& a) {
        a(floor, rps, replica_rps, window_load, predicted_load, request_scale, read, disagrees, idle,
          arrivals, unreadable_since);
        a.added(counted_load);
    }
};

// What arrived at a role during one or more measuring intervals.
struct Arrivals {
    Work work;          // that was served
    double load = 0.0;  // engine-seconds
    double requests = 0.0;
    template <class Archive>
    void archive(Archive& a) {
        a(work, load, requests);
    }
};

class TrafficAdvisor {
public:
    struct RoleInput {
        const RoleTick* tick = nullptr;  // null: the mode does not have the role
        const Meter* meter = nullptr;
        Gpus gpus{1};
    };

    explicit TrafficAdvisor(const PlannerConfig&);

    void warm(std::span<const Traffic>);
    void reset_forecasts(const PlannerConfig&);
    Result<void> use_profile(const std::optional<profile::PrefillSweep>&,
                             const std::optional<profile::DecodeSweep>&);
    void add(Role, const Arrivals&);
    // Takes the hit rate, the accept length and whether requests arrive from any reading.
    void observe(const Reading<Traffic>&, Seconds window, const PlannerConfig&);
    // Ends a throughput window: feeds the predictor and renews the advice.
    void close(const Reading<Traffic>&, const PerRole<RoleInput>&, const PlannerConfig&, TickResult&);
    // One reading moves a role by one step at most, however many ticks follow it.
    void cap_floor(Role, Replicas most);

    [[nodiscard]] const TrafficAdvice& advice(Role role) const { return roles_[role].advice; }
    // The last reading was usable.
    [[nodiscard]] bool counts_requests() const {
        return roles_.decode.advice.arrivals || idle_for_ > Seconds{0.0};
    }
    // By the last reading, if that was usable.
    [[nodiscard]] std::optional<double> counted_rps() const { return counted_rps_; }
    [[nodiscard]] double hit_rate() const;
    [[nodiscard]] double tokens_per_pass() const;
    // ITL at the frontends over ITL by the FPMs, which leave out the scheduler's time on some engines.
    [[nodiscard]] double itl_correction() const { return itl_correction_; }
    void set_engine_accept_length(std::optional<double> tokens) { engine_accept_length_ = tokens; }
    void set_draft_tokens(std::optional<std::int64_t> tokens) { draft_tokens_ = tokens; }
    [[nodiscard]] DemandForecast& forecast() { return forecast_; }
    [[nodiscard]] const DemandForecast& forecast() const { return forecast_; }

    // Without the forecast, which has its own checkpoint section.
    template <class Archive>
    void archive(Archive& a) {
        a(profile_, roles_, hit_rate_, accept_length_, draft_tokens_, idle_for_, ever_read_, itl_ratio_,
          itl_correction_, Dropped<std::optional<double>>{}, Dropped<double>{}, Dropped<double>{});
        a.added(engine_accept_length_, unread_.hit_rate, unread_.accept_length, unread_.itl, counted_rps_);
    }

private:
    struct RoleState {
        TrafficAdvice advice;
        Arrivals window;
        template <class Archive>
        void archive(Archive& a) {
            a(advice, window, Dropped<std::optional<double>>{}, Dropped<double>{});
        }
    };
    void feed(double num_req, double isl, double osl);
    [[nodiscard]] Traffic from_engines(const PerRole<RoleInput>&, const PlannerConfig&) const;
    [[nodiscard]] bool uses_profile(Role, const PlannerConfig&) const;
    void size_by_lengths(const RoleInput&, const DemandForecast::Window&, Seconds duration,
                         const PlannerConfig&);
    void compare(const RoleInput&, const Traffic&);
    void expire_corrections();
    void correct_itl(const Traffic&);

    DemandForecast forecast_;
    profile::Sizing profile_;
    PerRole<RoleState> roles_;
    std::optional<double> hit_rate_;
    std::optional<double> accept_length_;
    std::optional<double> engine_accept_length_;  // used until a reading gives one
    std::optional<std::int64_t> draft_tokens_;
    std::optional<double> counted_rps_;
    Seconds idle_for_{0.0};
    bool ever_read_ = false;
    struct {
        std::int64_t hit_rate = 0;
        std::int64_t accept_length = 0;
        std::int64_t itl = 0;
    } unread_;                // windows with work since each was read
    double itl_ratio_ = 1.0;  // of the last window
    double itl_correction_ = 1.0;
};

}  // namespace dynaplan::plan::pipeline
