// Builds the PromQL of a traffic window.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "core/units.hpp"

namespace dynaplan::traffic {

// The samples of some series in a range of time.
struct SampleRange {
    std::string matchers;  // without braces; empty: all series
    Seconds length{};      // written in whole seconds, at least one

    [[nodiscard]] std::string series(const std::string& name) const {
        return matchers.empty() ? name : name + "{" + matchers + "}";
    }
    [[nodiscard]] std::string apply(const std::string& function, const std::string& name) const {
        const auto seconds = std::max<std::int64_t>(1, static_cast<std::int64_t>(length.count()));
        return function + "(" + series(name) + "[" + std::to_string(seconds) + "s])";
    }
    // The increase of a counter, added up over all labels but those in `by`.
    [[nodiscard]] std::string total(const std::string& name, const std::string& by = "") const {
        return (by.empty() ? "sum(" : "sum by (" + by + ") (") + apply("increase", name) + ")";
    }
    [[nodiscard]] std::string mean(const std::string& histogram) const {
        return total(histogram + "_sum") + " / " + total(histogram + "_count");
    }
};

}  // namespace dynaplan::traffic
