#include "explain/condition.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <set>
#include <tuple>
#include <utility>

#include "core/printable.hpp"
#include "wire/base/json_units.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::explain {

namespace {

constexpr auto condition_kinds = std::to_array<ConditionKind>({
    {"NotScaled", Severity::warning, true},
    {"WorkloadMissing", Severity::critical, true},
    {"StoreUnavailable", Severity::critical, true},
    {"ClusterUnavailable", Severity::critical, true},
    {"ScaleNotApplied", Severity::critical, true, "ScaleNotApplied"},
    {"ReplicasCannotStart", Severity::warning, true, "ReplicasCannotStart"},
    {"PodFails", Severity::warning, true},
    {"EnginesSilent", Severity::critical, true, "EnginesSilent"},
    {"TargetUnreachable", Severity::warning, true, "ScalingDoesNotHelp"},
    {"Paused", Severity::notice, true},
    {"DecisionPending", Severity::warning, true},
    {"EnginesStuck", Severity::warning, true, "EnginesStuck"},
    {"SlowEngine", Severity::warning, true, "SlowEngine"},
    {"GpuBudget", Severity::warning, true, "GpuBudget"},
    {"GpuReserve", Severity::notice, true},
    {"PowerBudget", Severity::warning, true},
    {"MaximumReached", Severity::warning, true, "MaximumReached"},
    {"AwaitingGpus", Severity::notice, true},
    {"HotEngine", Severity::warning, true},
    {"LongPrompts", Severity::warning, true},
    {"ScalingDoesNotHelp", Severity::warning, true, "ScalingDoesNotHelp"},
    {"MetricsMissing", Severity::warning},
    {"WaitingForNode", Severity::notice, true},
    {"ReplicasStarting", Severity::notice, true},
    {"RequestsRejected", Severity::warning},
    {"TargetsMissed", Severity::warning, false, "TargetsMissed"},
    {"TrafficUnknown", Severity::warning},
    {"SafetyLimit", Severity::warning},
    {"ConfigInvalid", Severity::notice, false, "ConfigInvalid"},
    {"SettingsRefused", Severity::warning},
    {"ReplicasDisrupted", Severity::notice, true, "ReplicasDisrupted"},
    {"NodeNotDrained", Severity::warning},
    {"PoolFallback", Severity::notice, false, "PoolFallback"},
    {"AttainmentUnknown", Severity::warning},
    {"GpuTypeUnknown", Severity::notice, false, "GpuBudget"},
    {"ScaleDownAborts", Severity::notice, false, "ScaleDownAborts"},
    {"Dispatcher", Severity::notice},
    {"Remark", Severity::notice},
});
static_assert(condition_kinds.size() == condition_type_count);

// How badly the model's requests fare.
Severity harm_in(const Conditions& conditions) {
    using enum ConditionType;
    Severity harm = Severity::notice;
    for (const Condition& one : conditions) {
        if (one.type == targets_missed || one.type == requests_rejected) harm = std::min(harm, one.severity);
    }
    return harm;
}

bool is_operators_limit(ConditionType type) {
    using enum ConditionType;
    return type == paused || type == gpu_budget || type == power_budget || type == maximum_reached;
}

}  // namespace

std::string_view to_string(Severity severity) {
    constexpr auto names = std::to_array<std::string_view>({"critical", "warning", "notice"});
    return names.at(static_cast<std::size_t>(severity));
}

const ConditionKind& kind_of(ConditionType type) {
    return condition_kinds.at(static_cast<std::size_t>(type));
}

std::string Condition::key() const {
    return std::string{kind_of(type).name} + ' ' + std::string{role ? to_string(*role) : ""} + ' ' + subject;
}

Condition remark(std::string text, ConditionType type) {
    Condition condition{type, text};
    condition.subject = std::move(text);
    return condition;
}

const Condition* find_lost_node(const Conditions& conditions) {
    const auto found = std::ranges::find_if(conditions, [](const Condition& one) {
        return one.type == ConditionType::pod_fails && one.subject == lost_node;
    });
    return found == conditions.end() ? nullptr : &*found;
}

Conditions ranked(Conditions conditions) {
    const Severity harm = harm_in(conditions);
    const bool is_silent =
        std::ranges::count(conditions, ConditionType::engines_silent, &Condition::type) > 0;
    for (Condition& one : conditions) {
        if (kind_of(one.type).is_cause) one.severity = std::min(one.severity, harm);
        const bool silences =
            one.type == ConditionType::pod_fails || one.type == ConditionType::replicas_cannot_start;
        if (is_silent && silences) one.severity = Severity::critical;
        one.message = printable_prose(std::move(one.message), Condition::longest_message);
        one.remedy = printable_prose(std::move(one.remedy), Condition::longest_message);
    }
    // A limit that keeps a lost pod from being replaced comes before that pod.
    const Condition* lost = find_lost_node(conditions);
    const auto blocks = [is_lost = lost != nullptr](const Condition& one) {
        return is_lost && is_operators_limit(one.type);
    };
    for (Condition& one : conditions) {
        if (lost != nullptr && blocks(one)) one.severity = std::min(one.severity, lost->severity);
    }
    std::ranges::stable_sort(conditions, {}, [&blocks](const Condition& one) {
        return std::tuple{one.severity, blocks(one) ? ConditionType::pod_fails : one.type, !blocks(one)};
    });
    std::set<std::string> seen;
    Conditions distinct;
    for (Condition& one : conditions) {
        if (seen.insert(one.message).second) distinct.push_back(std::move(one));
    }
    return distinct;
}

const Condition* headline(const Conditions& conditions) {
    const auto found = std::ranges::find_if(conditions, [](const Condition& one) {
        return one.severity != Severity::notice || kind_of(one.type).is_cause;
    });
    return found == conditions.end() ? nullptr : &*found;
}

std::vector<std::string> warning_texts(const Conditions& conditions) {
    std::vector<std::string> texts;
    for (const Condition& one : conditions) {
        if (one.type != ConditionType::replicas_starting && one.type != ConditionType::waiting_for_node)
            texts.push_back(one.text());
    }
    return texts;
}

void write_conditions(wire::JsonWriter& w, const Conditions& conditions) {
    w.key("conditions").begin_array();
    for (const Condition& one : conditions) {
        w.begin_object().member("type", kind_of(one.type).name).member("severity", to_string(one.severity));
        w.member_or_null("since",
                         one.since ? std::optional{std::round(seconds_of(*one.since))} : std::nullopt);
        w.member("message", one.message).member("remedy", one.remedy).end_object();
    }
    w.end_array();
}

}  // namespace dynaplan::explain
