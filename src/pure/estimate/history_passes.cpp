#include "estimate/history_passes.hpp"

#include <algorithm>
#include <cmath>

#include "estimate/history_load.hpp"

namespace dynaplan::estimate {

namespace {

using plan::pipeline::ratio;
using Steps = std::vector<const StepWork*>;

// The time between the tokens of a request holds all the work that its engine did meanwhile.
model::PassSample decode_pass(const StepWork& s, double decoding) {
    const double seconds = decoding / s.work.decodes;
    const double share = seconds / s.engines;  // of one second's work
    return {{share * s.work.tokens, share * s.work.attention, share * s.work.decodes, share * s.work.kv},
            seconds};
}

// A prompt shares its pass with those that arrived during the previous one. If p prompts are in prefill on
// average, a pass has n of them, where n - 1 = p * p / n.
model::PassSample prefill_pass(const StepWork& s, double prefilling) {
    const double share = (0.5 + std::hypot(0.5, prefilling / s.engines)) / s.work.requests;
    return {{share * s.work.tokens, share * s.work.attention}, prefilling / s.work.requests};
}

// In order of `key`, into parts of equal weight.
template <class Key>
std::vector<Steps> divided(const Steps& unsorted, std::size_t parts, const Key& key) {
    Steps steps = unsorted;
    std::ranges::stable_sort(steps, {}, key);
    double whole = 0.0;
    for (const StepWork* step : steps) whole += step->weight();
    std::vector<Steps> all(parts);
    double before = 0.0;
    for (const StepWork* step : steps) {
        all[std::min(parts - 1, static_cast<std::size_t>(before / whole * static_cast<double>(parts)))]
            .push_back(step);
        before += step->weight();
    }
    std::erase(all, Steps{});
    return all;
}

model::PassSample mean_pass(const Steps& steps) {
    model::PassSample mean;
    double weight = 0.0;
    for (const StepWork* step : steps) {
        weight += step->weight();
        const double share = step->weight() / weight;
        mean.seconds = std::lerp(mean.seconds, step->pass.seconds, share);
        for (const auto member : {&model::PassShape::tokens, &model::PassShape::attention,
                                  &model::PassShape::batch, &model::PassShape::kv})
            mean.shape.*member = std::lerp(mean.shape.*member, step->pass.shape.*member, share);
    }
    return mean;
}

}  // namespace

double StepWork::tokens() const {
    constexpr double prompt_weight = 0.1;  // of a prompt token over an output token
    return prompt_weight * work.tokens + work.decodes;
}

std::vector<StepWork> work_of(const engines::RoleHistory& role, plan::EngineKind kind) {
    constexpr double remembered_requests = 5.0;  // the sum of their rates; behind the mean lengths
    std::vector<StepWork> all(role.steps.size());
    engines::EngineStep recent;
    for (std::size_t i = 0; i < all.size(); ++i) {
        const engines::EngineStep& s = role.steps[i];
        const double kept = std::exp(-s.requests / remembered_requests / std::max(1.0, s.replicas));
        for (const auto member : {&engines::EngineStep::requests, &engines::EngineStep::prompt_tokens,
                                  &engines::EngineStep::decodes})
            recent.*member = kept * recent.*member + s.*member;
        const double prompt = ratio(recent.prompt_tokens, recent.requests);
        const double cached_share = std::min(1.0, ratio(s.cached_tokens, s.prompt_tokens));

        StepWork& own = all[i];
        own.engines = s.replicas * static_cast<double>(role.replica_ranks);
        own.work.requests = s.requests;
        own.work.tokens = kind != plan::EngineKind::decode ? (1.0 - cached_share) * s.prompt_tokens : 0.0;
        own.work.attention = own.work.tokens * prompt * (1.0 + cached_share) / 2.0;
        own.work.decodes = kind != plan::EngineKind::prefill ? s.decodes : 0.0;
        own.work.kv = own.work.decodes * (prompt + ratio(recent.decodes, recent.requests) / 2.0);
        own.waiting = s.waiting;
        own.kv_share = s.kv_share;
        if (own.engines <= 0.0) continue;
        if (own.work.decodes > 0.0) own.pass = decode_pass(own, s.decoding);
        if (kind == plan::EngineKind::prefill && s.requests > 0.0 && own.work.tokens > 0.0)
            own.pass = prefill_pass(own, s.prefilling);
        own.is_steady = !is_overloaded(role, i) && i > 0 && i + 1 < all.size() &&
                        role.steps[i - 1].replicas == s.replicas && role.steps[i + 1].replicas == s.replicas;
    }
    return all;
}

FittedPasses fit_passes(const std::vector<StepWork>& all, std::optional<double> usual_ttft_s) {
    constexpr std::size_t levels = 24;
    constexpr std::size_t mixes = 3;
    constexpr double clear_factor = 1.08;
    Steps steps;
    for (const StepWork& step : all) {
        if (step.is_steady && step.pass.seconds > 0.0) steps.push_back(&step);
    }
    model::PassModel model{{.samples = levels * (mixes + 1), .buckets = 0, .error_max = 0.0}, levels * mixes};
    for (const Steps& level :
         divided(steps, levels, [](const StepWork* s) { return s->tokens() / s->engines; })) {
        for (const Steps& part :
             divided(level, mixes, [](const StepWork* s) { return s->work.tokens / s->weight(); }))
            model.observe(mean_pass(part));
    }
    model.refit();
    if (!model.ready()) return {std::move(model)};
    const auto [fastest, slowest] = std::ranges::minmax(model.samples(), {}, &model::PassSample::seconds);
    const bool grows =
        model.for_decode().fixed_measured() && slowest.seconds > clear_factor * fastest.seconds;
    // If prompts and outputs always come in the same ratio, the fit only guesses how they share the time. But
    // a prompt cannot take longer than its first token does.
    plan::pipeline::Work sum;
    for (const StepWork* step : steps) sum.add(step->work);
    const model::PassShape prompt{ratio(sum.tokens, sum.requests), ratio(sum.attention, sum.requests)};
    if (usual_ttft_s && sum.decodes > 0.0 && model.with_prefill().ready() &&
        model.with_prefill()(prompt) > *usual_ttft_s) {
        for (std::size_t i = 0; i < levels; ++i) model.observe({prompt, *usual_ttft_s});
        model.refit();
    }
    return {std::move(model), grows};
}

plan::pipeline::EngineLimits limits_of(const std::vector<StepWork>& all) {
    constexpr double usual_slots = 256.0;
    constexpr double many_slots = 1024.0;
    constexpr double full_share = 0.9;
    constexpr std::ptrdiff_t least_full_steps = 3;
    double largest = 0.0;
    double kv_tokens = 0.0;
    double kv_share = 0.0;
    for (const StepWork& s : all) {
        largest = std::max(largest, s.pass.shape.batch);
        // Large batches count most, since they show what the requests share of the cache.
        const double weight = s.kv_share > 0.0 ? s.pass.shape.batch : 0.0;
        kv_tokens += weight * s.pass.shape.kv * s.engines;
        kv_share += weight * s.kv_share;
    }
    const bool is_limit = std::ranges::count_if(all, [&](const StepWork& s) {
                              return s.waiting >= s.engines && s.pass.shape.batch > full_share * largest;
                          }) >= least_full_steps;
    return {
        .pass_tokens = plan::Dialect::assumed_pass_tokens,
        .sequences = is_limit ? largest : std::max(largest, largest > usual_slots ? many_slots : usual_slots),
        .kv_tokens = ratio(kv_tokens, kv_share)};
}

}  // namespace dynaplan::estimate
