#include "wire/trace/request_json.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "wire/base/cell_text.hpp"
#include "wire/base/dom_fields.hpp"
#include "wire/base/dom_parser.hpp"
#include "wire/trace/known_files.hpp"

namespace dynaplan::wire {

namespace {

namespace dom = simdjson::dom;
using KeyPath = std::vector<std::string>;

// A field of null is null.
MaybeElement descendant_at(MaybeElement element, const KeyPath& path) {
    for (const std::string& key : path) {
        if (!element || element->is_null()) break;
        if (element->is_array()) {
            const auto members = members_of(*element);
            const auto found =
                std::ranges::find_if(members, [&key](const auto& m) { return m.first == key; });
            element = found == members.end() ? MaybeElement{} : found->second;
        } else {
            element = member_at(element, key);
        }
    }
    return path.empty() ? std::nullopt : element;
}

// Dynamo writes events bare or inside an envelope.
MaybeElement dynamo_event(dom::element root) {
    for (const MaybeElement& event : {MaybeElement{root}, member_at(root, "event")}) {
        if (string_at(event, "schema") == "dynamo.request.trace.v1") return event;
    }
    return std::nullopt;
}

constexpr std::size_t json_key_bytes_max = 256;

void collect_leaves(dom::element element, KeyPath& path, std::vector<KeyPath>& leaves) {
    constexpr std::size_t depth_max = 5;
    constexpr std::size_t leaves_max = 4096;
    const auto members = members_of(element);
    if (members.empty() && !path.empty()) leaves.push_back(path);
    for (const auto& [key, value] : members) {
        if (path.size() == depth_max || (leaves.size() >= leaves_max && !path.empty())) return;
        if (key.size() > json_key_bytes_max || leaves.size() >= 2 * leaves_max) continue;
        path.emplace_back(key);
        collect_leaves(value, path, leaves);
        path.pop_back();
    }
}

std::vector<KeyPath> leaves_of(dom::element element) {
    KeyPath path;
    std::vector<KeyPath> leaves;
    collect_leaves(element, path, leaves);
    return leaves;
}

// The number of keys, without a last one that only wraps the value, such as "value" or "intValue".
std::size_t naming_keys(const KeyPath& path) {
    const bool wrapped = path.size() > 1 && (path.back() == "value" || path.back().ends_with("Value"));
    return path.size() - (wrapped ? 1 : 0);
}

std::string dotted_name(const KeyPath& path) {
    std::string name;
    for (std::size_t i = 0; i < naming_keys(path); ++i) name.append(i > 0 ? "." : "").append(path[i]);
    return name;
}

// The path of the field with this dotted name, which is in the same object as `neighbor`, or one level below.
KeyPath path_beside(KeyPath neighbor, std::string_view name) {
    const auto key = neighbor.begin() + static_cast<std::ptrdiff_t>(naming_keys(neighbor) - 1);
    name.remove_prefix(std::min(dotted_name(neighbor).size() - key->size(), name.size()));
    const std::size_t dot = key->find('.') == std::string::npos ? name.find('.') : std::string::npos;
    *key = name.substr(0, dot);
    if (dot != std::string::npos) neighbor.emplace(key + 1, name.substr(dot + 1));
    return neighbor;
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

bool may_be_count(MaybeElement element) {
    if (!element || element->is_array()) return false;
    const RawCell cell = raw_cell(element);
    return is_missing_value(cell.text) || (cell.text.front() >= '0' && cell.text.front() <= '9');
}

bool reports_failure(dom::element record) {
    return std::ranges::any_of(leaves_of(record), [record](const KeyPath& path) {
        return is_failure_field(dotted_name(path), raw_cell(descendant_at(record, path)));
    });
}

// Whether an object lists records by their id or index, as {"a1": {...}, "a2": {...}} does.
bool is_record_map(dom::element element) {
    dom::object object;
    if (element.get(object) != simdjson::SUCCESS || object.size() < 2) return false;
    auto second = object.begin();
    const auto a = members_of(object.begin().value());
    const auto b = members_of((++second).value());
    const auto same_key = [](const auto& x, const auto& y) { return x.first == y.first; };
    return a.size() >= 3 && std::ranges::equal(a, b, same_key) &&
           std::ranges::all_of(members_of(element),
                               [](const auto& member) { return member.second.is_object(); });
}

// Where a value is in its document.
struct JsonPlace {
    std::string name{};     // the keys that lead to it, joined by dots
    MaybeElement holder{};  // the object that has the last of these keys
    bool listed = false;    // it is an item of a list
    int depth = 0;
};

// Offers the items of all lists within `element` to `take`, outer ones first. `take` returns true for an item
// that it has dealt with, which is then not searched. An empty array is offered as no item.
template <class Take>
void for_each_listed(dom::element element, const JsonPlace& place, const Take& take) {
    constexpr int depth_max = 16;
    if (place.depth > depth_max) return;
    const auto offer = [&](dom::element item) {
        const JsonPlace inner{place.name, place.holder, true, place.depth + 1};
        if (item.is_array() || !take(item, inner)) for_each_listed(item, inner, take);
    };
    if (dom::array array; element.get(array) == simdjson::SUCCESS) {
        if (array.size() == 0) take(std::nullopt, place);
        for (const dom::element item : array) offer(item);
        return;
    }
    const bool by_id = is_record_map(element);
    for (const auto& [key, value] : members_of(element)) {
        if (by_id) {
            offer(value);
        } else if ((value.is_array() || value.is_object()) && key.size() <= json_key_bytes_max) {
            const std::string name = place.name + (place.name.empty() ? "" : ".") + std::string{key};
            for_each_listed(value, {name, element, false, place.depth + 1}, take);
        }
    }
}

}  // namespace

// Where the records of a file are, and where their columns are.
struct RecordShape {
    RequestLayout layout{};
    std::optional<std::string> list{};  // the name of the list; none if the document is the record
    std::vector<KeyPath> paths{};       // one for each of layout.names
    std::size_t inherited = 0;          // this many of the first paths start at the holder of the list
    bool parallel_arrays = false;
    bool may_be_summary = false;  // of records that it contains
    bool lacks_lengths = false;   // as a failed request does, or a summary of unused kinds of tokens
    std::string span_name{};      // of the first record, if it is an OpenTelemetry span

