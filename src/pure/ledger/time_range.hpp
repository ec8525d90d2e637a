// The period that a command or a request asks for. Times are Unix seconds.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/result.hpp"

namespace dynaplan::ledger {

struct TimeRange {
    double from = 0.0;
    double to = 0.0;  // not included
};

// `from` and `to` are dates with an optional time, Unix seconds, or durations before now.
struct RangeRequest {
    std::string last;  // the length, unless `from` is set
    std::optional<std::string> from{};
    std::optional<std::string> to{};

    [[nodiscard]] bool has_times() const { return from || to; }
};

// One of those times. An error begins with `name`.
[[nodiscard]] Result<double> requested_time(const std::string& name, std::string_view text, double now);
// The range ends at `now` at the latest. An error begins with the name of the member that is wrong.
[[nodiscard]] Result<TimeRange> range_of(const RangeRequest&, double now);

}  // namespace dynaplan::ledger
