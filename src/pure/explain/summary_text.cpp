#include "explain/summary_text.hpp"

#include "explain/explanation.hpp"
#include "explain/range_text.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::explain {

namespace {

// Scripts read these figures by the same words in the stages, so the words must stay.
std::string demand_summary(const RoleWhy& why, const Stages& stages) {
    const DemandResult& demand = stages.demand;
    if (!demand.load) return "The load is not measured yet.";
    std::string out = "Demand: the load is " + wire::brief(*demand.load) + " replicas";
    if (demand.most_load) out += ", or up to " + wire::brief(*demand.most_load);
    if (!stages.reference_pool.empty()) out += " of pool " + stages.reference_pool;
    if (why.demand_rps) out += " (" + wire::brief(*why.demand_rps) + " requests/s)";
    if (demand.forecast && stages.capacity.utilization > 0.0)
        out += ", and needs " + wire::brief(*demand.forecast / stages.capacity.utilization.value_or(1.0)) +
               " with forecast and headroom";
    if (why.engine_rps) out += "; " + capacity_clause(why, stages.capacity);
    if (stages.spare > Replicas{0})
        out += "; " + std::to_string(stages.spare.count()) + " of the replicas can go at any time";
    return out + '.';
}

std::string outcome_summary(const RoleWhy& why, const CapacityResult& capacity,
                            const std::optional<MeasuredOutcomes>& measured, double slo_attainment) {
    std::string out = "Outcomes: " + std::to_string(why.ready.count()) + " of " +
                      std::to_string(why.expected.value_or(why.ready).count()) + " ready; ";
    if (!capacity.attainment || capacity.attainment_source == AttainmentSource::unknown)
        return out + "SLO attainment is unknown.";
    const bool estimated = capacity.attainment_source == AttainmentSource::estimated;
    out += estimated ? "estimated SLO attainment over about 10 minutes is " : "measured SLO attainment is ";
    out += wire::percent(*capacity.attainment);
    if (const std::string range = measured ? attainment_range(*measured) : ""; !estimated && !range.empty())
        out += " (" + range + ")";
    out += ", and the target is " + wire::brief(slo_attainment) + "%";
    if (measured) out += mean_latencies(*measured, "; ");
    return out + '.';
}

}  // namespace

std::vector<std::string> summary_lines(Role role, const DiagnosticsReport& report, double slo_attainment) {
    const std::optional<RoleWhy>& why = report.why.role[role];
    if (!why || !why->stages) return stage_lines(role, report);
    return {demand_summary(*why, *why->stages),
            outcome_summary(*why, why->stages->capacity, report.measured, slo_attainment)};
}

}  // namespace dynaplan::explain
