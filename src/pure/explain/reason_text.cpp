#include "explain/reason_text.hpp"

#include <algorithm>

#include "core/plural.hpp"

namespace dynaplan::explain {

namespace {

std::string_view safety_cause(SafetyLimit limit) {
    switch (limit) {
        case SafetyLimit::serving_replicas:
            return "scaling down would remove a serving replica that the current load needs";
        case SafetyLimit::not_zero:
            return "requests are arriving, and no replica would be left to serve them";
        case SafetyLimit::growth: break;
    }
    return "more replicas would far exceed what any recent load needed, and earlier scale-ups did not raise "
           "throughput";
}

// The stage that refused a scale-down tells why.
std::optional<ReasonText> refusal_text(const Stages& stages) {
    if (stages.stabilize.replicas <= stages.recommend.replicas) {
        if (stages.stabilize.reason != Reason::scale_down_refused_consolidation) return std::nullopt;
        return ReasonText{"some requests are late", "they are served in time again"};
    }
    switch (stages.stabilize.reason) {
        case Reason::backlog:
            return ReasonText{"an engine has a queue or is too slow, and cannot take on more load",
                              "it has caught up"};
        case Reason::latency_breach: return ReasonText{"the engines miss a latency target", "they meet it"};
        case Reason::unserved_demand:
            return ReasonText{"a frontend or gateway may be holding requests back", "requests pass it again"};
        case Reason::no_fpm_data: return ReasonText{"the load is not measured", "it is"};
        default: return std::nullopt;
    }
}

// Such engines count as silent, although they report.
std::optional<ReasonText> sampling_text(Reason reason, const Stages& stages) {
    const bool unheard = reason == Reason::no_fpm_data || reason == Reason::engines_missing;
    if (!unheard || stages.demand.sparse_engines == 0) return std::nullopt;
    return ReasonText{"the FPMs show too few passes", "they show more"};
}

// The reasons that the default policy words differently from the classic one.
ReasonText default_policy_text(Reason reason) {
    using enum Reason;
    switch (reason) {
        case insufficient_data:
        case model_not_ready:
            return {"the capacity of a replica is not measured yet", "the engines have served more requests"};
        case scale_down_refused_consolidation:
            return {"fewer replicas would leave too little room for fluctuations of the load",
                    "the load falls further"};
        case minimum_applied: return {"the minimum replica count applies"};
        case maximum_applied:
            return {"the maximum replica count is reached", "the load falls or you raise the maximum"};
        case schedule_applied: return {"a schedule requires this count", "the scheduled period is over"};
        case floor_applied:
        case scale: return {"the traffic forecast requires this count"};
        case paused:
            return {"the role is paused",
                    "the pause expires, you run dynaplan resume, or you unset pause_prefill or pause_decode"};
        case fleet_not_ready:
            return {"the shared GPU budget or the fleet does not admit the change yet",
                    "a retry is accepted"};
        case disabled: return {"load scaling is disabled"};
        case step_capped: return {"the scaling rate is limited", "the next step is allowed"};
        case budget_capped: return {"the GPU budget is exhausted", "the load falls or you raise the budget"};
        case sla_unreachable:
            return {"even an idle replica misses a latency target",
                    "you raise the target or use a faster engine"};
        case wake_unavailable:
            return {
                "Dynaplan could not see new requests at zero replicas; if something else wakes the fleet, "
                "set policy.scale_to_zero to always"};
        case engines_stuck:
            return {"some engines have requests but make no progress", "they recover or are restarted", true};
        case gpu_budget_guard_hold:
            return {"the GPU count must stay between min_gpu_budget and max_gpu_budget",
                    "the load changes or you widen that range"};
        case gpu_budget_reconcile: return {"the GPU count is not between min_gpu_budget and max_gpu_budget"};
        case power_budget_clamped:
            return {"the power budget is exhausted", "the load falls or you raise total_gpu_power_limit"};
        case power_rebalance_staged:
            return {"the other role must scale down first to free power", "it has done so"};
        default: return reason_text(reason);
    }
}

}  // namespace

ReasonText reason_text(Reason reason) {
    using enum Reason;
    constexpr std::string_view retry = "a retry is accepted";
    constexpr std::string_view bounds = "the load or the bounds change";
    switch (reason) {
        case no_fpm_data: return {"no engine metrics are being received", "they arrive"};
        case insufficient_data:
        case model_not_ready: return {"too few passes have been measured", "the engines have run more"};
        case scaling_in_progress: return {"an earlier change is in progress", "it has taken effect", true};
        case scale_down_refused_consolidation:
            return {"fewer replicas could not handle the load",
                    "the load, queues and missed targets allow it"};
        case decision_pending:
            return {"the last decision is not acknowledged", "the scheduler answers", true};
        case minimum_applied: return {"the minimum applies"};
        case maximum_applied: return {"the role is at its maximum replica count", bounds};
        case schedule_applied: return {"a schedule asks for them", "its range is over"};
        case pool_fallback: return {"one pool cannot start replicas, so another pool stands in"};
        case pool_change: return {"replicas are moving between pools"};
        case pools_unavailable: return {"no pool can start the missing replicas", "one of them starts", true};
        case safety_limit: return {"a safety limit changed the decision"};
        case workload_missing: return {"the workload is not found", "it is created again", true};
        case last_load_applied:
            return {"the model lost most of its replicas, and its last measured load needs this count",
                    "the new replicas have measured the load"};
        case engines_silent:
            return {"busy engines have stopped reporting, and may be overloaded",
                    "the new replicas have measured the load"};
        case batch_deadline:
            return {"a batch backlog needs this count to meet its deadline", "the backlog is done"};
        case batch_prepaid:
            return {"a batch backlog uses prepaid GPUs that are free", "it is done, or a load needs them"};
        case batch_draining:
            return {"batch requests still run, and fewer replicas could not carry them", "they have ended"};
        case spare_kept:
            return {"the spare replicas run on nodes that must stay",
                    "their node can go, or a pod needs their GPUs"};
        case prefix_cache: return {"fewer replicas would lose too many prefix cache hits"};
        case loss_reserve: return {"replicas keep being lost, so some are kept in reserve"};
        case capacity_unsure:
            return {"fewer replicas would not be enough at the lower end of the capacity's range",
                    "larger batches narrow that range, or the load falls"};
        case awaiting_gpus: return {"other pods are freeing GPUs for the new replicas", "they are gone"};
        case step_capped: return {"the step size is limited", "the next step is due"};
        case budget_capped: return {"the GPU budget is exhausted", bounds};
        case sla_unreachable: return {"more replicas cannot meet the target", "an idle replica meets it"};
        case worker_count_mismatch:
        case engines_missing: return {"some engines report no metrics", "they report", true};
        case scale_from_zero: return {"requests are arriving and no replica is running"};
        case standby: return {"this planner is not the leader", "it is elected"};
        case store_unavailable: return {"the decision store is unavailable", "it is back"};
        case paused:
            return {"the role is paused", "you run dynaplan resume, or unset pause_prefill or pause_decode"};
        case latency_breach: return {"engines miss a latency target"};
        case backlog: return {"requests are queued", "they are served"};
        case unserved_demand: return {"the frontend queues or rejects requests"};
        case wake_unavailable:
            return {
                "no source would count a request at zero replicas; if something else wakes the fleet, set "
                "policy.scale_to_zero to always"};
        case growth_ineffective: return {"more replicas would not help", "the targets are met again", true};
        case scale_down_stabilizing:
            return {"the scale-down stabilization window has not elapsed",
                    "the load has stayed low that long"};
        case scale_down_disabled:
            return {"scale-down is disabled", "load_scaling_down_sensitivity is above 0"};
        case engines_stuck: return {"engines have work but run no passes", "they recover", true};
        case gpu_budget_guard_hold: return {"the fleet must stay within its GPU bounds", bounds};
        case gpu_budget_reconcile: return {"the fleet is outside its GPU bounds"};
        case power_budget_clamped: return {"the power budget is exhausted", bounds};
        case power_budget_scale_up_suppressed:
            return {"a scale-up could exceed the power budget",
                    "all power caps are known and the minimum fits"};
        case power_rebalance_staged: return {"the other role must scale down first", "it has done so"};
        case traffic_unknown: return {"the traffic source is failing", "it recovers", true};
        case fleet_not_ready: return {"the fleet refused the change", retry};
        case decision_refused: return {"another planner wrote to the decision store", retry};
        case scale_down_capped_by_throughput: return {"the traffic forecast requires this count", "it falls"};
        default: return {};
    }
}

ReasonText reason_text(Reason reason, const Stages& stages) {
    if (reason == Reason::safety_limit && stages.safety) return {safety_cause(stages.safety->limit)};
    if (const auto text = sampling_text(reason, stages)) return *text;
    const bool refuses =
        reason == Reason::scale_down_refused_consolidation || reason == stages.stabilize.reason;
    if (const auto text = refuses ? refusal_text(stages) : std::nullopt) return *text;
    if (!stages.trial || reason != stages.recommend.reason) return default_policy_text(reason);
    if (reason == Reason::scaling_in_progress)
        return {"it is too early to tell whether the extra replicas help",
                "they are ready and have taken their share of the load"};
    if (stages.trial->replicas > Replicas{0} && reason == order_reason(stages.trial->symptom))
        return {"Dynaplan is testing whether more replicas help"};
    return default_policy_text(reason);
}

ReasonText hold_text(Reason reason, const RoleWhy& why) {
    if (!why.stages) return reason_text(reason);
    return sampling_text(reason, *why.stages).value_or(default_policy_text(reason));
}

std::string hold_effect(Reason hold, bool scaling) {
    switch (hold) {
        case Reason::engines_missing:
        case Reason::engines_stuck:
        case Reason::traffic_unknown: return "Scale-down is blocked";
        case Reason::budget_capped:
        case Reason::maximum_applied:
        case Reason::pools_unavailable:
        case Reason::growth_ineffective:
        case Reason::sla_unreachable:
        case Reason::power_budget_clamped:
        case Reason::power_budget_scale_up_suppressed: return "Scale-up is limited";
        case Reason::decision_pending: return scaling ? "Further scaling is on hold" : "Scaling is on hold";
        default: return "Scaling is on hold";
    }
}

Reason unchanged_reason(const RoleWhy& why) {
    const Replicas count = why.expected.value_or(why.ready);
    // At the minimum, the end of the window changes nothing.
    if (why.minimum == count && why.load_desired && *why.load_desired < count) return Reason::minimum_applied;
    const bool by_load = why.load_reason && *why.load_reason != Reason::disabled;
    return why.held.value_or(by_load ? *why.load_reason : why.throughput_reason.value_or(Reason::no_change));
}

std::vector<Reason> stated_reasons(Role role, const DiagnosticsReport& report) {
    std::vector<Reason> reasons;
    const std::optional<RoleWhy>& why = report.why.role[role];
    if (!why) return reasons;
    const auto add = [&reasons](Reason reason) {
        if (std::ranges::count(reasons, reason) == 0) reasons.push_back(reason);
    };
    for (const Hold& hold : report.holds) {
        if (hold.role == role) add(hold.reason);
    }
    const Replicas count = why->expected.value_or(why->ready);
    const Replicas target = report.recommended[role].value_or(count);
    if (target == count) add(unchanged_reason(*why));
    if (target != count) add(target > count ? Reason::scale_up : Reason::scale_down);
    if (why->best_reachable) add(Reason::sla_unreachable);
    if (why->stages && why->stages->safety) add(Reason::safety_limit);
    if (why->stages && !why->stages->baselines.empty()) add(Reason::growth_ineffective);
    return reasons;
}

std::string safety_change(const SafetyResult& safety, Replicas decided) {
    const std::string proposed = pluralized(safety.proposed.count(), "replica");
    // With pools, a limit can move replicas and keep their sum.
    const std::string change = decided == safety.proposed
                                   ? "the pools of the proposed " + proposed
                                   : "the proposed " + proposed + " to " + std::to_string(decided.count());
    return "changed " + change + ", because " + std::string{safety_cause(safety.limit)} + ".";
}

}  // namespace dynaplan::explain
