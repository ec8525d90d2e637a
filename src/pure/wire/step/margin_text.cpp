#include "wire/step/margin_text.hpp"

#include <algorithm>
#include <cmath>

#include "core/plural.hpp"
#include "wire/step/figures.hpp"

namespace dynaplan::wire {

namespace {

// In replicas. A smaller load is not worth a mention.
constexpr double min_visible_load = 0.005;

// Only decisions that earlier releases stored have these parts.
bool has_earlier_parts(const DemandResult& demand) {
    const MarginParts parts = demand.margin_parts.value_or(MarginParts{});
    return parts.drift + parts.rises + parts.losses > 0.0;
}

std::string margin_parts_text(const MarginParts& parts) {
    std::string out;
    const auto add = [&out](double load, const char* cause) {
        if (load > min_visible_load) out += (out.empty() ? " (" : ", ") + brief(load) + cause;
    };
    add(parts.drift, " for drift");
    add(parts.rises, " after missed rises");
    add(parts.losses, " after lost replicas");
    return out.empty() ? out : out + ")";
}

std::string margin_cause(const DemandResult& demand) {
    if (demand.forecast_error)
        return " (the gain times a mean forecast error of " + percent(*demand.forecast_error) + ")";
    return demand.margin_parts ? margin_parts_text(*demand.margin_parts) : " for rises and lost replicas";
}

// By how many replicas the need would fall without the margin for rises, at the same utilization.
double replicas_kept_by_rises(const Stages& s) {
    const DemandResult& demand = s.demand;
    const double utilization = s.capacity.utilization.value_or(0.0);
    if (!demand.forecast || !demand.margin_parts || utilization <= 0.0) return 0.0;
    const double without =
        std::max(*demand.forecast - demand.margin_parts->rises, demand.burst_floor.value_or(0.0));
    return std::ceil(*demand.forecast / utilization) - std::ceil(without / utilization);
}

}  // namespace

std::string margin_clauses(const DemandResult& demand) {
    std::string out;
    if (const double margin = demand.margin.value_or(0.0); margin > min_visible_load)
        out = ", with a margin of " + brief(margin) + margin_cause(demand);
    if (const double floor = demand.burst_floor.value_or(0.0); floor > min_visible_load)
        out += "; recurring bursts keep the forecast at " + brief(floor) + " or more";
    return out;
}

std::string gain_clause(const Stages& s) {
    if (!s.capacity.gain) return "";
    return std::string{"; the error budget's gain on "} +
           (has_earlier_parts(s.demand) ? "drift and headroom" : "the forecast error") + " is " +
           brief(*s.capacity.gain);
}

std::string margin_advice(const Stages& s) {
    if (s.demand.basis == DemandBasis::bursts)
        return " A lower slo_attainment keeps fewer replicas for bursts.";
    const double kept = replicas_kept_by_rises(s);
    if (s.demand.basis == DemandBasis::traffic || !std::isfinite(kept) || kept < 1.0) return "";
    return " Missed rises keep " + pluralized(std::llround(kept), "replica") +
           " for at most 30 minutes after the rise; a lower slo_attainment or forecast_quantile shortens "
           "this.";
}

}  // namespace dynaplan::wire
