// The rules that an ablation run can leave out, one at a time, to measure what each is worth.
#pragma once

#include <array>
#include <string_view>

#include "core/config.hpp"

namespace dynaplan::plan::pipeline {

enum class Rule : std::uint8_t {
    trials,
};

inline bool uses(const PlannerConfig& config, Rule rule) {
    return ((config.rules_left_out >> static_cast<unsigned>(rule)) & 1U) == 0;
}

}  // namespace dynaplan::plan::pipeline
