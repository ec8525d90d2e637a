// Finds the time, count and length columns among the names of a table header or a JSON record.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "wire/trace/prompt_blocks.hpp"
#include "wire/trace/request_options.hpp"
#include "wire/trace/request_trace.hpp"

namespace dynaplan::wire {

// The date column is the second column that looks like a time. It completes a time of day.
enum TraceColumn : std::uint8_t { time_column, count_column, isl_column, osl_column, date_column };
inline constexpr std::array trace_columns{time_column, count_column, isl_column, osl_column, date_column};
constexpr bool is_length(TraceColumn c) { return c == isl_column || c == osl_column; }
template <class T>
using PerColumn = std::array<T, trace_columns.size()>;

// Anthropic's API reports these tokens in addition to input_tokens.
inline constexpr std::array<std::string_view, 2> cached_token_names{"cache_read_input_tokens",
                                                                    "cache_creation_input_tokens"};
template <class T>
using PerCachedColumn = std::array<T, cached_token_names.size()>;

struct TimeUnit {
    std::string_view symbol;
    std::string_view name;
    double ticks;  // this many ticks last `seconds`; two numbers keep conversions exact
    double seconds;
};
// By symbol or name. Null if there is none.
const TimeUnit* find_time_unit(std::string_view text);

struct ColumnChoice {
    std::string name{};        // empty: the trace has no such column
    bool derived = false;      // a rate instead of a count, or a total instead of a mean length
    double per_seconds = 0.0;  // the period of a request rate or token rate; 0 for other columns
    bool chosen = false;       // named by the `columns` option
    bool unsure = false;       // the name leaves open whether a time is a duration, or a length is a total
};
using ColumnChoices = PerColumn<std::optional<ColumnChoice>>;
std::optional<ColumnChoices> parse_column_choices(std::string_view text);

struct RequestLayout {
    RequestFormat format{};
    std::vector<std::string> names{};  // of all columns
    PerColumn<ColumnChoice> columns{};
    PerColumn<std::optional<std::size_t>> index{};
    const TimeUnit* unit = nullptr;  // stated by the column's name
    char separator = '\0';           // none in JSON
    std::string duplicate{};         // a selected name that occurs twice
    bool count_unknown = false;      // neither a column, the format nor an option says what a row counts
    bool published = false;          // the names are those of a known format
    bool time_unnamed = false;  // no name suggests a time; the time column is a placeholder until values do
    bool hour_of_day = false;   // the time column has the hour of the date column
    PerCachedColumn<std::optional<std::size_t>> cached{};  // columns to add to the ISL
    std::optional<std::size_t> reasoning{};                // tokens that the OSL may or may not include
    std::optional<std::size_t> all_tokens{};               // of input and output together
    bool reasoning_apart = false;                          // the OSL leaves them out
    std::vector<std::size_t> unused{};  // the first few columns that are no time, count or length

    [[nodiscard]] bool has_count() const { return index[count_column].has_value(); }
    [[nodiscard]] bool has_lengths() const { return index[isl_column] || index[osl_column]; }
    // "time=ts,isl=in,osl=out", as the `columns` option takes it.
    [[nodiscard]] std::string mapping() const;
};

struct LayoutMismatch {
    static constexpr int certain = 100;  // the file is known to be something else
    int score = 0;                       // the closest miss is the one to report
    std::string message{};
};
using LayoutMatch = tl::expected<RequestLayout, LayoutMismatch>;

// Nested JSON fields are named "outer.inner".
LayoutMatch match_columns(const std::vector<std::string>& names, bool json,
                          const RequestTraceOptions& options);

// Whether the command has a length of its own for rows without one.
bool is_supplied(TraceColumn column, const RequestTraceOptions& options);

// Whether the column may hold times, as "finish_time" or "sent_at" does.
bool is_time_name(std::string_view name);
// Whether the name suggests a point in time and not a duration, as "arrival_timestamp" or "StartOffset" does.
bool is_instant_name(std::string_view name);

// For messages: quoted, and cut off after the first few.
std::string list_names(const std::vector<std::string>& names);

struct RawCell {
    std::string text{};
    std::optional<double> number{};  // a JSON number, which has no text
};

// The selected cells of one row, before units and number formats are applied.
struct RawRow {
    std::uint64_t line = 0;  // in a JSON array, the position of the record
    PerColumn<RawCell> cells{};
    std::string error{};            // set if the row is malformed
    bool lengths_optional = false;  // missing lengths are carried over
    PerCachedColumn<RawCell> cached{};
    RawCell reasoning{};
    RawCell all_tokens{};
    std::vector<RawCell> unused{};  // of RequestLayout::unused; only in the first rows
    RawCell hashes{};               // these two are set only on request, and become `blocks`
    RawCell block_size{};
    PromptBlocks blocks{};
};
// The cell of a column of RequestLayout::names.
using CellAt = std::function<RawCell(std::size_t)>;
// Whether any field of the row reports a failure. This is slow, so few rows are asked.
using HasFailed = std::function<bool()>;
// The row comes without cells.
using TakeRawRow = std::function<void(RawRow, const CellAt&, const HasFailed&)>;

// Whether the field has an error, or the status of a request that was not served.
bool is_failure_field(std::string_view field_name, const RawCell& cell);
bool has_failure_column(const std::vector<std::string>& names, const CellAt& cell_at);

}  // namespace dynaplan::wire
