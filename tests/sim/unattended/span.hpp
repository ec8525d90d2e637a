// Figures of a part of a run, and the words for them.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <sstream>
#include <string>
#include <vector>

#include "run.hpp"

namespace dynaplan::unattended {

inline double time_of(std::size_t step) { return step_s * static_cast<double>(step); }
inline std::size_t step_at(double at_s) { return static_cast<std::size_t>(std::max(0.0, at_s) / step_s); }

template <class... Parts>
std::string sentence(const Parts&... parts) {
    std::ostringstream text;
    text.precision(4);
    (text << ... << parts);
    return text.str();
}

// Steps that are judged together.
struct Span {
    std::vector<std::size_t> steps;

    [[nodiscard]] double length_s() const { return time_of(steps.size()); }
    [[nodiscard]] std::string name() const {
        return sentence(" in minutes ", std::round(time_of(steps.front()) / minute_s), '-',
                        std::round(time_of(steps.back()) / minute_s));
    }
    template <class F>
    [[nodiscard]] double mean(const F& value_at) const {
        double sum = 0.0;
        for (const std::size_t i : steps) sum += value_at(i);
        return sum / static_cast<double>(steps.size());
    }
    [[nodiscard]] double mean_target(const Run& r, Role role) const {
        return mean([&](std::size_t i) { return r.steps[i].role[role].target; });
    }
    [[nodiscard]] double highest_target(const Run& r, Role role) const {
        double most = 0.0;
        for (const std::size_t i : steps) most = std::max(most, r.steps[i].role[role].target);
        return most;
    }
    [[nodiscard]] double lowest_target(const Run& r, Role role) const {
        double least = HUGE_VAL;
        for (const std::size_t i : steps) least = std::min(least, r.steps[i].role[role].target);
        return least;
    }
    [[nodiscard]] double percent_in_time(const Run& r) const {
        return 100.0 * mean([&](std::size_t i) { return r.steps[i].requests.in_time; }) /
               mean([&](std::size_t i) { return r.steps[i].requests.eligible; });
    }
    [[nodiscard]] double share_with(const Run& r, bool (Step::*has)() const) const {
        return mean([&](std::size_t i) { return (r.steps[i].*has)() ? 1.0 : 0.0; });
    }
};

template <class F>
Span span_of(const Run& r, double from_s, double to_s, const F& counts) {
    Span span;
    for (std::size_t i = step_at(from_s); i < std::min(r.steps.size(), step_at(to_s)); ++i) {
        if (counts(time_of(i))) span.steps.push_back(i);
    }
    return span;
}

inline Span span_of(const Run& r, double from_s, double to_s) {
    return span_of(r, from_s, to_s, [](double /*at_s*/) { return true; });
}

}  // namespace dynaplan::unattended
