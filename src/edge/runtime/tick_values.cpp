#include "runtime/tick_values.hpp"

#include <algorithm>
#include <utility>

namespace dynaplan::runtime {

namespace {

template <class T>
void keep(std::optional<T>& latest, const std::optional<T>& found) {
    if (found) latest = found;
}

void count(std::optional<Reason> reason, TickValues::Counts& counts) {
    if (reason) ++counts[static_cast<std::size_t>(*reason)];
}

}  // namespace

void TickValues::take(const DiagnosticsReport& report, Mode mode, const PerRole<std::optional<Gpus>>& gpus,
                      TimePoint at, std::optional<Gpus> pool_gpus) {
    const Diagnostics& d = report.diagnostics;
    keep(estimated_ttft, d.estimated_ttft);
    keep(estimated_itl, d.estimated_itl);
    keep(predicted_num_req, d.predicted_num_req);
    keep(num_req_low, report.predicted_num_req_low);
    keep(num_req_high, report.predicted_num_req_high);
    keep(ttft_over_estimate, report.ttft_over_estimate);
    keep(itl_over_estimate, report.itl_over_estimate);
    keep(predicted_isl, d.predicted_isl);
    keep(predicted_osl, d.predicted_osl);
    keep(shrink_after, report.shrink_after);
    if (report.ran_load) keep(load_reason, d.load_decision_reason);
    if (report.ran_throughput) keep(throughput_reason, d.throughput_decision_reason);
    for (const Role role : all_roles) {
        if (!has_role(mode, role)) continue;
        keep(engine_rps[role], d.engine_rps[role]);
        keep(correction[role], report.correction[role]);
        floor[role] = d.throughput_lower_bound[role];
        const auto own = [role](const PerRole<std::optional<Reason>>& of_role, std::optional<Reason> of_all) {
            return of_role[role] ? of_role[role] : of_all;
        };
        if (report.ran_load) count(own(d.load_decision_reason_of, d.load_decision_reason), load_ticks[role]);
        if (report.ran_throughput)
            count(own(d.throughput_decision_reason_of, d.throughput_decision_reason), throughput_ticks[role]);
        if (const auto& why = report.why.role[role]; why && why->stages)
            count_safety_limit(role, *why->stages);
    }
    count_gpu_hours(report, mode, gpus, at);
    if (pool_gpus) {
        gpus_ready_ = static_cast<double>(pool_gpus->count());
        counted_to_ = at;
    }
}

void TickValues::recommend(Role role, const DiagnosticsReport& report, const PlannerConfig& config,
                           bool has_inventory) {
    const std::optional<RoleWhy>& why = report.why.role[role];
    // With the classic policy, a tick of the method that does not scale withdraws nothing.
    const bool decides =
        (why && why->stages) || (config.enable_load_scaling ? report.ran_load : report.ran_throughput);
    const std::optional<Replicas> count = report.expected[role] ? report.expected[role] : report.ready[role];
    if (report.recommended[role] && report.recommended[role] != count) {
        advised[role] = report.recommended[role];
    } else if (decides || advised[role] == count) {
        advised[role].reset();
    }
    // Without an inventory, engines that are not heard would look like a smaller fleet.
    const bool counted =
        has_inventory ||
        (report.ready[role] > Replicas{0} && std::ranges::none_of(report.holds, [role](const Hold& hold) {
             return hold.role == role && hold.reason == Reason::engines_missing;
         }));
    const bool paused = config.paused[role] || std::ranges::any_of(report.holds, [role](const Hold& hold) {
                            return hold.role == role && hold.reason == Reason::paused;
                        });
    recommended[role] = advised[role] && !paused ? advised[role] : count;
    if (!counted) recommended[role].reset();
}

void TickValues::decided(const PerRole<std::optional<Replicas>>& replicas) {
    for (const Role role : all_roles) keep(target[role], replicas[role]);
}

void TickValues::count_safety_limit(Role role, const Stages& stages) {
    const auto limit = stages.safety ? std::optional{stages.safety->limit} : std::nullopt;
    if (limit && limit != acting_limit_[role]) ++safety_activations[role][static_cast<std::size_t>(*limit)];
    acting_limit_[role] = limit;
}

// What was ready at a tick is taken to have been ready until the next one.
void TickValues::count_gpu_hours(const DiagnosticsReport& report, Mode mode,
                                 const PerRole<std::optional<Gpus>>& gpus, TimePoint at) {
    constexpr double seconds_per_hour = 3600.0;
    if (counted_to_)
        gpu_hours = gpu_hours.value_or(0.0) + gpus_ready_ * (at - *counted_to_).count() / seconds_per_hour;
    counted_to_.reset();
    gpus_ready_ = 0.0;
    for (const Role role : all_roles) {
        if (!has_role(mode, role)) continue;
        if (!report.ready[role] || !gpus[role]) return;  // the time until it is known is not counted
        gpus_ready_ +=
            static_cast<double>(report.ready[role]->count()) * static_cast<double>(gpus[role]->count());
    }
    counted_to_ = at;
}

}  // namespace dynaplan::runtime
