// A setting or a start-up time that a backtest assumes in place of the real one.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "core/result.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::estimate {

struct WhatIf {
    std::optional<double> slo_attainment{};  // in percent
    std::optional<double> startup_s{};

    void write_members(wire::JsonWriter& w) const {
        w.member_if("slo_attainment", slo_attainment).member_if("startup_time_s", startup_s);
    }
};

// One for each value. Fails if a value is out of range, or if there are too many.
[[nodiscard]] inline Result<std::vector<WhatIf>> what_ifs_of(const std::vector<double>& slo_attainments,
                                                             const std::vector<double>& startups_s) {
    constexpr std::size_t most = 6;
    constexpr double longest_startup_s = 3600.0;
    std::vector<WhatIf> all;
    for (const double percent : slo_attainments) {
        if (!(percent >= 50.0 && percent < 100.0))
            return failure("an attainment must be a percentage from 50 to below 100, such as 95");
        all.push_back({.slo_attainment = percent});
    }
    for (const double seconds : startups_s) {
        if (!(seconds >= 0.0 && seconds <= longest_startup_s))
            return failure("a startup time must be 0 to 3600 seconds");
        all.push_back({.startup_s = seconds});
    }
    if (all.size() > most) return failure("ask for at most 6 other settings at a time");
    return all;
}

}  // namespace dynaplan::estimate
