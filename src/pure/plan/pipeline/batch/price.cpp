#include "plan/pipeline/batch/price.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double most_tokens = 1e7;  // longer than any context

// Of a decode pass on an engine at its limit, by Little's law.
double full_pass_s(const Cost& cost) {
    const double pass = ratio(cost.batch * cost.per_request, cost.decode_passes * cost.share * cost.doubt);
    return std::min(pass, cost.overhead * cost.planned.pass);
}

}  // namespace

std::optional<RequestPrice> price_of(std::optional<double> isl, std::optional<double> osl,
                                     const RecentPasses& recent, const Pricing& pricing) {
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
    const double prompt = std::clamp(isl.value_or(usual_isl), 1.0, most_tokens);
    RequestPrice price;
    price.tokens = std::clamp(osl.value_or(usual_osl), 1.0, most_tokens);
    const double passes = price.tokens / pricing.tokens_per_pass;
    price.prompt_s = entry.overhead * entry.prompt_s * prompt / usual_isl;
    price.decode_s = passes * std::max(recent.seconds, decode.overhead * decode.best.pass);
    price.seconds = price.prompt_s + price.decode_s;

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
        if (role == Role::prefill) {
            price.prompt_work[role] = work;
            price.place[role] = ratio(work, price.seconds);
        } else {
            price.prompt_work[role] = std::min(work, cost.overhead * cost.per_token * prompt);
            price.place[role] = ratio(work, price.prompt_s + passes * full_pass_s(cost));
        }
    }
    return price.seconds > 0.0 ? std::optional{price} : std::nullopt;
}

}  // namespace dynaplan::plan::pipeline
