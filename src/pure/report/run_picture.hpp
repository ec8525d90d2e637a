// Everything that a report says of a run, ready to be written: as the data of the page, as CSV, as JSON
// lines.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "report/collector.hpp"
#include "report/model_picture.hpp"

namespace dynaplan::report {

struct RunPicture {
    const Collector& collector;
    std::vector<ModelPicture> models;
    std::string program_version;
    // Added to the run's times it gives seconds since 1970; empty: only times since the start are known.
    std::optional<double> unix_offset;
    std::vector<std::string> notes;
    std::string served_model{};  // as the workers name it; the setting model_name takes precedence
};

// f(measure, role or none, curve) for each line that has a value.
template <class F>
void each_line(const Collector& c, F f) {
    for (std::size_t i = 0; i < measure_count; ++i) {
        const auto measure = static_cast<Measure>(i);
        for (const Role role : all_roles) {
            const bool by_role = info(measure).by_role;
            if (!by_role && role != Role::prefill) continue;
            const Curve& curve = c.curve(measure, role);
            if (!curve.empty()) f(info(measure), by_role ? std::optional{role} : std::nullopt, curve);
        }
    }
}

// The engines to be shown, of one role and one of the two values: where there are more than `most`, those
// with the highest peaks. In the order in which they appeared.
std::vector<const EngineCurves*> engines_shown(const Collector&, Role, Curve EngineCurves::*value,
                                               std::size_t most);

// Seconds since 1970 as ISO 8601 with milliseconds, UTC; empty for years that have no four digits.
std::string date_text(double unix_seconds);

}  // namespace dynaplan::report
