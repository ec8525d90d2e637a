#include "report/run_picture.hpp"

#include <algorithm>
#include <cmath>
#include <functional>

#include "wire/base/date_time.hpp"

namespace dynaplan::report {

std::vector<const EngineCurves*> engines_shown(const Collector& collector, Role role,
                                               Curve EngineCurves::*value, std::size_t most) {
    std::vector<const EngineCurves*> shown;
    for (const EngineCurves& engine : collector.engines().engines()) {
        if (engine.role == role && !(engine.*value).empty()) shown.push_back(&engine);
    }
    if (shown.size() <= most) return shown;
    std::ranges::stable_sort(shown, std::greater{},
                             [value](const EngineCurves* e) { return (e->*value).highest(); });
    shown.resize(most);
    std::ranges::sort(shown);  // they point into one vector
    return shown;
}

std::string date_text(double unix_seconds) {
    constexpr double year_10000 = 253'402'300'800.0;
    if (!(unix_seconds >= 0.0 && unix_seconds < year_10000)) return {};
    return wire::utc_text_ms(static_cast<std::int64_t>(std::floor(unix_seconds * 1000.0)));
}

}  // namespace dynaplan::report
