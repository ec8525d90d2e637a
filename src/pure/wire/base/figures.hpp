// Numbers and times as explanations print them.
#pragma once

#include <algorithm>
#include <cmath>
#include <string>

#include "core/plural.hpp"
#include "core/units.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::wire {

// Three digits are enough to compare with a target.
[[nodiscard]] inline std::string brief(double value, double digits = 3.0) {
    std::string out;
    if (!std::isfinite(value) || value == 0.0) {
        append_json_number(out, value);
        return out;
    }
    const double scale =
        std::pow(10.0, std::max(0.0, digits - 1.0 - std::floor(std::log10(std::abs(value)))));
    append_json_number(out, std::round(value * scale) / scale);
    return out;
}
[[nodiscard]] inline std::string brief(const Millis& ms) { return brief(ms.count()) + " ms"; }

[[nodiscard]] inline std::string percent(double share) { return brief(100.0 * share) + "%"; }

[[nodiscard]] inline std::string rounded_time(Seconds time) {
    constexpr double minute_s = 60.0;
    constexpr double hour_s = 3600.0;
    const double seconds = std::clamp(time.count(), 0.0, 1e9);
    if (seconds < 2.0 * minute_s) return pluralized(std::llround(seconds), "second");
    return seconds < 2.0 * hour_s ? pluralized(std::llround(seconds / minute_s), "minute")
                                  : pluralized(std::llround(seconds / hour_s), "hour");
}

[[nodiscard]] inline std::string in_about(TimePoint end, TimePoint now) {
    return "in about " + brief(std::max(1.0, std::ceil((end - now).count()))) + " s";
}

}  // namespace dynaplan::wire
