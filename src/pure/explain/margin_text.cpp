#include "explain/margin_text.hpp"

#include <cmath>

#include "core/plural.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::explain {

namespace {

// In replicas. A smaller load is not worth a mention.
constexpr double min_visible_load = 0.005;

const char* forecast_clause(ForecastKind kind) {
    switch (kind) {
        case ForecastKind::period: return ", adjusted for its recurring pattern";
        case ForecastKind::trend: return ", adjusted for its trend or recurring pattern";
        case ForecastKind::yesterday: return ", adjusted for how it rose at this time yesterday";
        case ForecastKind::last_week: return ", adjusted for how it rose at this time last week or yesterday";
        case ForecastKind::level: break;
    }
    return "";
}

}  // namespace

std::string margin_clauses(const Stages& s) {
    const double margin = s.demand.margin.value_or(0.0);
    if (margin <= min_visible_load) return "";
    std::string out = ", with a margin of " + wire::brief(margin);
    if (s.tuning || !s.demand.forecast_error) return out;
    return out + " (the gain times a mean forecast error of " + wire::percent(*s.demand.forecast_error) + ")";
}

std::string tuning_sentences(const Stages& s) {
    if (!s.tuning) return "";
    const Tuning& tuning = *s.tuning;
    std::string out = " Tuning: Dynaplan plans for the highest load of the last " +
                      wire::rounded_time(tuning.window) + forecast_clause(tuning.forecast);
    if (tuning.margin > 0.0) out += ", plus " + wire::percent(tuning.margin);
    if (tuning.minimum > Replicas{0})
        out += ", and keeps at least " + pluralized(tuning.minimum.count(), "replica");
    // Rounding must not turn a miss of the setting into a hit.
    constexpr double parts = 1000.0;
    out += ". Over the last " + wire::rounded_time(tuning.tested) + ", this would have met the targets for " +
           wire::percent(std::floor(tuning.attainment * parts + 1e-6) / parts) +
           " of the requests with an average of " + wire::brief(tuning.replicas) +
           (wire::brief(tuning.replicas) == "1" ? " replica." : " replicas.");
    if (tuning.reaches_setting) return out;
    if (!tuning.replicas_to_reach) return out + " No other tuning would have reached slo_attainment either.";
    const std::string other = wire::brief(*tuning.replicas_to_reach) + " replicas.";
    if (*tuning.replicas_to_reach > tuning.replicas)
        return out + " Reaching slo_attainment would have taken " + other;
    return out + " In hindsight, another tuning would have reached slo_attainment with " + other +
           " Dynaplan has not switched to it, because it discounts a short history and rare incidents, and "
           "avoids frequent starts.";
}

std::string correction_sentences(const Stages& s) {
    constexpr double least_change = 0.02;  // a smaller one hardly ever changes a count
    if (!s.tuning) return "";
    const Tuning& tuning = *s.tuning;
    std::string out;
    if (tuning.headroom_relief >= least_change)
        out += " The error budget has stayed unspent, so Dynaplan has given up " +
               wire::percent(*tuning.headroom_relief) + " of the headroom.";
    if (const double change = tuning.load_factor.value_or(1.0) - 1.0; std::abs(change) >= least_change)
        out += std::string{change > 0.0 ? " More" : " Fewer"} +
               " requests have missed than the backtest predicted, so it counts the load as " +
               wire::percent(std::abs(change)) + (change > 0.0 ? " higher." : " lower.");
    if (const auto& reserve = tuning.loss_reserve; reserve && reserve->replicas > Replicas{0})
        out += " Replicas have been lost " + pluralized(reserve->losses, "time") + " in the last " +
               wire::rounded_time(reserve->within) + ", so it asks for " +
               pluralized(reserve->replicas.count(), "replica") +
               " more than the present load needs. That ends when the losses stop, or with dynaplan forget.";
    return out;
}

std::string reserve_sentences(const Stages& s) {
    if (!s.tuning || !s.tuning->since_burst || !s.tuning->reserve_lasts) return "";
    const Tuning& tuning = *s.tuning;
    const bool by_minimum = s.demand.basis == DemandBasis::bursts;
    if (!by_minimum && (tuning.minimum > Replicas{0} || s.demand.margin.value_or(0.0) < 1.0)) return "";
    return (by_minimum ? " The tuning keeps at least " + pluralized(tuning.minimum.count(), "replica")
                       : " The tuning keeps a margin of " + wire::percent(tuning.margin)) +
           " for bursts, the last of which came " + wire::rounded_time(*tuning.since_burst) +
           " ago. Unless another comes, this ends within about " + wire::rounded_time(*tuning.reserve_lasts) +
           ". If they were tests, leave them out with dynaplan forget.";
}

std::string left_out_sentence(const Stages& s) {
    if (!s.tuning || !s.tuning->left_out_for) return "";
    return " The load of the next " + wire::rounded_time(*s.tuning->left_out_for) +
           " is left out of the tuning.";
}

std::string gain_clause(const Stages& s) {
    if (!s.capacity.gain || s.tuning) return "";
    return "; the error budget's gain on the forecast error is " + wire::brief(*s.capacity.gain);
}

std::string margin_advice(const Stages& s) {
    return s.demand.basis == DemandBasis::bursts ? " A lower slo_attainment keeps fewer replicas for bursts."
                                                 : "";
}

}  // namespace dynaplan::explain
