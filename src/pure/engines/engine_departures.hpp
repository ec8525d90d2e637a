// Finds the requests whose clients tired of the queue, but which the engine began all the same, because it or
// its router noticed too late. The engine counts their TTFT, and then drops them.
#pragma once

#include <map>

#include "wire/metrics/engine_page.hpp"

namespace dynaplan::engines {

// Between two pages.
struct Departures {
    double refused = 0.0;       // clients that got an error for leaving, with or without a first token
    double cut_tokens = 0.0;    // that the begun ones would have needed to finish
    double first_tokens = 0.0;  // that no client got,
    double ttft_ms = 0.0;       // and the sum of their TTFTs
};

class EngineDepartures {
public:
    // `first_tokens` has the TTFTs between the pages, by their upper bound. Those that no client got move to
    // an infinite one.
    Departures mark(const wire::EnginePage& before, const wire::EnginePage& now,
                    std::map<double, double>& first_tokens, double sum_ms);

private:
    [[nodiscard]] double count_refused(const wire::EnginePage& before, const wire::EnginePage& now);
    // Of the recent first tokens.
    [[nodiscard]] double unheard(const wire::EnginePage& before, const wire::EnginePage& now);
    // Mean tokens of a request that was aborted, and of one that ran to its end.
    [[nodiscard]] double aborted_output() const;
    [[nodiscard]] double output() const;

    struct Outputs {
        double requests = 0.0;
        double tokens = 0.0;
    };
    // Decayed sums.
    std::map<double, double> first_tokens_;
    double queued_share_ = 0.0;  // of the scrapes
    double dropped_ = 0.0;
    double dropped_tokens_ = 0.0;
    double aborts_ = 0.0;  // that no refusal has matched yet
    double refused_ = 0.0;
    double completed_ = 0.0;
    Outputs ended_;
    Outputs aborted_;  // of the scrapes in which no request completed
};

}  // namespace dynaplan::engines
