#include "wire/trace/request_json.hpp"

#include <algorithm>
#include <utility>

#include "wire/base/cell_text.hpp"
#include "wire/base/dom_parser.hpp"

namespace dynaplan::wire {

namespace {

namespace dom = simdjson::dom;
using KeyPath = std::vector<std::string>;
using MaybeElement = std::optional<dom::element>;

MaybeElement child_at(MaybeElement parent, std::string_view key) {
    dom::element found;
    if (!parent || parent->at_key(key).get(found) != simdjson::SUCCESS) return std::nullopt;
    return found;
}

MaybeElement descendant_at(MaybeElement element, const KeyPath& path) {
    for (const std::string& key : path) element = child_at(element, key);
    return element;
}

std::string_view string_at(MaybeElement parent, std::string_view key) {
    std::string_view text;
    const auto child = child_at(parent, key);
    return child && child->get(text) == simdjson::SUCCESS ? text : std::string_view{};
}

std::vector<dom::element> array_items(MaybeElement element) {
    std::vector<dom::element> items;
    dom::array array;
    if (!element || element->get(array) != simdjson::SUCCESS) return items;
    for (const dom::element item : array) items.push_back(item);
    return items;
}

// Dynamo writes events bare or inside an envelope.
MaybeElement dynamo_event(dom::element root) {
    for (const MaybeElement& event : {MaybeElement{root}, child_at(root, "event")}) {
        if (string_at(event, "schema") == request_trace_schema) return event;
    }
    return std::nullopt;
}

void collect_leaves(dom::element element, KeyPath& path, std::vector<KeyPath>& leaves) {
    constexpr std::size_t depth_max = 5;
    constexpr std::size_t leaves_max = 4096;
    constexpr std::size_t key_bytes_max = 256;
    dom::object object;
    if (element.get(object) != simdjson::SUCCESS) {
        if (!path.empty()) leaves.push_back(path);
        return;
    }
    for (const dom::key_value_pair member : object) {
        if (path.size() == depth_max || (leaves.size() >= leaves_max && !path.empty())) return;
        if (member.key.size() > key_bytes_max || leaves.size() >= 2 * leaves_max) continue;
        path.emplace_back(member.key);
        collect_leaves(member.value, path, leaves);
        path.pop_back();
    }
}

std::vector<KeyPath> leaves_of(dom::element element) {
    KeyPath path;
    std::vector<KeyPath> leaves;
    collect_leaves(element, path, leaves);
    return leaves;
}

std::string dotted_name(const KeyPath& path) {
    std::string name;
    for (const std::string& key : path) name.append(name.empty() ? "" : ".").append(key);
    return name;
}

RawCell raw_cell(MaybeElement element) {
    double number = 0.0;
    std::string_view text;
    if (!element) return {};
    if (element->get(number) == simdjson::SUCCESS) return {{}, number};
    if (element->get(text) == simdjson::SUCCESS) return {std::string{trim_cell(text)}, {}};
    return {simdjson::minify(*element), {}};
}

// Python writes NaN and Infinity, which JSON does not have.
std::string quote_non_finite(std::string_view text) {
    std::string out;
    for (bool in_string = false; !text.empty();) {
        std::size_t size = text.front() == '\\' ? 2 : 1;
        if (text.front() == '"') in_string = !in_string;
        for (const std::string_view word : {"NaN", "Infinity", "-Infinity"}) {
            if (!in_string && text.starts_with(word)) size = word.size();
        }
        const char* quote = size > 2 ? "\"" : "";
        out.append(quote).append(text.substr(0, size)).append(quote);
        text.remove_prefix(std::min(size, text.size()));
    }
    return out;
}

bool is_benchmark_result(dom::element root) {
    return child_at(root, "total_input_tokens") && child_at(root, "completed");
}

bool may_be_count(MaybeElement element) {
    if (!element || element->is_array()) return false;
    const RawCell cell = raw_cell(element);
    return is_missing_value(cell.text) || (cell.text.front() >= '0' && cell.text.front() <= '9');
}

// The "split" and "columns" layouts of DataFrame.to_json.
bool is_data_frame(dom::element root) {
    const auto rows = array_items(child_at(root, "data"));
    if (child_at(root, "columns") && !rows.empty() && rows.front().is_array()) return true;
    dom::object columns;
    if (root.get(columns) != simdjson::SUCCESS || columns.size() < 2) return false;
    for (const dom::key_value_pair column : columns) {
        dom::object cells;
        if (column.value.get(cells) != simdjson::SUCCESS || cells.size() == 0 ||
            !parse_cell_number(cells.begin().key(), '.'))
            return false;
    }
    return true;
}

// Explains files that are often mistaken for a request trace. Empty for others.
std::string_view explain_other_json(dom::element root) {
    if (child_at(child_at(root, "data"), "resultType") || child_at(root, "resultType"))
        return "this is a Prometheus query result, which does not have request counts and token lengths "
               "together; read from the server instead: dynaplan simulate http://HOST:9090 --period 7d";
    if (child_at(root, "experiments"))
        return "this is a GenAI-Perf export, which has texts but no token counts; use AIPerf's "
               "profile_export.jsonl, or tokenize the texts and write a CSV with the columns time,isl,osl";
    if (child_at(child_at(root, "input_sequence_length"), "avg"))
        return "this is an AIPerf or GenAI-Perf summary without single requests; use AIPerf's "
               "profile_export.jsonl";
    if (is_benchmark_result(root))
        return "this is a benchmark result without per-request start_times, input_lens and output_lens; run "
               "a current `vllm bench serve` with --save-result --save-detailed";
    if (string_at(child_at(root, "event"), "schema").starts_with("dynamo.fpm."))
        return "this is an FPM trace, which has forward passes but no requests; use `dynaplan replay` or "
               "`dynaplan simulate --engine-trace`";
    if (is_data_frame(root))
        return "this looks like a pandas DataFrame; write it with to_json(orient=\"records\") or to_csv()";
    return {};
}

}  // namespace

struct RequestJson::State {
    LayoutMatch match_record(dom::element record, const RequestTraceOptions& options);
    LayoutMatch match_array(const KeyPath& path, const RequestTraceOptions& options);
    void emit_record(dom::element record, std::uint64_t line);
    void emit_parallel_arrays();

