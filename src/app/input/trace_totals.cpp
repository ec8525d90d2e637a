#include "app/input/trace_totals.hpp"

#include <fmt/format.h>

#include "core/plural.hpp"

namespace dynaplan::app {

void TraceTotals::add(double count, double isl, double osl) {
    requests += count;
    input_tokens += count * isl;
    output_tokens += count * osl;
}

std::string TraceTotals::text() const {
    return fmt::format("read {} over {}, mean ISL {:.1f}, mean OSL {:.1f}",
                       pluralized(std::llround(requests), "request"), span_text(span), mean(input_tokens),
                       mean(output_tokens));
}

std::string span_text(Seconds span) {
    const double minutes = span.count() / 60.0;
    if (minutes < 2.0) return fmt::format("{:.3g} s", span.count());
    return minutes < 180.0 ? fmt::format("{:.3g} min", minutes) : fmt::format("{:.1f} h", minutes / 60.0);
}

}  // namespace dynaplan::app
