// How much work will arrive when a replica that is ordered now is ready?
//
// Arriving load is the load that was served plus the growth of the backlog. The tuning says which forecast of
// it counts, and with what margin.
//
// The load is a range. Orders follow its least, and removals its most. The two are equal while all engines
// are heard, their batches and speeds are steady, and no batch work runs.
#pragma once

#include <vector>

#include "forecast/load/load_series.hpp"
#include "forecast/load/patterns.hpp"
#include "plan/pipeline/demand/forecast_error.hpp"
#include "plan/pipeline/demand/last_load.hpp"
#include "plan/pipeline/demand/request_cost.hpp"
#include "plan/pipeline/demand/traffic.hpp"

namespace dynaplan::plan::pipeline {

// By how much the load may exceed its least, in engines.
struct LoadDoubt {
    double implied = 0.0;      // if the engines that are not heard work like the others
    double unheard = 0.0;      // that, or their last load if it was higher
    double filling = 0.0;      // that arriving requests imply, and that the batches do not show yet
    double understated = 0.0;  // if a replica has the least capacity
    double late = 0.0;         // if the replicas that seem not to have started work like the others
    BatchDoubt batch;

    [[nodiscard]] double likely() const { return unheard + filling + batch.below; }
    [[nodiscard]] double most() const { return likely() + understated + late + batch.above; }
};

// Loads are in engines.
struct Demand {
    DemandBasis basis = DemandBasis::unknown;
    bool measured = false;
    bool overloaded = false;  // the measured load fills the ready replicas
    bool filling = false;  // the engines have just begun to serve, and read low until their batches are full
    bool capped = false;   // the engines have recently looked capped by a router
    bool busy = false;     // the engines were, when they were last heard
    double last_heard = 0.0;  // their load then
    double load = 0.0;        // the least
    LoadDoubt doubt;
    double served = 0.0;  // in the last interval, like the next two
    double tokens_per_s = 0.0;
    double busy_share = 0.0;             // of the engines' time
    double request_s = 0.0;              // that a request spends decoding
    bool saturated = false;              // the engines run at a limit and report no queue
    double swing = 0.0;                  // standard deviation at a load of 1
    double level_swing = 0.0;            // the part of that which moves the level
    double forecast = 0.0;               // within the horizon
    double margin = 0.0;                 // the part of `forecast` for its error
    double error = 0.0;                  // of past forecasts beyond random arrivals, as a share of the load
    double arrived = 0.0;                // in the last interval
    bool held_back = false;              // that load is low only because requests go unserved
    forecast::Forecasts forecasts;       // by each method, without a margin
    double last_week = 0.0;              // the highest load within the horizon, a week ago
    double usual_margin = 0.0;           // as a share of the forecast, like the next
    std::optional<double> fixed_margin;  // by a setting
    Tuning tuning;
    Replicas minimum{};                  // of the tuning, while it applies
    double hidden_load = 0.0;            // what the engines got before a gateway began to hold requests back
    double load_until_next_order = 0.0;  // the peak until an order that follows this one can be ready
    std::optional<double> rps;
    std::optional<TimePoint> unheard_since;  // none of the ready engines reports
    Seconds horizon{0.0};
    TrafficAdvice traffic;

    [[nodiscard]] double most() const { return load + doubt.most(); }
    // The forecast of a load that is higher by `more`.
    [[nodiscard]] double forecast_with(double more) const {
        constexpr double most_rise =
            2.0;  // a larger one is a pattern, which does not depend on the present load
        return forecast + more * std::clamp(ratio(forecast, load, 1.0), 1.0, most_rise);
    }
};

class DemandStage {
public:
    explicit DemandStage(double step_s) : step_s_{step_s}, series_{step_s} {}

    // Takes one measuring interval. `upstream_requests` is what prefill queued in front of a decode
    // role. Returns nothing if the engines were not heard.
    std::optional<Arrivals> measure(Work, double upstream_requests, const Cost&, const RoleTick&,
                                    const PlannerConfig&);
    [[nodiscard]] Demand run(const RoleTick&, const TrafficAdvice&, const PlannerConfig&) const;
    // Takes an interval about which nothing is known.
    void restart(const Work& gap, const RoleTick&);
    // The unit of load has changed.
    void scale(double factor);
    // The patterns lose the load of the period between so many seconds ago.
    void leave_out(double from_ago_s, double until_ago_s) { patterns_.leave_out(from_ago_s, until_ago_s); }
    // Of the last days, as a mean of minutes.
    [[nodiscard]] double highest_load() const { return patterns_.days.highest(); }
    [[nodiscard]] const forecast::Calendar& calendar() const { return patterns_.calendar; }
    [[nodiscard]] double request_load() const { return request_cost_.load; }
    [[nodiscard]] LastLoad& last_load() { return last_load_; }
    [[nodiscard]] const LastLoad& last_load() const { return last_load_; }

