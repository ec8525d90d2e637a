#include "finite.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <optional>

namespace dynaplan::unattended {

namespace {

bool is_finite(double value) { return std::isfinite(value); }
bool is_finite(TimePoint at) { return std::isfinite(seconds_of(at)); }
template <class Period>
bool is_finite(std::chrono::duration<double, Period> time) {
    return std::isfinite(time.count());
}
template <class T>
bool is_finite(const std::optional<T>& value) {
    return !value || is_finite(*value);
}
template <class... T>
bool all_finite(const T&... values) {
    return (is_finite(values) && ...);
}

const char* in_stages(const Stages& s) {
    const DemandResult& d = s.demand;
    if (!all_finite(d.load, d.forecast, d.horizon)) return "the load or its forecast";
    if (!all_finite(d.waiting, d.rejected_rps)) return "the unserved demand";
    const MarginParts parts = d.margin_parts.value_or(MarginParts{});
    if (!all_finite(d.margin, parts.drift, parts.rises, parts.losses, d.burst_floor)) return "the margin";
    const CapacityResult& c = s.capacity;
    if (!all_finite(c.utilization, c.attainment, c.estimated_attainment, c.gain, c.learned_limit))
        return "a result of the capacity stage";
    if (!all_finite(s.scale_down_at)) return "the time of the scale-down";
    if (s.breach && !all_finite(s.breach->value, s.breach->limit)) return "the breach";
    if (s.trial && !all_finite(s.trial->level)) return "the trial";
    const auto sound = [](const BaselineResult& b) { return all_finite(b.level, b.retry_at); };
    return std::ranges::all_of(s.baselines, sound) ? nullptr : "a baseline";
}

const char* in_role(const RoleWhy& why) {
    if (!all_finite(why.estimate_max, why.estimate_min, why.target, why.threshold, why.best_reachable))
        return "a latency of the explanation";
    if (!all_finite(why.demand_rps, why.engine_rps)) return "a rate of the explanation";
    return why.stages ? in_stages(*why.stages) : nullptr;
}

}  // namespace

const char* first_not_finite(const DiagnosticsReport& r) {
    for (const Role role : all_roles) {
        const std::optional<RoleWhy>& why = r.why.role[role];
        if (const char* name = why ? in_role(*why) : nullptr) return name;
    }
    const Diagnostics& d = r.diagnostics;
    if (!all_finite(d.estimated_ttft, d.estimated_itl, d.predicted_num_req, d.predicted_isl, d.predicted_osl,
                    d.predicted_kv_hit_rate, d.engine_rps.prefill, d.engine_rps.decode, r.best_reachable_ttft,
                    r.best_reachable_itl, r.correction.prefill, r.correction.decode, r.predicted_num_req_low,
                    r.predicted_num_req_high, r.ttft_over_estimate, r.itl_over_estimate, r.startup,
                    r.shrink_after))
        return "a diagnostic";
    if (const auto& m = r.measured;
        m && !all_finite(m->window, m->requests, m->ttft, m->itl, m->attainment, m->attainment_min,
                         m->attainment_max, m->waiting, m->rejected_rps, m->departed, m->itl_max))
        return "a measured outcome";
    const auto sound = [](const Hold& hold) { return all_finite(hold.since, hold.deadline); };
    return std::ranges::all_of(r.holds, sound) ? nullptr : "a hold";
}

}  // namespace dynaplan::unattended
