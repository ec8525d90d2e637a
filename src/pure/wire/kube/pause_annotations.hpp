// A typing error in the name of the pause annotation must not leave an operator believing that scaling has
// stopped.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/fields/edit_distance.hpp"
#include "core/text.hpp"
#include "wire/kube/graph_pools.hpp"

namespace dynaplan::wire {

// Those of the names that resemble the annotation's.
inline std::vector<std::string> misspelt_pause_names(std::vector<std::string> names) {
    constexpr std::size_t most_typing_errors = 3;
    std::erase_if(names, [](const std::string& name) {
        const std::string lower = ascii_lower(name.substr(0, 2 * pause_annotation.size()));
        const bool resembles = edit_distance(lower, pause_annotation) <= most_typing_errors ||
                               (lower.starts_with("dynaplan") && lower.find("/pause") != std::string::npos);
        return !resembles || name == pause_annotation;
    });
    return names;
}

}  // namespace dynaplan::wire
