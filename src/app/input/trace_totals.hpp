// What a command read from a trace, in the figures that its user can compare with those of the trace's
// source.
#pragma once

#include <cmath>
#include <string>

#include "core/units.hpp"

namespace dynaplan::app {

struct TraceTotals {
    Seconds span{0.0};  // from the first arrival to the last one, or to the end of the last period
    double requests = 0.0;
    double input_tokens = 0.0;
    double output_tokens = 0.0;

    // `isl` and `osl` are the means of these requests.
    void add(double count, double isl, double osl);
    // "read 200 requests over 39.8 s, mean ISL 295.2, mean OSL 51.7".
    [[nodiscard]] std::string text() const;

    template <class Json>
    [[nodiscard]] Json json() const {
        return {{"requests", std::llround(requests)},
                {"span_s", span.count()},
                {"mean_isl", mean(input_tokens)},
                {"mean_osl", mean(output_tokens)}};
    }

private:
    [[nodiscard]] double mean(double tokens) const { return requests > 0.0 ? tokens / requests : 0.0; }
};

// "18.2 s", "20 min" or "26.5 h".
std::string span_text(Seconds span);

}  // namespace dynaplan::app
