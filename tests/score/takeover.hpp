// Two weeks of real tenants on the fluid fleet. Another autoscaler runs the first while the planner advises,
// and the planner runs the second.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <numeric>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "data/data_files.hpp"
#include "ledger/usage.hpp"
#include "plan/planner.hpp"
#include "score/day.hpp"
#include "trial/closed_loop.hpp"
#include "trial/hpa.hpp"

namespace dynaplan::score {

inline constexpr double week_s = 7.0 * day_s;

enum class Signal : std::uint8_t { none, request_rate, clock };

struct EarlierKind {
    const char* name;
    Signal signal;
    double utilization = 1.0;
    double window_s = 300.0;
    double minimum_share = 0.0;  // of the load at the tenant's 99th percentile
};

struct Tenant {
    std::string name;
    double peak;  // replicas, at the 99th percentile of its load
    Day day;
};

// As the scoreboard's class `tenants` makes its loads. The tenants get the `sizes` in turn.
inline std::vector<Tenant> two_week_tenants(std::size_t count, const std::vector<double>& sizes) {
    constexpr Wander wander{0.08, 120.0};
    constexpr double startup_s = 300.0;
    constexpr auto intervals = static_cast<std::size_t>(2.0 * week_s / unattended::recorded_interval_s);
    const std::string file = "traces/servegen/tenants_14_days_10min.csv";
    const auto rows = data::folder().empty() ? decltype(data::rows_of(file)){} : data::rows_of(file);
    if (rows.size() <= intervals)
        throw std::runtime_error{file + " is missing or short; set DYNAPLAN_DATA to the public data sets"};
    std::vector<Tenant> tenants;
    for (std::size_t column = 1; column <= count; ++column) {
        std::vector<double> rates;
        for (std::size_t line = 1; line <= intervals; ++line)
            rates.push_back(std::stod(rows[line].at(column)));
        std::vector<double> sorted = rates;
        std::ranges::sort(sorted);
        const double unit = sorted[intervals * 99 / 100];
        for (double& rate : rates) rate /= unit;
        const double peak = sizes.at(tenants.size() % sizes.size());
        Day day{peak, wander, startup_s};
        day.following(std::move(rates)).lasting(week_s, week_s);
        tenants.push_back({rows.front().at(column), peak, day.seeded(1)});
    }
    return tenants;
}

// It knows the true capacity of a replica, and the requests of the last minute.
class EarlierAutoscaler {
public:
    EarlierAutoscaler(const EarlierKind& kind, double peak)
        : signal_{kind.signal},
          ample_{std::llround(ample_factor * peak + 1.0)},
          hpa_{{.target = kind.utilization,
                .min_replicas = Replicas{std::max(1LL, std::llround(kind.minimum_share * peak))},
                .max_replicas = Replicas{INT32_MAX},
                .scale_down_window = Seconds{kind.window_s}},
               Replicas{1}} {}

    void after_step(unattended::Fleet& fleet, std::size_t step) {
        constexpr auto steps_per_sync =
            static_cast<std::size_t>(trial::Hpa::sync_period.count() / unattended::step_s);
        const double now_s = unattended::step_s * static_cast<double>(step);
        last_minute_.at(step % last_minute_.size()) = fleet.last_step().eligible;
        if (step % steps_per_sync != 0) return;
        const double rps =
            std::accumulate(last_minute_.begin(), last_minute_.end(), 0.0) / unattended::minute_s;
        const bool night = signal_ == Signal::clock && std::fmod(now_s, day_s) < day_s / 2.0;
        ScaleTo decision;
        decision.decode = signal_ == Signal::request_rate
                              ? hpa_.sync(rps / fleet.engines(Role::decode).pools().front().replica_rps())
                              : Replicas{night ? ample_ / 2 : ample_};
        if (decision.decode != fleet.target(Role::decode))
            fleet.apply(decision, at_seconds(now_s), DecisionId{});
    }

private:
    static constexpr double ample_factor = 1.3;

    Signal signal_;
    std::int64_t ample_;
    trial::Hpa hpa_;
    std::array<double, static_cast<std::size_t>(unattended::minute_s / unattended::step_s)> last_minute_{};
};

// Keeps the ledger and the load history of a run, from the planner's reports.
class MeteredPlanner {
public:
    explicit MeteredPlanner(const PlannerConfig& config, double begin_unix_s = 0.0, double price = 0.0)
        : planner_{config}, begin_unix_s_{begin_unix_s} {
        rates_.control = config.advisory ? backtest::Control::others : backtest::Control::planner;
        rates_.attainment_setting = config.slo_attainment / 100.0;
        rates_.role.decode = {.replica_gpus = 1.0, .replica_price = price, .minimum = 1.0};
    }

    Effects step(const Event& event) {
        Effects effects = planner_.step(event);
        for (const Effect& effect : effects) {
            if (const auto* report = std::get_if<DiagnosticsReport>(&effect.body)) take(*report);
        }
        return effects;
    }

    void record(const unattended::Fleet& fleet, double now_s) {
        rates_.gpus = static_cast<double>(fleet.target(Role::decode).count());
        rates_.role.decode.ready = static_cast<double>(fleet.engines(Role::decode).ready());
        rates_.cost_per_hour = rates_.gpus * rates_.role.decode.replica_price;
        const ledger::Sample sample{begin_unix_s_ + now_s, begin_unix_s_ + now_s + unattended::step_s,
                                    rates_};
        ledger::record(hours, sample);
        ledger::record(history, sample);
    }

    ledger::Hours hours;
    backtest::History history;

private:
    void take(const DiagnosticsReport& report) {
        const std::optional<RoleWhy>& why = report.why.role.decode;
        if (!why || !why->stages) return;
        const DemandResult& demand = why->stages->demand;
        const double utilization = why->stages->capacity.utilization.value_or(1.0);
        ledger::RoleRates& role = rates_.role.decode;
        role.load = demand.basis == DemandBasis::idle ? demand.load.value_or(0.0) : demand.load;
        role.need = role.load ? std::optional{*role.load / utilization} : std::nullopt;
        role.headroom = backtest::headroom_of(demand.forecast.value_or(0.0), utilization);
        rates_.attainment = why->stages->capacity.attainment;
        rates_.requests = why->demand_rps.value_or(0.0);
        rates_.tokens = rates_.requests * (demand.isl.value_or(0.0) + demand.osl.value_or(0.0));
        if (report.startup) rates_.startup_s = report.startup->count();
    }

    plan::Planner planner_;
    double begin_unix_s_;
    ledger::Rates rates_;
};

// The planner advises `other`, or scales if there is none.
inline void run_week(Day day, MeteredPlanner& planner, std::optional<EarlierAutoscaler> other) {
    unattended::Fleet fleet{day.deployment, day.disturbances};
    trial::ClosedLoop loop{planner, fleet, {}};
    for (std::size_t step = 0; step < static_cast<std::size_t>(week_s / unattended::step_s); ++step) {
        const double now_s = unattended::step_s * static_cast<double>(step);
        loop.run_until(at_seconds(now_s));
        if (other) other->after_step(fleet, step);
        planner.record(fleet, now_s);
    }
}

inline Day second_week_of(Day day) {
    std::vector<double>& rates = day.deployment.rates;
    rates.erase(rates.begin(), rates.begin() + std::ssize(rates) / 2);
    return day.seeded(2);
}

}  // namespace dynaplan::score