    [[nodiscard]] MaybeElement field(std::optional<std::size_t> index, MaybeElement record,
                                     MaybeElement holder) const {
        return index ? descendant_at(*index < inherited ? holder : record, paths[*index]) : std::nullopt;
    }
};

namespace {

using ShapeMatch = tl::expected<RecordShape, LayoutMismatch>;

// The first record of these formats may lack the fields: a tool event, or a failed request.
std::optional<RequestFormat> fixed_format(dom::element record, std::vector<KeyPath>& paths) {
    if (dynamo_event(record)) {
        paths = {{"request", "request_received_ms"},
                 {"request", "replay", "input_length"},
                 {"request", "output_tokens"}};
        return RequestFormat::dynamo;
    }
    if (!member_at(member_at(record, "metadata"), "request_start_ns") || !member_at(record, "metrics"))
        return std::nullopt;
    paths = {{"metadata", "request_start_ns"},
             {"metrics", "input_sequence_length", "value"},
             {"metrics", "output_sequence_length", "value"}};
    return RequestFormat::aiperf;
}

// AIBrix's client sends the `requests` of a line `timestamp` milliseconds after its start.
bool is_aibrix_request(dom::element record, MaybeElement holder) {
    const auto is_prompt = [](const auto& member) {
        return member.first == "prompt" || fold_name(member.first) == "promptlength";
    };
    const MaybeElement requests = member_at(holder, "requests");
    return requests && requests->is_array() && std::ranges::any_of(members_of(record), is_prompt);
}

// With `holder`, its times count as fields of the record. Usage APIs list results inside a period.
ShapeMatch match_record(dom::element record, MaybeElement holder, const RequestTraceOptions& options) {
    RecordShape shape;
    std::vector<KeyPath>& paths = shape.paths;
    const auto fixed = fixed_format(record, paths);
    record = dynamo_event(record).value_or(record);
    if (holder && !fixed) {
        for (const auto& [key, value] : members_of(*holder)) {
            if (is_time_name(key) && !member_at(record, key)) paths.push_back({std::string{key}});
        }
        shape.inherited = paths.size();
    }
    if (!fixed || options.columns) {
        for (KeyPath& leaf : leaves_of(record)) {
            if (!fixed || std::ranges::count(paths, leaf) == 0) paths.push_back(std::move(leaf));
        }
    }
    std::vector<std::string> names(paths.size());
    std::ranges::transform(paths, names.begin(), dotted_name);
    LayoutMatch match = match_columns(names, true, options);
    if (!match) return tl::unexpected{match.error()};
    RequestLayout& layout = shape.layout = std::move(*match);
    // An object that lists requests is not one itself.
    if (const MaybeElement listed = member_at(record, "requests");
        !layout.has_lengths() && listed && listed->is_array() &&
        std::ranges::all_of(array_items(listed), [](dom::element item) { return item.is_object(); }))
        return tl::unexpected{LayoutMismatch{}};
    const MaybeElement time = shape.field(layout.index[time_column], record, holder);
    shape.parallel_arrays = time && time->is_array();
    shape.may_be_summary =
        !shape.parallel_arrays &&
        (layout.has_count() || layout.columns[isl_column].derived || !layout.has_lengths());
    shape.lacks_lengths = std::ranges::all_of(std::array{isl_column, osl_column}, [&](TraceColumn c) {
        const MaybeElement tokens = shape.field(layout.index[c], record, holder);
        return !tokens || tokens->is_null();
    });
    // An optional field of the wrong shape is unrelated.
    for (const TraceColumn c : {count_column, date_column}) {
        if (!layout.index[c] || layout.columns[c].chosen) continue;
        const MaybeElement field = shape.field(layout.index[c], record, holder);
        if (shape.parallel_arrays ? array_items(field).size() == array_items(time).size()
                                  : c == date_column || may_be_count(field))
            continue;
        layout.index[c].reset();
        layout.columns[c] = {};
    }
    // The layout adds the names of extra tokens that this record lacks. They would be beside their length.
    for (std::size_t i = paths.size(); i < layout.names.size(); ++i) {
        const auto length = layout.index[i == layout.reasoning ? osl_column : isl_column];
        paths.push_back(path_beside(paths[length.value_or(0)], layout.names[i]));
    }
    if (fixed) layout.count_unknown = false;
    if (layout.format == RequestFormat::mooncake && time && time->is_string())
        layout.format =
            parse_cell_number(raw_cell(time).text, '.') ? RequestFormat::ragpulse : RequestFormat::json;
    layout.format = fixed.value_or(layout.format);
    if (shape.inherited > 0 && layout.columns[time_column].name == "timestamp" && !layout.has_count() &&
        is_aibrix_request(record, holder)) {
        layout.format = RequestFormat::aibrix;
        layout.count_unknown = false;
    }
    if (is_inference_perf_record(record)) {
        layout.format = RequestFormat::inference_perf;
        layout.count_unknown = false;
    }
    if (member_at(record, "startTimeUnixNano")) {
        layout.format = RequestFormat::otlp;
        shape.span_name = string_at(record, "name");
    }
    return shape;
}

// Unless `best` is a record already, replaces it by the first listed one, or by a closer miss. A summary
// gives way to the rows inside it, and to single requests anywhere. A record without lengths gives way to
// rows inside it that have some.
void search_lists(dom::element root, bool inherit, const RequestTraceOptions& options, ShapeMatch& best) {
    constexpr std::size_t shapes_max = 1000;
    std::set<std::size_t> tried;  // hashes of places and field names
    for_each_listed(root, {}, [&](MaybeElement item, const JsonPlace& place) {
        if ((best && !best->may_be_summary && !best->lacks_lengths) || tried.size() == shapes_max)
            return true;
        if (!item || !item->is_object()) return true;
        std::string fields = place.name;
        for (const KeyPath& path : leaves_of(*item)) fields.append(",").append(dotted_name(path));
        if (!tried.insert(std::hash<std::string>{}(fields)).second) return false;
        ShapeMatch match = match_record(*item, inherit ? place.holder : std::nullopt, options);
        const auto improves = [&] {
            const bool inside = place.name.starts_with(best->list.value_or(""));
            if (place.name == best->list) return false;
            return best->may_be_summary ? inside || !match->may_be_summary : inside && !match->lacks_lengths;
        };
        if (match && (!best || improves())) {
            match->list = place.name;
            best = std::move(match);
        } else if (!match && !best && match.error().score > best.error().score) {
            if (!place.name.empty())
                match.error().message.insert(0, "in the array " + quote_cell(place.name) + ", ");
            best = std::move(match);
        }
        return false;
    });
}

// The closest miss may be the object around the records, so its message also gives their fields.
void name_longest_list(dom::element root, std::string& message) {
    constexpr std::size_t fields_min = 3;                               // a time and two lengths
    std::map<std::string, std::pair<std::size_t, dom::element>> lists;  // the length and the first item
    for_each_listed(root, {}, [&lists](MaybeElement item, const JsonPlace& place) {
        if (item && item->is_object() && !place.name.empty())
            ++lists.try_emplace(place.name, 0, *item).first->second.first;
        return false;
    });
    std::size_t longest = 1;
    std::string addition;
    for (const auto& [name, list] : lists) {
        if (list.first <= longest) continue;
        std::vector<std::string> fields;
        for (const KeyPath& path : leaves_of(list.second)) fields.push_back(dotted_name(path));
        if (fields.size() < fields_min) continue;
        longest = list.first;
        const std::string array = "the array " + quote_cell(name);
        addition = message.starts_with("in " + array)
                       ? ""
                       : "; the records in " + array + " have " + list_names(fields);
    }
    message += addition;
}

}  // namespace

struct RequestJson::State {
    bool emit_if_record(MaybeElement item, const JsonPlace& place);
    void emit_record(MaybeElement record, MaybeElement holder, std::uint64_t line);
    void emit_parallel_arrays(MaybeElement record);

