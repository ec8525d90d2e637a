// Counts the requests that end without a first token: their client left the queue, or a paused engine failed
// them. vLLM has no series for them, but its HTTP server counts every answer.
#pragma once

#include <optional>

#include "wire/metrics/engine_page.hpp"

namespace dynaplan::wire {

class EngineLosses {
public:
    // The requests that were lost between the pages. Empty if the engine does not count its answers.
    [[nodiscard]] std::optional<double> count(const EnginePage& before, const EnginePage& now);

private:
    [[nodiscard]] double count_stuck(const EnginePage& before, const EnginePage& now);

    std::optional<double> balance_;  // answers less first tokens, once the requests in progress have ended
    double lowest_ = 0.0;            // its lower bound on the last page
    std::optional<double> files_;    // the same with the open files, while the engine sleeps
};

}  // namespace dynaplan::wire
