#include "explain/trial_text.hpp"

#include <algorithm>

#include "core/plural.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::explain {

namespace {

// Completes "The likely cause is".
std::string likely_limit(Symptom symptom) {
    switch (symptom) {
        case Symptom::rejections:
            return "a quota, or a limit of the whole router or gateway. Set limits per replica instead, such "
                   "as per_host_thresholds in Envoy";
        case Symptom::queue: return "a limit of the whole router, a stuck gauge, or the other role's maximum";
        case Symptom::late_requests:
            return "a wait outside the engines such as fetching media, slow clients, or a router that "
                   "overloads one engine";
        case Symptom::saturation: return "a fixed concurrency of the clients or the router";
        case Symptom::traffic_count: break;
    }
    return "in the traffic query, which may count requests of other models or deployments. Check namespace "
           "and model_name";
}

std::string next_trial_sentence(TimePoint retry_at, std::optional<TimePoint> now) {
    return " Dynaplan will try more replicas again if this gets clearly worse" +
           (now ? ", or " + wire::in_about(retry_at, *now) : "") + ".";
}

}  // namespace

std::string_view symptom_noun(Symptom symptom) {
    switch (symptom) {
        case Symptom::rejections: return "rejections";
        case Symptom::queue: return "the queue";
        case Symptom::late_requests: return "late requests";
        case Symptom::saturation: return "saturation";
        case Symptom::traffic_count: break;
    }
    return "traffic that does not reach the engines";
}

std::string symptom_clause(Symptom symptom, double level) {
    switch (symptom) {
        case Symptom::rejections: return wire::percent(level) + " of the requests are rejected";
        case Symptom::queue:
            return wire::brief(level) + (wire::brief(level) == "1" ? " request waits" : " requests wait") +
                   " in front of the engines";
        case Symptom::late_requests: return wire::percent(level) + " of the served requests are late";
        case Symptom::saturation: return "the engines run at a limit and report no queue";
        case Symptom::traffic_count: break;
    }
    return wire::percent(level) + " of the counted traffic does not reach the engines";
}

std::string trial_clause(const TrialResult& trial) {
    const std::string symptom = symptom_clause(trial.symptom, trial.level);
    const auto count = trial.replicas.count();
    if (count == 0) return symptom + ", and Dynaplan is testing whether the replicas already requested help";
    return symptom + ", so Dynaplan is testing whether " + pluralized(count, "extra replica") +
           (count == 1 ? " helps" : " help");
}

std::string trial_sentence(const TrialResult& trial) { return "Trial: " + trial_clause(trial) + "."; }

std::string learned_limit_clause(double share) {
    return "a replica serves only " + wire::percent(share) + " of its modelled capacity";
}

std::optional<std::string> long_prompts_finding(const DemandResult& demand) {
    if (!demand.long_prompt_share || !demand.long_prompt_tokens) return std::nullopt;
    return "Long prompts miss the TTFT target even on an idle replica: about " +
           wire::brief(100.0 * *demand.long_prompt_share, 1.0) + "% of the prompts have more than " +
           wire::brief(*demand.long_prompt_tokens) +
           " uncached tokens. Raise ttft, lower ttft_percentile, or serve them from another deployment.";
}

std::string baseline_finding(const BaselineResult& baseline, std::optional<TimePoint> now,
                             const DemandResult& demand) {
    constexpr double late_per_long_prompt = 5.0;  // it also delays the requests that arrive behind it
    const bool by_prompts = baseline.symptom == Symptom::late_requests &&
                            demand.long_prompt_share >= baseline.level / late_per_long_prompt;
    const std::string limit = by_prompts ? "the time that long prompts take" : likely_limit(baseline.symptom);
    return "Scaling does not help: " + symptom_clause(baseline.symptom, baseline.level) +
           ", and more replicas did not change this. The likely cause is " + limit + "." +
           next_trial_sentence(baseline.retry_at, now);
}

std::string baselines_conclusion(std::span<const BaselineResult> baselines, std::optional<TimePoint> now) {
    if (baselines.empty()) return "";
    std::string symptoms;
    TimePoint retry_at = baselines.front().retry_at;
    for (const BaselineResult& baseline : baselines) {
        symptoms.append(symptoms.empty() ? "" : " and ").append(symptom_noun(baseline.symptom));
        retry_at = std::min(retry_at, baseline.retry_at);
    }
    return " Scaling does not help with " + symptoms + "." + next_trial_sentence(retry_at, now);
}

}  // namespace dynaplan::explain
