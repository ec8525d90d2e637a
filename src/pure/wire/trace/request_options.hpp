// Overrides for everything that the request trace reader would otherwise detect.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/result.hpp"

namespace dynaplan::wire {

// The lengths that a command takes from --isl and --osl if a trace has none. They are read as 0.
struct SuppliedLengths {
    bool isl = false;
    bool osl = false;
    bool operator==(const SuppliedLengths&) const = default;
};

struct RequestTraceOptions {
    std::optional<std::string> columns{};       // "time=ts,isl=in,osl=out"
    std::optional<std::string> time_unit{};     // s, ms, us, ns, min, h or days
    std::optional<std::string> separator{};     // one character, or "tab"
    std::optional<std::string> decimal{};       // point or comma
    std::optional<std::string> date_order{};    // dmy, mdy or ymd
    std::optional<std::int64_t> header_line{};  // 0: no header
    std::optional<double> row_seconds{};
    bool keep_outliers = false;
    bool skip_bad_rows = false;
    bool from_config = false;                   // messages name configuration fields instead of flags
    std::optional<SuppliedLengths> supplied{};  // empty: the command has no such flags
    // Set by the reader when no line has all columns. Names that reach this LayoutMismatch::score may lack
    // the supplied lengths, and a name for the time.
    std::optional<int> partial_score{};

    bool operator==(const RequestTraceOptions&) const = default;
    // "time-unit" becomes "--time-unit" or "warmup.time_unit".
    [[nodiscard]] std::string name(std::string_view option) const;
    [[nodiscard]] Result<void> validate() const;
};

}  // namespace dynaplan::wire
