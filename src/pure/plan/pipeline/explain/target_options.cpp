#include "plan/pipeline/explain/target_options.hpp"

#include <array>

namespace dynaplan::plan::pipeline {

namespace {

// Each target is at least this multiple of the idle latency. Stricter ones are missed whenever two requests
// meet.
constexpr std::array idle_multiples{2.0, 3.0, 5.0, 8.0};
constexpr double any_latency_s = 3600.0;

// The next number that a person would choose.
Millis round_target(Millis least) {
    const double decade = std::pow(10.0, std::floor(std::log10(std::max(1.0, least.count()))));
    for (const double step : {1.0, 1.5, 2.0, 2.5, 3.0, 4.0, 5.0, 6.0, 8.0}) {
        if (step * decade >= least.count()) return Millis{step * decade};
    }
    return Millis{10.0 * decade};
}

void size_role(const SurveyedRole& own, double pass_per_itl, const PlannerConfig& config,
               TargetOption& option) {
    const Cost cost =
        own.meter->cost_under({Seconds{option.ttft}.count(), Seconds{option.itl}.count() * pass_per_itl});
    Capacity capacity = initial_capacity(cost, own.demand.swing * cost.random_swing(), config);
    capacity.usable_share = own.demand.usable_share;
    RoleTick tick;
    tick.ranks = own.demand.ranks;
    option.now[own.role] =
        tick.replicas_for(capacity.engines_for(own.demand.forecast_rps * cost.per_request));
    option.at_peak[own.role] =
        tick.replicas_for(capacity.engines_for(own.demand.peak_rps * cost.per_request));
}

}  // namespace

std::optional<SurveyedDemand> surveyed_demand(const Facts& facts, const Cost& cost, double highest_load) {
    const Demand& demand = facts.demand;
    if (!demand.measured || !cost.known) return std::nullopt;
    const double with_margin = ratio(demand.forecast, demand.forecast - demand.margin, 1.0);
    return SurveyedDemand{
        .forecast_rps = ratio(demand.forecast, cost.per_request),
        .peak_rps = ratio(std::max(demand.forecast, with_margin * highest_load), cost.per_request),
        .swing = ratio(demand.swing, cost.random_swing()),
        .usable_share = facts.capacity.usable_share,
        .ranks = facts.tick.ranks};
}

void add_target_options(std::span<const SurveyedRole> roles, double pass_per_itl, const PlannerConfig& config,
                        TargetSurvey& survey) {
    // What the slowest request that must meet a target gets on a nearly idle fleet.
    Seconds least_ttft{0.0};
    Seconds least_pass{0.0};
    for (const SurveyedRole& own : roles) {
        const Cost idle = own.meter->cost_under({any_latency_s, any_latency_s});
        const double long_prompt = own.meter->prompt_tokens()
                                       .quantile(1.0 - allowed_misses(config.ttft_percentile, config))
                                       .value_or(0.0);
        const double longer_s = std::max(0.0, long_prompt - idle.prompt_tokens) * idle.per_token;
        if (idle.kind != EngineKind::decode) {
            survey.ttft.idle = Seconds{idle.overhead * idle.best.ttft};
            least_ttft = Seconds{idle.overhead * (idle.best.ttft + longer_s)};
        }
        if (idle.kind != EngineKind::prefill) {
            survey.itl.idle = Seconds{idle.overhead * idle.best.pass / pass_per_itl};
            // On an aggregated engine, the prompt of another request pauses the decoding.
            const double paused_s = (idle.prompt_s + longer_s) / std::max(1.0, idle.decode_passes);
            least_pass = Seconds{idle.overhead * (idle.best.pass + paused_s)};
        }
    }
    for (const double multiple : idle_multiples) {
        TargetOption option{config.ttft, config.itl};
        if (survey.ttft.idle)
            option.ttft = round_target(multiple * (least_ttft + first_token_passes * least_pass));
        if (survey.itl.idle) option.itl = round_target(multiple * least_pass / pass_per_itl);
        for (const SurveyedRole& own : roles) size_role(own, pass_per_itl, config, option);
        survey.options.push_back(option);
    }
}

LatencySummary percentiles_of(const RecentValues& milliseconds) {
    const auto at = [&](double share) {
        const std::optional<double> value = milliseconds.quantile(share);
        return value ? std::optional{Millis{*value}} : std::nullopt;
    };
    return {std::nullopt, at(0.5), at(0.9), at(0.99)};
}

}  // namespace dynaplan::plan::pipeline
