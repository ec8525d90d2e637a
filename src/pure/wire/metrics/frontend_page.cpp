#include "wire/metrics/frontend_page.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "wire/base/json_nearest.hpp"

namespace dynaplan::wire {

namespace {

using SeriesType = FrontendSeries::Type;
using SeriesModel = FrontendSeries::Model;

std::vector<FrontendSeries> dynamo_series() {
    const auto with = [](const std::string& label, const std::vector<std::string>& values) {
        return FrontendSeries::Labels{{label, values}};
    };
    const FrontendSeries::Labels unknown = with("model", {std::string{unknown_model}});
    return {
        {Meaning::ttft, "dynamo_frontend_time_to_first_token_seconds", SeriesType::histogram},
        {Meaning::itl, "dynamo_frontend_inter_token_latency_seconds", SeriesType::histogram},
        {Meaning::pending, "dynamo_frontend_queued_requests", SeriesType::gauge},
        {Meaning::waiting_prefill, "dynamo_frontend_router_queue_pending_requests", SeriesType::gauge,
         SeriesModel::ours, with("worker_type", {"prefill"})},
        {Meaning::waiting_decode, "dynamo_frontend_router_queue_pending_requests", SeriesType::gauge,
         SeriesModel::ours, with("worker_type", {"decode", "aggregated", ""})},
        {Meaning::rejected, "dynamo_frontend_requests_total", SeriesType::counter, SeriesModel::ours,
         with("error_type", {"overload"})},
        {Meaning::rejected, "dynamo_frontend_model_rejection_total", SeriesType::counter},
        {Meaning::expired, "dynamo_frontend_router_admission_rejected_total", SeriesType::counter,
         SeriesModel::ours, with("reason", {"due_time_passed"})},
        {Meaning::queue_full, "dynamo_frontend_router_queue_backpressure_total", SeriesType::counter},
        {Meaning::no_such_model, "dynamo_frontend_requests_started_total", SeriesType::counter,
         SeriesModel::any, unknown},
        {Meaning::no_such_model, "dynamo_frontend_requests_total", SeriesType::counter, SeriesModel::any,
         unknown},
        // While only prefill is at zero, the frontend answers 503 and moves no counter that names the model.
        {Meaning::no_worker, "dynamo_frontend_failures_total", SeriesType::counter, SeriesModel::ours,
         with("reason", {"backend.unavailable"})},
        {Meaning::no_worker, "dynamo_frontend_requests_total", SeriesType::counter, SeriesModel::ours,
         with("error_type", {"unavailable"})},
        {Meaning::finished, "dynamo_frontend_requests_total", SeriesType::counter, SeriesModel::ours,
         with("status", {"success", ""})},
        {Meaning::other_ready, "dynamo_frontend_model_ready", SeriesType::gauge, SeriesModel::other},
        // A gateway that only borrows the names of Dynamo's request counters has none of these.
        {Meaning::needs_a_model, "dynamo_frontend_disconnected_clients", SeriesType::gauge, SeriesModel::any},
        {Meaning::needs_a_model, "dynamo_frontend_model_ready", SeriesType::gauge, SeriesModel::any},
        {Meaning::needs_a_model, "dynamo_frontend_model_context_length", SeriesType::gauge, SeriesModel::any},
        {Meaning::needs_a_model, "dynamo_frontend_queued_requests", SeriesType::gauge, SeriesModel::any},
    };
}

constexpr double no_bound = std::numeric_limits<double>::infinity();

// Below 2^53, so that counts are exact and no sum overflows.
bool is_plausible_amount(double value) { return value >= 0.0 && value <= 1e15; }

bool fits_row(const MetricLabels& labels, const FrontendSeries::Labels& wanted) {
    return std::ranges::all_of(wanted, [&](const auto& entry) {
        return std::ranges::count(entry.second, label(labels, entry.first)) > 0;
    });
}

bool fits_table(const MetricLabels& labels, const FrontendTable& table) {
    return std::ranges::all_of(table.labels, [&](const auto& entry) {
        const std::string_view value = label(labels, entry.first);
        return value.empty() || value == entry.second;
    });
}

// Names a label of the table that selects no series, and some values that the page has for it.
std::string missing_label(const FrontendPage& page, const FrontendTable& table) {
    for (const auto& [name, wanted] : table.labels) {
        constexpr std::size_t max_values = 8;
        std::set<std::string_view> values;
        bool found = false;
        for (const auto* all : {&page.totals.counters, &page.gauges}) {
            for (const CounterSeries& series : *all) {
                const std::string_view value = label(series.labels, name);
                found = found || (value == wanted && fits_table(series.labels, table));
                if (!value.empty() && values.size() < max_values) values.insert(value);
            }
        }
        if (found) continue;
        std::string text = "no series has the label " + name + "=" + in_quotes(wanted);
        for (const std::string_view value : values)
            text.append(value == *values.begin() ? "; found " : ", ").append(in_quotes(value));
        return text;
    }
    return "";
}

std::string missing_series(const FrontendPage& page, const FrontendTable& table) {
    if (table.required.empty()) return "";
    const FrontendValues values = read_frontend(page, table, [](std::string_view) { return true; });
    for (const FrontendSeries& row : table.rows) {
        if (table.required.contains(row.meaning) && !values.number(row.meaning))
            return "missing series " + row.name + (row.labels.empty() ? "" : " with the given labels");
    }
    return "";
}

// A priority that the user has selected by its label is demand.
void add_series(const CounterSeries& series, const FrontendSeries& row, const FrontendTable& table,
                FrontendValues& out) {
    const std::string& name = table.priorities.label;
    const std::string_view priority = label(series.labels, name);
    const bool low = row.meaning != Meaning::requests && table.priorities.is_low(priority) &&
                     !row.labels.contains(name) && !table.labels.contains(name);
    out.numbers[row.meaning] += low ? 0.0 : series.value;
    out.shed_unknown = out.shed_unknown ||
                       (row.meaning == Meaning::rejected && series.value > 0.0 && priority.empty() &&
                        !table.priorities.shed.empty() && fits_row(series.labels, table.priorities.shed));
    if (!low || series.value == 0.0) return;
    out.low[row.meaning] += series.value;
    out.low_priority = priority;
}

LatencyHistogram in_milliseconds(const HistogramSeries& series) {
    std::map<double, double> up_to;
    // Rounded to nanoseconds, so that 2.2 s is exactly 2,200 ms.
    for (std::size_t i = 0; i < series.bounds.size(); ++i)
        up_to[std::round(series.bounds[i] * 1e9) / 1e6] = series.up_to[i];
    up_to.emplace(no_bound, series.count);
    LatencyHistogram out{{}, {}, series.sum * 1e3};
    double below = 0.0;
    for (const auto& [bound, count] : up_to) {
        out.up_to_ms.push_back(bound);
        out.counts.push_back(std::max(count - below, 0.0));
        below += out.counts.back();
    }
    return out;
}

}  // namespace

const FrontendTable& dynamo_frontend() {
    static const FrontendTable table{.prefix = "dynamo_frontend_",
                                     .rows = dynamo_series(),
                                     .wakes_on = "the request counters of Dynamo's frontend",
                                     .priorities = {"policy_class"}};
    return table;
}

bool Priorities::is_low(std::string_view value) const {
    if (value.empty()) return false;
    return counted.empty() ? negative_is_low && value.starts_with('-')
                           : std::ranges::count(counted, value) == 0;
}

WantedMetrics FrontendTable::wanted() const {
    std::map<SeriesType, std::set<std::string>> names;
    for (const FrontendSeries& row : rows) names[row.type].emplace(row.name);
    const auto list = [&names](SeriesType type) {
        return std::vector(names[type].begin(), names[type].end());
    };
    return {list(SeriesType::counter), list(SeriesType::histogram), prefix, list(SeriesType::gauge)};
}

std::string_view FrontendTable::name_of(Meaning meaning) const {
    const auto row = std::ranges::find(rows, meaning, &FrontendSeries::meaning);
    return row == rows.end() ? "" : std::string_view{row->name};
}

std::set<std::string> FrontendPage::models() const {
    std::set<std::string> names;
    const auto collect = [&names](const auto& all) {
        for (const auto& series : all) names.emplace(label(series.labels, "model"));
    };
    collect(totals.counters);
    collect(totals.histograms);
    collect(gauges);
    names.erase("");
    names.erase(std::string{unknown_model});
    return names;
}

Result<FrontendPage> frontend_page(MetricsPage page, const FrontendTable& table) {
    if (!page.familiar && !table.prefix.empty())
        return failure("not a frontend: no metric named " + table.prefix + "...");
    FrontendPage out;
    for (CounterSeries& series : page.counters) {
        if (!is_plausible_amount(series.value)) return failure(series.name + ": value is out of range");
        const auto row = std::ranges::find(table.rows, series.name, &FrontendSeries::name);
        const bool gauge = row != table.rows.end() && row->type == SeriesType::gauge;
        (gauge ? out.gauges : out.totals.counters).push_back(std::move(series));
    }
    for (const HistogramSeries& series : page.histograms) {
        const auto is_bound = [](double bound) { return bound == no_bound || is_plausible_amount(bound); };
        if (!is_plausible_amount(series.sum) || !is_plausible_amount(series.count) ||
            !std::ranges::all_of(series.up_to, is_plausible_amount) ||
            !std::ranges::all_of(series.bounds, is_bound))
            return failure(series.name + ": value is out of range");
    }
    out.totals.histograms = std::move(page.histograms);
    out.missing = missing_label(out, table);
    out.selected = out.missing.empty();
    // An empty page is more likely of another gateway than of another backend.
    if (out.selected || (out.totals.counters.empty() && out.gauges.empty()))
        out.missing = missing_series(out, table);
    return out;
}

std::optional<double> FrontendValues::number(Meaning meaning) const {
    return numbers.contains(meaning) ? std::optional{numbers.at(meaning)} : std::nullopt;
}

double FrontendValues::low_number(Meaning meaning) const {
    return low.contains(meaning) ? low.at(meaning) : 0.0;
}

void FrontendValues::add_numbers(const FrontendValues& more) {
    for (const auto& [meaning, value] : more.numbers) numbers[meaning] += value;
    for (const auto& [meaning, value] : more.low) low[meaning] += value;
}

std::optional<LatencyHistogram> FrontendValues::histogram(Meaning meaning) const {
    return histograms.contains(meaning) ? std::optional{histograms.at(meaning)} : std::nullopt;
}

void FrontendValues::add(Meaning meaning, const LatencyHistogram& more) {
    const auto is_empty = [](const LatencyHistogram& histogram) {
        return std::ranges::all_of(histogram.counts, [](double count) { return count == 0.0; });
    };
    LatencyHistogram& sum = histograms[meaning];
    if (is_empty(sum)) {
        sum = more;
        return;
    }
    if (is_empty(more)) return;
    LatencyHistogram both{{}, {}, sum.sum_ms + more.sum_ms};
    std::ranges::set_intersection(sum.up_to_ms, more.up_to_ms, std::back_inserter(both.up_to_ms));
    both.counts.resize(both.up_to_ms.size());
    for (const LatencyHistogram* part : {&std::as_const(sum), &more}) {
        std::size_t to = 0;  // both lists end with the infinite bound
        for (std::size_t i = 0; i < part->counts.size(); ++i) {
            if (both.up_to_ms[to] < part->up_to_ms[i]) ++to;
            both.counts[to] += part->counts[i];
        }
    }
    sum = std::move(both);
}

FrontendValues read_frontend(const FrontendPage& page, const FrontendTable& table,
                             const std::function<bool(std::string_view)>& is_ours) {
    FrontendValues out;
    if (!page.selected) return out;
    for (const FrontendSeries& row : table.rows) {
        if (!row.adds && (out.numbers.contains(row.meaning) || out.histograms.contains(row.meaning)))
            continue;
        const auto matches = [&](const auto& series) {
            if (series.name != row.name) return false;
            if (!fits_row(series.labels, row.labels) || !fits_table(series.labels, table)) return false;
            if (row.model == SeriesModel::any) return true;
            const std::string_view model = label(series.labels, "model");
            return model != unknown_model &&
                   (model.empty() || is_ours(model)) == (row.model == SeriesModel::ours);
        };
        for (const HistogramSeries& series : page.totals.histograms) {
            if (matches(series)) out.add(row.meaning, in_milliseconds(series));
        }
        for (const CounterSeries& series :
             row.type == SeriesType::gauge ? page.gauges : page.totals.counters) {
            if (matches(series)) add_series(series, row, table, out);
        }
    }
    return out;
}

}  // namespace dynaplan::wire
