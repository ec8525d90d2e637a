#include "wire/step/summary_text.hpp"

#include "wire/step/explanation.hpp"
#include "wire/step/figures.hpp"

namespace dynaplan::wire {

namespace {

std::string demand_summary(const RoleWhy& why, const Stages& stages) {
    const DemandResult& demand = stages.demand;
    if (!demand.load) return "The load is not measured yet.";
    std::string out = "The load fills " + brief(*demand.load) + " replicas";
    if (!stages.reference_pool.empty()) out += " of pool " + stages.reference_pool;
    if (why.engine_rps) out += ", at " + brief(*why.engine_rps) + " requests/s each";
    if (demand.forecast && stages.capacity.utilization > 0.0)
        out += "; with forecast and headroom it needs " +
               brief(*demand.forecast / stages.capacity.utilization.value_or(1.0));
    return out + '.';
}

std::string outcome_summary(const RoleWhy& why, const CapacityResult& capacity, double slo_attainment) {
    const std::string out = std::to_string(why.ready.count()) + " of " +
                            std::to_string(why.expected.value_or(why.ready).count()) + " ready. ";
    if (!capacity.attainment || capacity.attainment_source == AttainmentSource::unknown)
        return out + "The attainment is unknown.";
    return out + "The " + std::string{to_string(capacity.attainment_source)} + " attainment is " +
           percent(*capacity.attainment) + ", and the target is " + brief(slo_attainment) + "%.";
}

}  // namespace

std::vector<std::string> summary_lines(Role role, const DiagnosticsReport& report, double slo_attainment) {
    const std::optional<RoleWhy>& why = report.why.role[role];
    if (!why || !why->stages) return stage_lines(role, report);
    return {demand_summary(*why, *why->stages), outcome_summary(*why, why->stages->capacity, slo_attainment)};
}

}  // namespace dynaplan::wire