    TakeRawRow take;
    DomParser parser;
    dom::element root;
    RequestFormat format{};
    PerColumn<KeyPath> paths;
    PerCachedColumn<KeyPath> cached_paths;
    std::vector<KeyPath> unused_paths;
    std::size_t emitted = 0;
    std::optional<KeyPath> array_path;  // of the array of records
    bool parallel_arrays = false;
    std::uint64_t records = 0;
};

LayoutMatch RequestJson::State::match_record(dom::element record, const RequestTraceOptions& options) {
    // The first record of these formats may lack the fields: a tool event, or a failed request.
    std::optional<RequestFormat> fixed;
    std::vector<KeyPath> leaves;
    if (const auto event = dynamo_event(record)) {
        record = *event;
        fixed = RequestFormat::dynamo;
        leaves = {{"request", "request_received_ms"},
                  {"request", "replay", "input_length"},
                  {"request", "output_tokens"}};
    } else if (child_at(child_at(record, "metadata"), "request_start_ns") && child_at(record, "metrics")) {
        fixed = RequestFormat::aiperf;
        leaves = {{"metadata", "request_start_ns"},
                  {"metrics", "input_sequence_length", "value"},
                  {"metrics", "output_sequence_length", "value"}};
    }
    if (!fixed || options.columns) {
        for (KeyPath& leaf : leaves_of(record)) {
            if (!fixed || std::ranges::count(leaves, leaf) == 0) leaves.push_back(std::move(leaf));
        }
    }
    std::vector<std::string> names(leaves.size());
    std::ranges::transform(leaves, names.begin(), [](KeyPath path) {
        if (path.size() > 1 && path.back() == "value") path.pop_back();
        return dotted_name(path);
    });
    LayoutMatch layout = match_columns(names, true, options);
    if (!layout) return layout;
    for (const TraceColumn c : trace_columns) {
        if (const auto index = layout->index[c]) paths[c] = leaves[*index];
    }
    const MaybeElement time = descendant_at(record, paths[time_column]);
    parallel_arrays = time && time->is_array();
    // An optional field of the wrong shape is unrelated.
    for (const TraceColumn c : {count_column, date_column}) {
        if (!layout->index[c] || layout->columns[c].chosen) continue;
        const MaybeElement field = descendant_at(record, paths[c]);
        if (parallel_arrays ? array_items(field).size() == array_items(time).size()
                            : c == date_column || may_be_count(field))
            continue;
        layout->index[c].reset();
        layout->columns[c] = {};
        paths[c].clear();
    }
    unused_paths.clear();
    for (const std::size_t i : layout->unused) unused_paths.push_back(leaves[i]);
    // The first record may lack these fields.
    for (std::size_t i = 0; i < cached_paths.size() && !layout->cached[i].empty(); ++i) {
        const std::string& key = paths[isl_column].back();
        if (!layout->columns[isl_column].name.ends_with(key)) break;
        cached_paths[i] = paths[isl_column];
        cached_paths[i].back() =
            layout->cached[i].substr(layout->columns[isl_column].name.size() - key.size());
    }
    if (fixed) layout->count_unknown = false;
    if (layout->format == RequestFormat::mooncake && time && time->is_string())
        layout->format =
            parse_cell_number(raw_cell(time).text, '.') ? RequestFormat::ragpulse : RequestFormat::json;
    format = layout->format = fixed.value_or(layout->format);
    return layout;
}

LayoutMatch RequestJson::State::match_array(const KeyPath& path, const RequestTraceOptions& options) {
    constexpr std::size_t records_tried = 100;
    const auto items = array_items(descendant_at(root, path));
    LayoutMatch layout = tl::unexpected{LayoutMismatch{
        1,
        "this JSON array has no objects; expected records such as {\"time\": 0, \"isl\": 900, \"osl\": 90}"}};
    for (std::size_t i = 0; i < std::min(items.size(), records_tried) && !layout; ++i) {
        if (items[i].is_object()) layout = match_record(items[i], options);
    }
    if (layout) array_path = path;
    return layout;
}

void RequestJson::State::emit_record(dom::element record, std::uint64_t line) {
    const MaybeElement fields = format == RequestFormat::dynamo ? dynamo_event(record) : record;
    RawRow row{.line = line, .lengths_optional = !paths[count_column].empty()};
    for (const TraceColumn c : trace_columns) {
        if (!paths[c].empty()) row.cells[c] = raw_cell(descendant_at(fields, paths[c]));
    }
    for (std::size_t i = 0; i < cached_paths.size(); ++i) {
        if (!cached_paths[i].empty()) row.cached[i] = raw_cell(descendant_at(fields, cached_paths[i]));
    }
    if (++emitted <= rows_with_unused_cells) {
        for (const KeyPath& path : unused_paths)
            row.unused.emplace_back(dotted_name(path), raw_cell(descendant_at(fields, path)));
    }
    RawCell& isl = row.cells[isl_column];
    if (format == RequestFormat::dynamo) {
        const std::string_view type = string_at(fields, "event_type");
        if (!type.empty() && type != "request_end") return;
        row.lengths_optional = true;  // a cancelled request has no output length
        if (type.empty()) row.error = "not a Dynamo request event";
        if (!isl.number) isl = raw_cell(child_at(child_at(fields, "request"), "input_tokens"));
    } else if (format == RequestFormat::aiperf) {
        const MaybeElement error = child_at(record, "error");
        row.lengths_optional = error && !error->is_null();
        if (!isl.number) isl = raw_cell(descendant_at(record, {"metrics", "error_isl", "value"}));
    }
    take(row);
}

void RequestJson::State::emit_parallel_arrays() {
    PerColumn<std::vector<dom::element>> columns;
    std::size_t size = 1;
    for (const TraceColumn c : trace_columns) {
        columns[c] = array_items(descendant_at(root, paths[c]));
        size = std::max(size, columns[c].size());
    }
    PerCachedColumn<std::vector<dom::element>> cached;
    std::ranges::transform(cached_paths, cached.begin(),
                           [this](const KeyPath& path) { return array_items(descendant_at(root, path)); });
    std::vector<std::pair<std::string, std::vector<dom::element>>> unused;
    for (const KeyPath& path : unused_paths) {
        auto items = array_items(descendant_at(root, path));
        if (items.size() == size) unused.emplace_back(dotted_name(path), std::move(items));
    }
    for (std::size_t i = 0; i < size; ++i) {
        RawRow row{.line = ++records, .lengths_optional = !paths[count_column].empty()};
        for (std::size_t c = 0; c < cached.size(); ++c) {
            if (cached[c].size() == size) row.cached[c] = raw_cell(cached[c][i]);
        }
        if (++emitted <= rows_with_unused_cells) {
            for (const auto& [name, items] : unused) row.unused.emplace_back(name, raw_cell(items[i]));
        }
        for (const TraceColumn c : trace_columns) {
            if (columns[c].size() == size) {
                row.cells[c] = raw_cell(columns[c][i]);
            } else if (!paths[c].empty()) {
                row.error =
                    quote_cell(dotted_name(paths[c])) + " is not an array of length " + std::to_string(size);
            }
        }
        take(row);
    }
}

RequestJson::RequestJson(TakeRawRow take) : state_{std::make_unique<State>()} {
    state_->take = std::move(take);
}
RequestJson::~RequestJson() = default;

bool RequestJson::parse(std::string_view text) {
    if (state_->parser.parse(text).get(state_->root) == simdjson::SUCCESS) return true;
    if (text.find("NaN") == std::string_view::npos && text.find("Infinity") == std::string_view::npos)
        return false;
    return state_->parser.parse(quote_non_finite(text)).get(state_->root) == simdjson::SUCCESS;
}

LayoutMatch RequestJson::open(const RequestTraceOptions& options) {
    State& s = *state_;
    if (s.root.is_array()) return s.match_array({}, options);
    LayoutMatch layout = s.match_record(s.root, options);
    // The date, rate and token totals of a whole benchmark look like one row.
    const bool summary = is_benchmark_result(s.root) && child_at(s.root, "num_prompts") &&
                         !s.parallel_arrays && !options.columns;
    if (layout && !summary) return layout;
    constexpr int certain = 100;
    if (const std::string_view other = explain_other_json(s.root); !other.empty())
        return tl::unexpected{LayoutMismatch{certain, std::string{other}}};
    for (const KeyPath& path : leaves_of(s.root)) {
        LayoutMatch inner = s.match_array(path, options);
        if (inner) return inner;
        if (inner.error().score > std::max(layout.error().score, 1)) layout = inner;
    }
    return layout;
}

void RequestJson::emit(std::uint64_t line) {
    State& s = *state_;
    if (!s.array_path) return s.parallel_arrays ? s.emit_parallel_arrays() : s.emit_record(s.root, line);
    const MaybeElement array = descendant_at(s.root, *s.array_path);
    if (!array || !array->is_array()) s.take({.line = ++s.records, .error = "expected an array of records"});
    for (const dom::element record : array_items(array)) s.emit_record(record, ++s.records);
}

bool RequestJson::has_arrays() const { return state_->array_path || state_->parallel_arrays; }

}  // namespace dynaplan::wire
