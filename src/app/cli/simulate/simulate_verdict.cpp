#include "app/cli/simulate/simulate_verdict.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "app/input/trace_totals.hpp"

namespace dynaplan::app {

namespace {

constexpr double worthwhile_saving = 0.05;
constexpr double notable_shortfall = 0.03;  // of attainment, against the overprovisioned fleet
constexpr double failing_share = 0.5;       // of the reachable attainment
// The initial fleet is sized for the load of up to this period. A replica that is ordered later must get to
// serve.
constexpr Seconds presized_period{60.0};

bool is_cheaper(const FleetResult& fleet, const FleetResult& other) {
    return fleet.gpu_hours <= (1.0 - worthwhile_saving) * other.gpu_hours;
}

std::string cost_difference(const JudgedFleets& fleets, const FleetResult& other) {
    const double percent = std::round(100.0 * fleets.saving(other));
    if (percent == 0.0) return "as many GPU-hours as";
    return fmt::format("{:.0f} % {} GPU-hours than", std::abs(percent), percent > 0.0 ? "fewer" : "more");
}

std::string difference_text(const JudgedFleets& fleets) {
    // Rounded as they are printed, so that a reader can subtract them.
    const auto printed = [](const FleetResult& r) { return std::round(1000.0 * r.attainment) / 10.0; };
    const double points = printed(fleets.policy) - printed(fleets.baseline);
    const std::string quality = std::abs(points) < 0.05 ? "the same"
                                                        : fmt::format("{:.1f} points {}", std::abs(points),
                                                                      points > 0.0 ? "higher" : "lower");
    return fmt::format("{} uses {} the baseline, with {} SLO attainment.", fleets.policy.name,
                       cost_difference(fleets, fleets.baseline), quality);
}

// The assumptions that can decide the verdict.
std::vector<std::string> assumed_names(const std::vector<Input>& inputs) {
    std::vector<std::string> names;
    for (const auto& named :
         {std::pair{"mode", "the mode"}, {".engine", "the engine"}, {".startup_s", "the startup time"}}) {
        const auto assumed = [&](const Input& i) {
            return i.origin == InputOrigin::assumed && i.name.ends_with(named.first);
        };
        if (std::ranges::any_of(inputs, assumed)) names.emplace_back(named.second);
    }
    if (std::ranges::count(inputs, from_block_hashes, &Input::from) > 0)
        names.emplace_back("a prefix cache without a limit");
    return names;
}

// Empty if the costs of the run can be compared.
std::optional<ScalingVerdict> unfit_run_verdict(const FleetResult& policy, const RunFacts& run) {
    if (run.reachable < failing_share)
        return ScalingVerdict{"targets_unreachable",
                              {fmt::format("Autoscaling cannot meet these targets: even the overprovisioned "
                                           "fleet attains only {:.1f} %. Check ttft, itl and the engine.",
                                           100.0 * run.reachable)}};
    if (run.length < presized_period + run.startup)
        return ScalingVerdict{
            "too_short",
            {fmt::format(
                "This run of {} is too short for a verdict, which needs a minute more than the "
                "startup time of {:g} s. Simulate a period with busy and quiet times, such as a day.",
                span_text(run.length), run.startup.count())}};
    if (policy.attainment < failing_share * run.reachable)
        return ScalingVerdict{"misses_targets",
                              {fmt::format("This configuration misses the targets too often to compare "
                                           "costs. Check {}the startup time.",
                                           run.at_budget ? "max_gpu_budget and " : "")}};
    return std::nullopt;
}

ScalingVerdict verdict_without_saving(const JudgedFleets& fleets, const RunFacts& run) {
    const FleetResult& policy = fleets.policy;
    const FleetResult& baseline = fleets.baseline;
    if (std::min(policy.attainment, run.setting) > baseline.attainment + comparable_attainment)
        return {"attains_more",
                {"This configuration would save little or nothing, but it would serve more "
                 "requests within the targets."}};
    const bool better =
        baseline.attainment > policy.attainment + comparable_attainment || is_cheaper(baseline, policy);
    return {
        "does_not_pay",
        {fmt::format("{} would not pay for this traffic and configuration: the {} ({}) does {}.",
                     fleets.stated ? "Switching" : "Autoscaling", fleets.stated ? "baseline" : baseline.name,
                     baseline.about, better ? "better" : "as well")}};
}

ScalingVerdict cost_verdict(const JudgedFleets& fleets, const RunFacts& run) {
    const FleetResult& policy = fleets.policy;
    if (!is_cheaper(policy, fleets.baseline)) return verdict_without_saving(fleets, run);
    const double wanted = std::min(run.setting, fleets.baseline.attainment);
    const bool close = policy.attainment >= wanted - comparable_attainment;
    // The saving may come from the missed requests alone.
    const FleetResult& smaller = fleets.comparable_static;
    if (!fleets.stated && policy.attainment < wanted && !is_cheaper(policy, smaller) &&
        (!close || smaller.attainment >= policy.attainment))
        return {"does_not_pay",
                {fmt::format("Autoscaling would not pay for this traffic and configuration: it saves only by "
                             "missing slo_attainment, as a smaller fixed fleet ({}) does at {:.1f} %.",
                             smaller.about, 100.0 * smaller.attainment)}};
    const char* change = fleets.stated ? "Switching" : "Autoscaling";
    if (close) return {"pays", {fmt::format("{} would pay for this traffic.", change)}};
    return {"trade_off",
            {fmt::format("{} would pay only if the lower SLO attainment is acceptable.", change)}};
}

// Names the cheapest untuned autoscaler that does as well as the policy, if there is one.
std::string untuned_text(const JudgedFleets& fleets, const RunFacts& run) {
    const double least = std::min(fleets.policy.attainment, run.setting);
    const FleetResult* best = nullptr;
    for (const FleetResult& other : fleets.untuned) {
        if (other.attainment < least || is_cheaper(fleets.policy, other)) continue;
        if (best == nullptr || other.gpu_hours < best->gpu_hours) best = &other;
    }
    if (best == nullptr) return "";
    return fmt::format("An autoscaler with usual settings does {}: {} attains {:.1f} % on {:.2f} GPU-hours.",
                       is_cheaper(*best, fleets.policy) ? "better" : "as well", best->name,
                       100.0 * best->attainment, best->gpu_hours);
}

}  // namespace

double JudgedFleets::saving(const FleetResult& other) const {
    return other.gpu_hours > 0.0 ? 1.0 - policy.gpu_hours / other.gpu_hours : 0.0;
}

ScalingVerdict judge_scaling(const JudgedFleets& fleets, const RunFacts& run,
                             const std::vector<Input>& inputs) {
    ScalingVerdict verdict = unfit_run_verdict(fleets.policy, run).value_or(cost_verdict(fleets, run));
    std::vector<std::string>& sentences = verdict.sentences;
    sentences.push_back(difference_text(fleets));
    if (std::string text = untuned_text(fleets, run); !text.empty()) sentences.push_back(std::move(text));
    sentences.push_back(
        fmt::format("As a yardstick, an HPA that is tuned in hindsight attains {:.1f} % on {:.2f} GPU-hours.",
                    100.0 * fleets.tuned_hpa.attainment, fleets.tuned_hpa.gpu_hours));
    if (fleets.policy.attainment < run.reachable - notable_shortfall)
        sentences.push_back(
            fmt::format("The overprovisioned fleet attains {:.1f} %.", 100.0 * run.reachable));
    if (const auto names = assumed_names(inputs); !names.empty())
        sentences.push_back(
            fmt::format("Assumed, and not measured on your deployment: {}.", fmt::join(names, ", ")));
    return verdict;
}

}  // namespace dynaplan::app
