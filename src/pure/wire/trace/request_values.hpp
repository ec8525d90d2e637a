// Converts raw rows to arrivals. The number format, date order, time unit and row duration are inferred once,
// from a sample, so that one odd row cannot change them. Internal to RequestTraceReader.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "wire/trace/request_columns.hpp"

namespace dynaplan::wire {

struct SampleSpacing;

// Lends lengths to rows that lack them. Failures come in runs, so each further one takes an earlier length:
// one length for the whole run would move the trace's mean.
class KnownLengths {
public:
    // The length of a period is a mean already, so only the last one is kept.
    void add(double tokens, bool of_period);
    [[nodiscard]] bool empty() const { return latest_.empty(); }
    // Requires a length.
    double borrow();

private:
    std::deque<double> latest_;  // the newest first
    std::size_t borrowed_ = 0;   // since the last one was added
};

class RequestValues {
public:
    using Sample = std::vector<RawRow>;
    using Inferred = tl::expected<void, RowProblem>;

    // Records its assumptions and warnings in `info`. Both references must outlive this object.
    RequestValues(RequestLayout layout, const RequestTraceOptions& options, RequestTraceInfo& info)
        : layout_{std::move(layout)}, options_{options}, info_{info} {}

    // Puts the cells into a row. Call it first, on every row.
    void fill(RawRow& row, const CellAt& cell_at, const HasFailed& has_failed);
    // Fails if the sample is ambiguous. Updates its rows if it chooses another time column.
    Inferred infer(Sample& sample);
    // Whether the row must wait for a second call of `infer`, with a sample of such rows. Totals and means
    // look the same while no row has several requests.
    [[nodiscard]] bool must_wait(const RawRow& row) const { return !quiet_.empty() && is_aggregate(row); }
    tl::expected<Arrivals, RowProblem> convert(const RawRow& row);
    // Whether neither the names nor the values so far show a time.
    [[nodiscard]] bool lacks_time() const { return layout_.time_unnamed; }

private:
    // Joins a date and a time of day, and removes the unit of a rate.
    void normalize(RawRow& row);
    Inferred infer_layout(const Sample& sample);
    Inferred infer_decimal(const Sample& sample);
    Inferred infer_date_order(const Sample& sample);
    bool infer_year_first(const Sample& sample);
    Inferred infer_unit(const Sample& sample);
    Inferred infer_rows(const Sample& sample);
    void infer_late_totals(const Sample& sample);
    void note_aggregates();
    [[nodiscard]] bool is_aggregate(const RawRow& row) const;
    [[nodiscard]] bool has_compact_dates(const Sample& sample) const;

    // In request_doubts.cpp.
    Inferred assume_default_unit(const RawRow& first, const SampleSpacing& times);
    void use_time_column(Sample& sample, std::size_t position);
    Inferred choose_time_column(Sample& sample);
    Inferred choose_unnamed_time(Sample& sample);
    Inferred choose_totals(const Sample& sample);
    Inferred check_time_column(const Sample& sample);
    void check_counters(const Sample& sample);
    void check_single_requests(const Sample& sample, const SampleSpacing& times);

    // In extra_tokens.cpp.
    void fill_reasoning(RawRow& row, const CellAt& cell_at) const;
    void infer_reasoning(const Sample& sample);
    void note_extra_tokens(const RawRow& row);
    [[nodiscard]] double tokens_in(const RawCell& cell, TraceColumn like) const;
    [[nodiscard]] double cached_tokens(const RawRow& row) const;
    // The reasoning tokens that the row's OSL leaves out.
    [[nodiscard]] double separate_reasoning(const RawRow& row) const;

    [[nodiscard]] std::optional<double> number(const RawRow& row, TraceColumn column) const;
    [[nodiscard]] tl::expected<double, RowProblem> seconds(const RawRow& row) const;
    [[nodiscard]] tl::expected<double, RowProblem> amount(const RawRow& row, TraceColumn column) const;
    [[nodiscard]] tl::expected<double, RowProblem> requests(const RawRow& row) const;
    [[nodiscard]] tl::expected<double, RowProblem> length(const RawRow& row, TraceColumn column,
                                                          double count) const;
    // 0 if the command supplies the length. Notes a length that is taken from another row in `carried`.
    tl::expected<double, RowProblem> any_length(const RawRow& row, TraceColumn column, double count,
                                                std::optional<RowProblem>& carried);
    [[nodiscard]] tl::unexpected<RowProblem> problem(const RawRow& row, TraceColumn column,
                                                     const std::string& what, bool outlier = false) const;

    RequestLayout layout_;
    const RequestTraceOptions& options_;
    RequestTraceInfo& info_;
    PerColumn<char> decimal_{};
    bool day_first_ = false;
    bool year_first_ = false;
    const TimeUnit* unit_ = nullptr;  // null: times are dates
    bool joined_dates_ = false;
    bool compact_dates_ = false;
    bool saw_count_ = false;
    bool serial_dates_ = false;
    bool saw_cached_ = false;
    bool added_reasoning_ = false;
    bool assumed_reasoning_ = false;
    bool saw_aggregate_ = false;
    PerColumn<bool> saw_supplied_{};
    Sample quiet_;  // the first sample, while it is open whether lengths are totals
    PerColumn<KnownLengths> known_lengths_{};
};

}  // namespace dynaplan::wire
