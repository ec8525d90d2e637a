// Finds the requests whose clients left before the first token, behind a router that notices this only when
// it forwards that token. vLLM counts their TTFT, and then drops them without counting an end.
#pragma once

#include <map>

#include "wire/metrics/engine_page.hpp"

namespace dynaplan::wire {

class EngineDepartures {
public:
    // `first_tokens` has the TTFTs between the pages, by their upper bound. Those that no client got move to
    // an infinite one.
    void mark(const EnginePage& before, const EnginePage& now, std::map<double, double>& first_tokens);

private:
    // Of the recent first tokens.
    [[nodiscard]] double unheard(const EnginePage& before, const EnginePage& now);

    // Decayed sums.
    std::map<double, double> first_tokens_;
    double queued_share_ = 0.0;  // of the scrapes
    double dropped_ = 0.0;
    double dropped_tokens_ = 0.0;
    double ended_ = 0.0;
    double ended_tokens_ = 0.0;
};

}  // namespace dynaplan::wire