    TakeRawRow take;
    DomParser parser;
    dom::element root;
    RecordShape shape;
    bool reads_hashes = false;
    std::uint64_t records = 0;
    ReportedRequests reported;
    std::vector<std::string> arrays_read;
};

// Besides the list that was found, others may have records with the same fields, such as failed requests.
bool RequestJson::State::emit_if_record(MaybeElement item, const JsonPlace& place) {
    const auto field = [&](TraceColumn c) { return shape.field(shape.layout.index[c], item, place.holder); };
    if (place.name != shape.list) {
        const bool encloses = place.name.empty() || shape.list.value_or("").starts_with(place.name + '.');
        const MaybeElement time = field(time_column);
        if (encloses || !field(isl_column) || !time || time->is_null()) return false;
    } else if (!item) {
        if (shape.inherited == 0 || !shape.layout.has_count()) return false;  // else a period without traffic
    } else if (shape.layout.format == RequestFormat::otlp && !field(isl_column)) {
        // Most spans are not requests.
        if (shape.span_name.empty() || string_at(item, "name") != shape.span_name) return true;
    }
    constexpr std::size_t named_max = 8;
    if (!place.name.empty() && arrays_read.size() < named_max &&
        std::ranges::count(arrays_read, place.name) == 0)
        arrays_read.push_back(place.name);
    emit_record(item, place.holder, shape.parallel_arrays ? 0 : ++records);
    return true;
}

void RequestJson::State::emit_record(MaybeElement record, MaybeElement holder, std::uint64_t line) {
    if (shape.parallel_arrays) return emit_parallel_arrays(record);
    const RequestLayout& layout = shape.layout;
    RawRow row{.line = line};
    MaybeElement other_isl;
    if (layout.format == RequestFormat::dynamo) {
        record = record ? dynamo_event(*record) : record;
        const std::string_view type = string_at(record, "event_type");
        if (!type.empty() && type != "request_end") return;
        if (type.empty()) row.error = "not a Dynamo request event";
        other_isl = member_at(member_at(record, "request"), "input_tokens");
    } else if (layout.format == RequestFormat::aiperf) {
        other_isl = descendant_at(record, {"metrics", "error_isl", "value"});
    }
    if (reads_hashes) {
        const MaybeElement replay = member_at(member_at(record, "request"), "replay");
        row.hashes =
            raw_cell(replay ? member_at(replay, "input_sequence_hashes") : member_at(record, "hash_ids"));
        row.block_size = raw_cell(member_at(replay, "trace_block_size"));
    }
    // Logs also have lines that are not requests. These have neither length, and no sign of a failure.
    row.lengths_optional =
        layout.has_count() || layout.format == RequestFormat::dynamo ||
        layout.format == RequestFormat::otlp || shape.field(layout.index[isl_column], record, holder) ||
        shape.field(layout.index[osl_column], record, holder) || (record && reports_failure(*record));
    const auto cell_at = [&](std::size_t i) {
        RawCell cell = raw_cell(shape.field(i, record, holder));
        return other_isl && !cell.number && i == layout.index[isl_column] ? raw_cell(other_isl) : cell;
    };
    take(std::move(row), cell_at, [&] { return record && reports_failure(*record); });
}

void RequestJson::State::emit_parallel_arrays(MaybeElement record) {
    std::vector<std::vector<dom::element>> columns(shape.paths.size());
    for (std::size_t i = 0; i < columns.size(); ++i) columns[i] = array_items(shape.field(i, record, {}));
    std::size_t size = 1;
    for (const auto& i : shape.layout.index) size = std::max(size, i ? columns[*i].size() : 0);
    std::string error;
    for (const auto& i : shape.layout.index) {
        if (i && columns[*i].size() != size)
            error = quote_cell(shape.layout.names[*i]) + " is not an array of length " + std::to_string(size);
    }
    for (std::size_t row = 0; row < size; ++row) {
        const auto cell_at = [&](std::size_t i) {
            return columns[i].size() == size ? raw_cell(columns[i][row]) : RawCell{};
        };
        take({.line = ++records, .error = error, .lengths_optional = true}, cell_at,
             [&] { return has_failure_column(shape.layout.names, cell_at); });
    }
}

RequestJson::RequestJson(TakeRawRow take) : state_{std::make_unique<State>()} {
    state_->take = std::move(take);
}
RequestJson::~RequestJson() = default;

void RequestJson::read_hashes() { state_->reads_hashes = true; }

bool RequestJson::parse(std::string_view text) {
    if (state_->parser.parse(text).get(state_->root) == simdjson::SUCCESS) return true;
    if (text.find("NaN") == std::string_view::npos && text.find("Infinity") == std::string_view::npos)
        return false;
    return state_->parser.parse(quote_non_finite(text)).get(state_->root) == simdjson::SUCCESS;
}

LayoutMatch RequestJson::open(const RequestTraceOptions& options) {
    const dom::element root = state_->root;
    ShapeMatch best = tl::unexpected{LayoutMismatch{
        0, R"(this JSON array has no objects; expected records such as {"time": 0, "isl": 900, "osl": 90})"}};
    if (root.is_object() && !is_record_map(root)) best = match_record(root, {}, options);
    // The date, rate and token totals of a whole benchmark look like one row.
    const bool totals = has_run_totals(root) && !options.columns;
    if (best && !best->parallel_arrays && totals) best = tl::unexpected{LayoutMismatch{}};
    search_lists(root, false, options, best);
    if (!best) search_lists(root, true, options, best);
    if (best && totals && best->list == "") best = tl::unexpected{LayoutMismatch{}};
    if (best && is_guidellm_report(root)) {
        best->layout.format = RequestFormat::guidellm;
        best->layout.count_unknown = false;
        if (!best->list.value_or("").starts_with(guidellm_lists)) best = tl::unexpected{LayoutMismatch{}};
    }
    if (best) return (state_->shape = std::move(*best)).layout;
    const std::string_view other = explain_other_json(root);
    // A mistake in the option is no fault of the report.
    if (!other.empty() && !(options.columns && is_guidellm_report(root) && best.error().score > 0))
        return tl::unexpected{LayoutMismatch{LayoutMismatch::certain, std::string{other}}};
    name_longest_list(root, best.error().message);
    return tl::unexpected{best.error()};
}

void RequestJson::emit(std::uint64_t line) {
    State& s = *state_;
    if (s.shape.layout.format == RequestFormat::guidellm) s.reported.add_guidellm(s.root);
    if (!s.shape.list) return s.emit_record(s.root, {}, line);
    for_each_listed(s.root, {}, [&s](MaybeElement item, const JsonPlace& place) {
        return s.emit_if_record(item, place);
    });
}

bool RequestJson::may_be_failed_request() const {
    const auto is_null = [](const auto& member) { return member.second.is_null(); };
    return std::ranges::any_of(members_of(state_->root), is_null) || reports_failure(state_->root);
}

const ReportedRequests& RequestJson::reported() const { return state_->reported; }
bool RequestJson::has_list() const { return state_->shape.list.has_value(); }
bool RequestJson::has_arrays() const { return state_->shape.list || state_->shape.parallel_arrays; }
const std::vector<std::string>& RequestJson::arrays_read() const { return state_->arrays_read; }

}  // namespace dynaplan::wire
