#include "report/run_picture.hpp"

#include <algorithm>
#include <cmath>

#include "wire/base/date_time.hpp"

namespace dynaplan::report {

std::vector<const EngineCurves*> engines_shown(const Collector& collector, Role role,
                                               Curve EngineCurves::*value, std::size_t most) {
    std::vector<const EngineCurves*> shown;
    for (const EngineCurves& engine : collector.engines().engines()) {
        if (engine.role == role && !(engine.*value).empty()) shown.push_back(&engine);
    }
    if (shown.size() <= most) return shown;
    std::vector<double> peaks;
    for (const EngineCurves* engine : shown) peaks.push_back((engine->*value).highest());
    const auto limit = peaks.begin() + static_cast<std::ptrdiff_t>(most);
    std::nth_element(peaks.begin(), limit, peaks.end(), std::greater<>{});
    // Those above the limit, then as many at it as there is room for.
    std::size_t room = most - static_cast<std::size_t>(
                                  std::count_if(shown.begin(), shown.end(), [&](const EngineCurves* engine) {
                                      return (engine->*value).highest() > *limit;
                                  }));
    std::erase_if(shown, [&](const EngineCurves* engine) {
        const double peak = (engine->*value).highest();
        if (peak > *limit) return false;
        if (peak < *limit || room == 0) return true;
        --room;
        return false;
    });
    return shown;
}

std::string date_text(double unix_seconds) {
    constexpr double year_10000 = 253'402'300'800.0;
    if (!(unix_seconds >= 0.0 && unix_seconds < year_10000)) return {};
    return wire::utc_text_ms(static_cast<std::int64_t>(std::floor(unix_seconds * 1000.0)));
}

}  // namespace dynaplan::report
