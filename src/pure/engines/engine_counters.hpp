// Corrects the increases of counters that an engine rounds, counts late or lacks, and removes health probes.
#pragma once

#include <algorithm>
#include <optional>

#include "wire/metrics/engine_page.hpp"

namespace dynaplan::engines {

// Two successive pages of one data-parallel rank.
struct WindowInput {
    const wire::EngineTraits& engine;
    const wire::Quantities& before;
    const wire::Quantities& now;
    wire::Quantities increase;  // of the counters, with the rank's share of the shared ones
    double elapsed = 0.0;
    bool prefills = true;  // false: prompts are computed by another role
    bool decodes = true;
    double kv_capacity = 0.0;  // 0: unknown
    std::optional<double> input_length;
    bool mixes = false;  // its prefill passes decode too, and are included in `passes`

    [[nodiscard]] double mean_running() const {
        return std::max(1.0, (before[wire::Quantity::running] + now[wire::Quantity::running]) / 2.0);
    }
};

inline double quotient(double part, double whole, double otherwise = 0.0) {
    constexpr double negligible = 1e-9;
    return whole > negligible ? part / whole : otherwise;
}

class EngineCounters {
public:
    void repair(WindowInput&);
    // The counters move in steps that span several windows.
    [[nodiscard]] bool rounded() const { return anchor_.has_value(); }

private:
    void smooth(WindowInput&);

    std::optional<wire::Quantities> anchor_;  // the page from which the next `span_` is measured
    wire::Quantities span_;                   // increases over enough steps to be precise
    double unconfirmed_ = 0.0;                // passes that were assumed since the counter last moved
};

}  // namespace dynaplan::engines