    template <class Archive>
    void archive(Archive& a) {
        Dropped<double> gone;
        Dropped<std::vector<double>> gone_list;
        Dropped<bool> gone_flag;
        double earlier_evidence = 0.0;
        a(series_, patterns_.cycles, patterns_.days, gone_list,
          Dropped<std::vector<std::pair<double, double>>>{}, gone, served_, random_swing_, hidden_for_s_,
          requests_, requests_s_, unheard_, saturated_s_, idle_s_, blind_s_, carried_, ever_measured_,
          unheard_since_, silent_);
        a.added(gone_list, gone, gone, gone, gone, gone, gone, tokens_per_s_, busy_share_, request_s_,
                request_cost_.load, earlier_evidence, gone_flag, gone_flag, gone_list, error_, last_load_,
                request_cost_.evidence, patterns_.calendar, coverage_, all_heard_.load, all_heard_.engines,
                heard_.load, heard_.engines, filling_, gone, ready_.last, ready_.settled, ready_.rose_at,
                understated_);
        if (earlier_evidence > 0.0) request_cost_.convert_evidence(earlier_evidence);
    }

private:
    [[nodiscard]] double horizon_s(const RoleTick& tick) const {
        return tick.startup.count() + 2.0 * step_s_;
    }
    [[nodiscard]] double chance(const RoleTick&) const;
    [[nodiscard]] double level(const RoleTick& tick) const { return series_.level(chance(tick)); }
    [[nodiscard]] double trend(double level, double seconds, const RoleTick&) const;
    [[nodiscard]] forecast::Forecasts forecasts(double level, double seconds, const RoleTick&) const;
    [[nodiscard]] bool is_held_back(const RoleTick&) const;
    void plan_ahead(Demand&, const RoleTick&) const;
    [[nodiscard]] double swing(const RoleTick&) const;
    [[nodiscard]] double randomness(const RoleTick&) const;
    [[nodiscard]] double prior_error(const RoleTick&) const;
    [[nodiscard]] double error_beyond_noise(double load, const RoleTick&) const;
    void add_step(double load, const RoleTick&);
    void skip(double seconds, const RoleTick&);
    void follow_coverage(double heard, const RoleTick&);
    void widen(Demand&, const RoleTick&) const;
    [[nodiscard]] bool end_at_last_report(Work&, const FleetSummary&, TimePoint now);
    void forget_load_of_overdue_order(const RoleTick&, const PlannerConfig&);

    double step_s_;
    forecast::LoadSeries series_;
    forecast::Patterns patterns_;
    ForecastError error_;
    RequestCost request_cost_;
    LastLoad last_load_;
    double served_ = 0.0;
    double tokens_per_s_ = 0.0;
    double busy_share_ = 0.0;
    double request_s_ = 0.0;
    double requests_ = 0.0;  // decayed sums for the request rate
    double requests_s_ = 0.0;
    double unheard_ = 1.0;  // ready engines per reporting engine in the last interval
    struct {
        double last = 0.0;
        double settled = 0.0;
        TimePoint rose_at{};
    } ready_;                // engines
    double coverage_ = 1.0;  // the lower of the last two such values
    struct {
        double load = 0.0;
        double engines = 0.0;
    } all_heard_;  // when that last was 1
    struct {
        double load = 0.0;
        double engines = 0.0;
    } heard_;                   // when any engine last was
    double filling_ = 0.0;      // as in LoadDoubt,
    double understated_ = 0.0;  // but this one as a share of the load
    double saturated_s_ = 0.0;
    double hidden_for_s_ = 0.0;  // until the attainment is believed again after saturation
    double random_swing_ = 0.0;
    double idle_s_ = 0.0;
    double blind_s_ = 0.0;
    Work carried_;  // into the next interval
    bool ever_measured_ = false;
    std::optional<TimePoint> unheard_since_;
    bool silent_ = false;  // no engine was heard in the last interval
};

}  // namespace dynaplan::plan::pipeline
