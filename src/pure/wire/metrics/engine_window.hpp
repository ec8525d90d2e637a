// Estimates the work of one data-parallel rank from the change between two pages.
#pragma once

#include <optional>

#include "core/fpm.hpp"
#include "core/pass_totals.hpp"
#include "wire/metrics/engine_page.hpp"

namespace dynaplan::wire {

struct WindowInput {
    const EngineTraits& engine;
    const Quantities& before;
    const Quantities& now;
    Quantities increase;  // of the counters, with the rank's share of the shared ones
    double elapsed = 0.0;
    bool prefills = true;  // false: prompts are computed by another role
    bool decodes = true;
    double kv_capacity = 0.0;  // 0: unknown
    std::optional<double> input_length;
};

struct WindowWork {
    PassTotals totals;
    ForwardPass mean;
};

class EngineWindow {
public:
    // Empty while requests run and no pass ends: the engine is in a long pass, or hangs.
    [[nodiscard]] std::optional<WindowWork> advance(WindowInput);

private:
    [[nodiscard]] PassTotals count(const WindowInput&);
    [[nodiscard]] double busy_seconds(const WindowInput&, const PassTotals&);
    [[nodiscard]] double prefill_seconds(const WindowInput&, const PassTotals&) const;
    [[nodiscard]] double input_length(const WindowInput&) const;

    Quantities carried_;    // increases that no pass has accounted for yet
    Quantities recent_;     // decayed sums of the increases
    double quiet_s_ = 0.0;  // since the last pass, while requests were running
    double since_pass_s_ = 0.0;
    double unspent_s_ = 0.0;  // elapsed time that was not attributed to passes
    double step_s_ = 0.0;     // the latest time between two tokens of a request
    double context_ = 0.0;    // the latest KV tokens per running request
};

}  // namespace dynaplan::wire
