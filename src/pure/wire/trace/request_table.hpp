// Request traces that are tables: lines of cells with commas between, the first of them the columns' names.
// Internal to RequestTraceReader.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>

#include "wire/trace/request_trace.hpp"

namespace dynaplan::wire {

// What is known of a table by its header. Names count whatever their case, columns in any order; others are
// passed over.
class RequestTable {
public:
    // Empty when the header is of no known table.
    static std::optional<RequestTable> open(std::string_view header);

    [[nodiscard]] RequestFormat format() const { return format_; }
    // One request a line; else the requests of a window, whose length the table does not tell.
    [[nodiscard]] bool single() const { return !column_[count]; }
    // Windows tell requests a second, not requests.
    [[nodiscard]] bool rates() const { return format_ == RequestFormat::servegen; }
    // Times are dates, and not seconds from wherever: as the first line has it that has a time, so all must.
    [[nodiscard]] bool dated() const { return dated_.value_or(false); }

    // `requests` is what the table says: a number or a rate. After an error `out` must not be used.
    RequestLineResult parse(std::string_view line, Arrivals& out);

private:
    enum Cell : std::uint8_t { time, count, isl, osl };
    static constexpr std::size_t cells = 4;

    std::optional<RequestLineError> read_time(std::string_view text, TimePoint& out);

    RequestFormat format_{};
    std::array<std::string_view, cells> name_{};  // as the format has it
    std::array<std::optional<std::size_t>, cells> column_{};
    std::optional<bool> dated_;
};

}  // namespace dynaplan::wire
