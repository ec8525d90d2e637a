#include "plan/pipeline/batch/price.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double most_tokens = 1e7;  // longer than any context

// Of a decode pass on an engine at its limit, by Little's law.
double full_pass_s(const Cost& cost) {
    const double pass = ratio(cost.batch * cost.per_request, cost.decode_passes * cost.share);
    return std::min(pass, cost.overhead * cost.planned.pass);
}

}  // namespace

// The present speed would be wrong: a rise of the load slows the engines, and would make a place look cheap.
double RequestPrice::place(Role role, double utilization) const {
    const double busy = std::clamp(utilization, 0.0, 1.0) * (1.0 - ratio(idle_decode_s, full_decode_s, 1.0));
    return ratio(work[role], prompt_s + ratio(idle_decode_s, 1.0 - busy, full_decode_s));
}

std::optional<RequestPrice> price_of(const RequestLengths& lengths, const RecentPasses& recent,
                                     const Pricing& pricing) {
    const auto priced = [&](Role role) {
        return pricing.meters[role]->cost().known && pricing.meters[role]->cost().per_request > 0.0;
    };
    const Cost& decode = pricing.meters.decode->cost();
    if (pricing.roles.back() != Role::decode || !std::ranges::all_of(pricing.roles, priced) ||
        !(full_pass_s(decode) > 0.0))
        return std::nullopt;

    const Cost& entry = pricing.meters[pricing.roles.front()]->cost();
    const double usual_osl = decode.decode_passes * pricing.tokens_per_pass;
    const double usual_isl =
        std::max(1.0, entry.prompt_tokens > 0.0 ? entry.prompt_tokens : recent.context - usual_osl / 2.0);
    const auto& [isl, cached_isl, osl] = lengths;
    RequestPrice price;
    price.input_tokens =
        std::min(isl.value_or(ratio(usual_isl, entry.computed_share, usual_isl)), most_tokens);
    const double cached = cached_isl.value_or((1.0 - entry.computed_share) * price.input_tokens);
    const double prompt = std::max(1.0, isl ? price.input_tokens - cached : usual_isl);
    price.tokens = std::clamp(osl.value_or(usual_osl), 1.0, most_tokens);
    const double passes = price.tokens / pricing.tokens_per_pass;
    price.prompt_s = entry.overhead * entry.prompt_s * prompt / usual_isl;
    price.decode_s = passes * std::max(recent.seconds, decode.overhead * decode.best.pass);
    price.seconds = price.prompt_s + price.decode_s;
    price.full_decode_s = passes * full_pass_s(decode);
    price.idle_decode_s = std::min(price.full_decode_s, passes * decode.overhead * decode.best.pass);

    for (const Role role : pricing.roles) {
        const Meter& meter = *pricing.meters[role];
        const auto predicted = [&](double computed, double output) {
            return meter.predicted_cost(ratio(computed, 1.0 - pricing.hit_rate, computed), output)
                .per_request;
        };
        const double size =
            isl || osl ? ratio(predicted(prompt, price.tokens), predicted(usual_isl, usual_osl), 1.0) : 1.0;
        const Cost& cost = meter.cost();
        const double work = price.work[role] = size * cost.per_request;
        price.prompt_work[role] =
            role == Role::prefill ? work : std::min(work, cost.overhead * cost.per_token * prompt);
    }
    return price.seconds > 0.0 ? std::optional{price} : std::nullopt;
}

}  // namespace dynaplan::plan::pipeline
