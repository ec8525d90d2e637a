// The rules that an ablation run can leave out, one at a time, to measure what each is worth.
#pragma once

#include <array>
#include <cstdint>

namespace dynaplan::plan::pipeline {

enum class Rule : std::uint8_t {
    trend,
    recurrence,
    margin,
    tuned_minimum,
    concurrency_sizing,
    unequal_engines,
    engine_accept_length,
    calibration,
    headroom,
    late_acknowledgement,
    backlog_replicas,
    trials,
    learned_limit,
    dead_band,
    last_load,
    bridge,
    make_way,
    keep_stuck,
    loss_cover,
    prefix_cache,
    relief,
    lost_replicas
};
inline constexpr std::array rule_names{"trend",
                                       "recurrence",
                                       "margin",
                                       "tuned_minimum",
                                       "concurrency_sizing",
                                       "unequal_engines",
                                       "engine_accept_length",
                                       "calibration",
                                       "headroom",
                                       "late_acknowledgement",
                                       "backlog_replicas",
                                       "trials",
                                       "learned_limit",
                                       "dead_band",
                                       "last_load",
                                       "bridge",
                                       "make_way",
                                       "keep_stuck",
                                       "loss_cover",
                                       "prefix_cache",
                                       "relief",
                                       "lost_replicas"};
static_assert(rule_names.size() == static_cast<std::size_t>(Rule::lost_replicas) + 1);

struct Rules {
    std::uint64_t left_out = 0;  // bits
    [[nodiscard]] bool has(Rule rule) const { return ((left_out >> static_cast<unsigned>(rule)) & 1U) == 0; }
    // `value`, or 0 without the rule.
    [[nodiscard]] double part(Rule rule, double value) const { return has(rule) ? value : 0.0; }
};

}  // namespace dynaplan::plan::pipeline
