// What a deployment uses and serves, as rates at one time and as sums by the hour. Times are Unix seconds.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "backtest/load_history.hpp"
#include "core/role.hpp"

namespace dynaplan::ledger {

inline constexpr double hour_s = 3600.0;

// With pools, replicas are counted in units of one pool's capacity.
struct RoleRates {
    double ready = 0.0;
    std::optional<double> need{};  // of the present load, with headroom; not rounded
    double replica_gpus = 0.0;
    double replica_price = 0.0;    // for an hour, without what is paid for anyway
    std::optional<double> load{};  // with the requests that are rejected, like the need
    double headroom = 0.0;         // as backtest::RoleTerms has these three
    double minimum = 0.0;
    double maximum = backtest::RoleTerms{}.maximum;
    double batch_load = 0.0;  // within leases, which `load` leaves out
    double gpu_share = 1.0;   // the part of an installed GPU that each of `replica_gpus` is
};

struct Rates {
    double gpus = 0.0;
    std::optional<double> cost_per_hour{};
    double requests = 0.0;  // per second, like the tokens
    std::optional<double> attainment{};
    double tokens = 0.0;
    PerRole<RoleRates> role{};
    double prepaid_per_hour = 0.0;  // the part of the cost that is paid for anyway
    backtest::Control control = backtest::Control::planner;
    double attainment_setting = backtest::Terms{}.attainment;
    double startup_s = backtest::Terms{}.startup_s;
    double batch_tokens = 0.0;  // a part of `tokens`
    double spare_gpus = 0.0;    // a part of `gpus`, which is charged to the nodes and not to the model
    double gpu_share = 1.0;     // the same as that of a role, for `gpus`

    [[nodiscard]] double own_gpus() const { return gpus - spare_gpus; }
};

// Lowers each role's maximum to what this budget leaves beside the load of the other role.
void apply_gpu_budget(Rates&, double gpus);
// A budget counts a MIG slice or a shared GPU as one GPU. A ledger counts the part that it is.
[[nodiscard]] Rates in_installed_gpus(Rates);

struct Totals {
    double seconds = 0.0;  // with data
    double gpu_s = 0.0;
    double need_gpu_s = 0.0;
    double priced_s = 0.0;
    double cost = 0.0;
    double requests = 0.0;
    double judged_requests = 0.0;  // those of times with a known attainment
    double requests_in_time = 0.0;
    double tokens = 0.0;
    double measured_gpu_s = 0.0;  // the part of `gpu_s` with a known load
    double useful_gpu_s = 0.0;    // the part of that which the work would fill at the targets
    double batch_gpu_s = 0.0;     // the part of that for batch work
    double batch_tokens = 0.0;

    void add(const Rates&, double duration_s);
    void add(const Totals&);
};
// In the order of the ledger's records.
inline constexpr std::array totals_members{
    &Totals::seconds,  &Totals::gpu_s,           &Totals::need_gpu_s,       &Totals::priced_s, &Totals::cost,
    &Totals::requests, &Totals::judged_requests, &Totals::requests_in_time, &Totals::tokens};
inline constexpr std::array work_members{&Totals::measured_gpu_s, &Totals::useful_gpu_s, &Totals::batch_gpu_s,
                                         &Totals::batch_tokens};

// For how long the load needed this many replicas.
struct NeedLevel {
    double replicas = 0.0;
    double seconds = 0.0;
};

struct RoleUsage {
    double shortfall = 0.0;      // replica-seconds of the need that no ready replica covered
    double replica_gpu_s = 0.0;  // of one replica that runs whenever there are data
    double replica_cost = 0.0;
    std::vector<NeedLevel> need{};  // ascending; of the time in which the planner sized the fleet

    [[nodiscard]] double seconds_with_need() const;
};

struct Hour {
    // The closest levels are merged beyond this. That can only make the fixed fleet smaller.
    static constexpr std::size_t max_levels = 23;
    static constexpr std::size_t max_levels_of_two_roles = 21;  // leaves a record room for the work

    std::int64_t index = 0;  // hours since 1970
    double counted_until = 0.0;
    Totals totals{};
    PerRole<RoleUsage> role{};
};
using Hours = std::map<std::int64_t, Hour>;

[[nodiscard]] std::int64_t hour_of(double time);

struct Sample {
    double from = 0.0;
    double to = 0.0;
    Rates rates{};
    bool follows_restart = false;
};
// Nobody scales while the planner restarts, so a gap of up to this length gets the GPUs that are seen after
// it.
inline constexpr double longest_restart_s = 300.0;

// Adds the part of the sample that the hours have not counted yet. `hours` must have all existing hours from
// longest_restart_s before the sample to its end.
void record(Hours& hours, const Sample&);
// The same for the load history, which gets nothing while a role's load is unknown.
void record(backtest::History&, const Sample&);

}  // namespace dynaplan::ledger
