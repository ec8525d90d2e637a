// Counts the requests that end without a first token: their client left the queue, or the engine failed them
// inside a stream. No engine has a series for them, but their HTTP servers count every answer.
#pragma once

#include <optional>

#include "wire/metrics/engine_page.hpp"

namespace dynaplan::engines {

class EngineLosses {
public:
    // The requests that were lost between the pages. Empty if the engine does not count its answers.
    // `left` clients got an error for leaving, which is not among the answers.
    [[nodiscard]] std::optional<double> count(const wire::EnginePage& before, const wire::EnginePage& now,
                                              double left);

private:
    [[nodiscard]] double count_stuck(const wire::EnginePage& before, const wire::EnginePage& now);

    std::optional<double> balance_;  // answers less first tokens, once the requests in progress have ended
    double lowest_ = 0.0;            // its lower bound on the last page
    double left_ = 0.0;
    std::optional<double> files_;  // the same with the open files, while the engine sleeps
};

}  // namespace dynaplan::engines
