#include "estimate/replica_capacity.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <vector>

namespace dynaplan::estimate {

namespace {

using wire::EngineStep;

constexpr double usual_prompt_weight = 0.1;  // of a prompt token over an output token

// A pass has a fixed cost c. If the rest takes the share W of an engine's time, a pass takes c / (1 - W). So
// the passes per second fall along a line with the tokens per second, and its slopes give W.
struct PassLine {
    double prompt = usual_prompt_weight;  // W of one token per second, if `is_fitted`
    double output = 1.0;
    bool is_fitted = false;
    bool speed_changed = false;

    [[nodiscard]] double work_of(const EngineStep& s) const {
        return (prompt * s.prompt_tokens + output * s.output_tokens) / s.replicas;
    }
};

struct PassSample {
    double weight = 0.0;
    double prompt = 0.0;  // tokens per second of a replica, like the next
    double output = 0.0;
    double passes = 0.0;
};

template <class Value>
double mean_of(std::span<const PassSample> samples, const Value& value_of) {
    double sum = 0.0;
    double weight = 0.0;
    for (const PassSample& s : samples) {
        sum += s.weight * std::invoke(value_of, s);
        weight += s.weight;
    }
    return sum / weight;
}

// Some quarter of the period ran much faster than another at the same load.
template <class Line>
bool quarters_differ(std::span<const PassSample> samples, const Line& passes_of) {
    constexpr double clear_factor = 1.12;
    std::array<double, 4> speeds{};
    const std::size_t size = samples.size() / speeds.size();
    for (std::size_t i = 0; i < speeds.size(); ++i) {
        const auto quarter = samples.subspan(i * size, size);
        speeds.at(i) = mean_of(quarter, &PassSample::passes) / mean_of(quarter, passes_of);
    }
    return !(std::ranges::max(speeds) <= clear_factor * std::ranges::min(speeds));
}

PassLine fit_pass_line(std::span<const EngineStep> steps) {
    constexpr std::size_t least_samples = 12;
    constexpr double least_independence = 0.02;  // of the prompts from the outputs, to tell their costs apart
    constexpr double least_explained = 0.3;      // of the variance
    std::vector<PassSample> samples;
    for (const EngineStep& s : steps) {
        if (s.replicas > 0.0 && s.decoding > 0.0 && s.output_tokens > 0.0 && !is_overloaded(s))
            samples.push_back({s.output_tokens, s.prompt_tokens / s.replicas, s.output_tokens / s.replicas,
                               s.output_tokens / s.decoding});
    }
    if (samples.size() < least_samples) return {};
    const PassSample mean{1.0, mean_of(samples, &PassSample::prompt), mean_of(samples, &PassSample::output),
                          mean_of(samples, &PassSample::passes)};
    const auto covariance = [&](double PassSample::*a, double PassSample::*b) {
        return mean_of(samples, [&](const PassSample& s) { return (s.*a - mean.*a) * (s.*b - mean.*b); });
    };
    const double pp = covariance(&PassSample::prompt, &PassSample::prompt);
    const double oo = covariance(&PassSample::output, &PassSample::output);
    const double po = covariance(&PassSample::prompt, &PassSample::output);
    const double py = covariance(&PassSample::prompt, &PassSample::passes);
    const double oy = covariance(&PassSample::output, &PassSample::passes);
    const double by_prompt = po * oy - oo * py;
    const double by_output = po * py - pp * oy;
    const bool apart = pp * oo - po * po > least_independence * pp * oo && by_prompt > 0.0 && by_output > 0.0;
    const double weight = apart ? by_prompt / by_output : usual_prompt_weight;

    const double variance = oo + 2.0 * weight * po + weight * weight * pp;
    const double slope = variance > 0.0 ? std::max(0.0, -(oy + weight * py) / variance) : 0.0;
    const double idle_passes = mean.passes + slope * (mean.output + weight * mean.prompt);
    const bool changed = quarters_differ(
        samples, [&](const PassSample& s) { return idle_passes - slope * (s.output + weight * s.prompt); });
    if (!(slope * slope * variance > least_explained * covariance(&PassSample::passes, &PassSample::passes)))
        return {.speed_changed = changed};
    return {weight * slope / idle_passes, slope / idle_passes, true, changed};
}

// The highest value that the role has had for some time, without a queue.
template <class Value>
double highest_lasting(std::span<const EngineStep> steps, const Value& value_of) {
    constexpr std::size_t most_left_out = 30;
    constexpr std::size_t one_in = 50;
    std::vector<double> values;
    for (const EngineStep& s : steps) {
        if (s.replicas > 0.0 && s.requests > 0.0 && !is_overloaded(s))
            values.push_back(std::invoke(value_of, s));
    }
    std::ranges::sort(values, std::greater{});
    return values.empty() ? 0.0 : values[std::min(most_left_out, values.size() / one_in)];
}

// Steps of about the same work.
struct LateLevel {
    double work = 0.0;  // the highest
    double requests = 0.0;
    double late = 0.0;  // their share
};

// The share of late requests as a function of the work that never falls. An outage says nothing about the
// work.
std::vector<LateLevel> late_by_work(std::span<const EngineStep> steps, const PassLine& line, double highest) {
    constexpr double outage_late = 0.5;
    constexpr double busy_share = 0.8;  // of the highest work
    std::vector<LateLevel> all;
    std::size_t outages = 0;
    const auto is_outage = [&](const LateLevel& level) {
        return level.late > outage_late && level.work < busy_share * highest;
    };
    for (const EngineStep& s : steps) {
        if (s.replicas <= 0.0 || s.requests <= 0.0 || !s.late) continue;
        all.push_back({line.work_of(s), s.requests, *s.late});
        outages += is_outage(all.back()) ? 1U : 0U;
    }
    constexpr std::size_t one_in = 20;  // more such steps are no outage, but targets that are too tight
    if (outages <= all.size() / one_in) std::erase_if(all, is_outage);
    std::ranges::sort(all, {}, &LateLevel::work);
    std::vector<LateLevel> levels;
    for (LateLevel level : all) {
        for (; !levels.empty() && levels.back().late >= level.late; levels.pop_back()) {
            level.requests += levels.back().requests;
            level.late = std::lerp(level.late, levels.back().late, levels.back().requests / level.requests);
        }
        levels.push_back(level);
    }
    return levels;
}

double late_at(const std::vector<LateLevel>& levels, double work) {
    if (levels.empty()) return 0.0;
    const auto found = std::ranges::lower_bound(levels, work, {}, &LateLevel::work);
    return (found != levels.end() ? *found : levels.back()).late;
}

// Of a role that is scaled for this capacity.
double usual_late(const std::vector<LateLevel>& levels, double capacity) {
    constexpr std::array utilizations{0.7, 0.8, 0.9, 0.99};
    double sum = 0.0;
    for (const double share : utilizations) sum += late_at(levels, share * capacity);
    return sum / static_cast<double>(utilizations.size());
}

// The work at which passes take `slack` times as long as at `highest`, unless the KV cache fills first.
double extrapolated(std::span<const EngineStep> steps, double highest, double slack) {
    constexpr double most_factor = 2.0;
    constexpr double full_cache_share = 0.8;
    if (highest >= 1.0) return highest;
    double most = std::min(most_factor * highest, 1.0 - (1.0 - highest) / slack);
    // The requests in flight, and so the cache, grow with W / (1 - W).
    if (const double cache = highest_lasting(steps, &EngineStep::kv_share); cache > 0.0) {
        const double in_flight = full_cache_share / cache * highest / (1.0 - highest);
        most = std::min(most, in_flight / (1.0 + in_flight));
    }
    return std::max(highest, most);
}

}  // namespace

bool is_overloaded(const EngineStep& step) {
    constexpr double long_queue = 5.0;  // requests for each engine
    return step.waiting >= long_queue;
}

std::optional<ReplicaCapacity> capacity_of(std::span<const EngineStep> steps, double error_budget,
                                           double slack) {
    constexpr double budgets_at_capacity = 2.0;  // the margin keeps a replica below it for most of the time
    constexpr double usual_budgets = 0.5;        // the rest is for rises of the load
    constexpr double step_share = 0.98;
    constexpr double hopeless_late = 0.5;
    const PassLine line = fit_pass_line(steps);
    const double highest = highest_lasting(steps, [&line](const EngineStep& s) { return line.work_of(s); });
    const std::vector<LateLevel> levels = late_by_work(steps, line, highest);
    // These requests are late on any fleet, such as very long prompts.
    const double always_late = late_at(levels, highest / 4.0);
    if (!(highest > 0.0) || always_late > hopeless_late) return std::nullopt;

    const auto too_late = std::ranges::upper_bound(levels, always_late + budgets_at_capacity * error_budget,
                                                   {}, &LateLevel::late);
    double work = too_late == levels.end() ? highest : std::min(highest, std::prev(too_late)->work);
    if (too_late == levels.end() && line.is_fitted && slack > 1.0) work = extrapolated(steps, highest, slack);
    if (!(work > 0.0)) return std::nullopt;
    while (work > highest / 4.0 && usual_late(levels, work) > always_late + usual_budgets * error_budget)
        work *= step_share;
    return ReplicaCapacity{.per_prompt_token = line.prompt / work,
                           .per_output_token = line.output / work,
                           .usual_late = usual_late(levels, work),
                           .over_seen = std::max(1.0, work / highest),
                           .speed_changed = line.speed_changed};
}

}  // namespace dynaplan::estimate
