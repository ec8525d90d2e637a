// One thing that is wrong with a model. The status, the pages, the Events and the alerts show these.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/role.hpp"
#include "core/units.hpp"

namespace dynaplan::wire {
class JsonWriter;
}

namespace dynaplan::explain {

// `critical`: many requests fail, or the model cannot be scaled. `notice`: no request suffers from it now.
enum class Severity : std::uint8_t { critical, warning, notice };
[[nodiscard]] std::string_view to_string(Severity);

// Among conditions of one severity, this is the order: causes come before what follows from them.
enum class ConditionType : std::uint8_t {
    not_scaled,
    workload_missing,
    store_unavailable,
    cluster_unavailable,
    scale_not_applied,
    replicas_cannot_start,
    pod_fails,
    engines_silent,
    target_unreachable,
    paused,
    decision_pending,
    engines_stuck,
    slow_engine,
    gpu_budget,
    gpu_reserve,
    power_budget,
    maximum_reached,
    awaiting_gpus,
    hot_engine,
    long_prompts,
    scaling_does_not_help,
    metrics_missing,
    waiting_for_node,
    replicas_starting,
    requests_rejected,
    targets_missed,
    traffic_unknown,
    safety_limit,
    config_invalid,
    settings_refused,
    replicas_disrupted,
    node_not_drained,
    pool_fallback,
    attainment_unknown,
    gpu_type_unknown,
    scale_down_aborts,
    dispatcher,
    remark
};
inline constexpr std::size_t condition_type_count = static_cast<std::size_t>(ConditionType::remark) + 1;

struct ConditionKind {
    std::string_view name;
    Severity severity{};       // unless the facts say otherwise
    bool is_cause = false;     // it can make requests late, and is then as severe as that
    std::string_view event{};  // the reason of its Kubernetes Event; empty if it has none
};
[[nodiscard]] const ConditionKind& kind_of(ConditionType);

struct Condition {
    static constexpr std::size_t longest_message = 800;  // bytes; an Event's message has at most 1 KiB

    ConditionType type{};
    std::string message{};
    std::string remedy{};   // empty if the message has it, or if nothing is to be done
    std::string subject{};  // tells it from others of its type, and stays the same while it lasts
    Severity severity = kind_of(type).severity;
    std::optional<TimePoint> since{};
    std::optional<Role> role{};        // empty: all
    std::vector<std::string> pools{};  // empty: all

    [[nodiscard]] std::string text() const { return remedy.empty() ? message : message + ' ' + remedy; }
    [[nodiscard]] std::string key() const;
};
using Conditions = std::vector<Condition>;

// For a text from another part of the program, which is the same while the condition lasts.
[[nodiscard]] Condition remark(std::string text, ConditionType = ConditionType::remark);

// Of the subject `lost_node`: pods that count against the limits, and that only further replicas make up for.
inline constexpr const char* lost_node = "node";
[[nodiscard]] const Condition* find_lost_node(const Conditions&);

// Puts the worst first, drops repetitions, and makes the texts printable and bounded.
[[nodiscard]] Conditions ranked(Conditions);
// Of a ranked list, the one that takes the place of the explanation of the count. Null for a healthy model.
[[nodiscard]] const Condition* headline(const Conditions&);
// The texts of all that are not part of an ordinary start.
[[nodiscard]] std::vector<std::string> warning_texts(const Conditions&);
// The member `conditions`.
void write_conditions(wire::JsonWriter&, const Conditions&);

}  // namespace dynaplan::explain
