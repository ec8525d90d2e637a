#include "wire/trace/fpm_trace.hpp"

#include <optional>

#include "wire/base/dom_parser.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/base/text_normalizer.hpp"
#include "wire/fpm/fpm_json.hpp"
#include "wire/fpm/fpm_json_dom.hpp"

namespace dynaplan::wire {

namespace {

namespace dom = simdjson::dom;
using Cause = TraceLineCause;

tl::unexpected<TraceLineError> refused(Cause cause, std::string_view detail = {}) {
    return tl::unexpected{TraceLineError{cause, {}, detail}};
}

// What a line's members are, before anything is said about their types: of a repeated one the last.
struct Line {
    std::optional<dom::element> timestamp;
    std::optional<dom::element> event;
    std::optional<dom::element> schema;
    std::optional<dom::element> source;
    std::optional<dom::element> capture_mode;
    std::optional<dom::element> observed_at;
    std::optional<dom::element> fpm;
};

void collect_line(dom::object object, Line& line) {
    for (const dom::key_value_pair member : object) {
        if (member.key == "timestamp") line.timestamp = member.value;
        if (member.key == "event") line.event = member.value;
    }
}

void collect_event(dom::object object, Line& line) {
    for (const dom::key_value_pair member : object) {
        if (member.key == "schema") line.schema = member.value;
        if (member.key == "source") line.source = member.value;
        if (member.key == "capture_mode") line.capture_mode = member.value;
        if (member.key == "observed_at_unix_ms") line.observed_at = member.value;
        if (member.key == "fpm") line.fpm = member.value;
    }
}

TraceLineResult read_time(const std::optional<dom::element>& element, std::int64_t& out,
                          std::string_view rule) {
    out = 0;
    if (!element) return {};
    if (element->type() == dom::element_type::UINT64) return refused(Cause::out_of_range, rule);
    if (element->type() != dom::element_type::INT64) return refused(Cause::wrong_type, rule);
    if (element->get(out) != simdjson::SUCCESS) return refused(Cause::wrong_type, rule);
    return {};
}

bool read_text(dom::element element, std::string& out) {
    std::string_view text;
    if (element.get(text) != simdjson::SUCCESS) return false;
    out.assign(text);
    return true;
}

TraceLineResult read_source(dom::element element, TraceRecord& out) {
    dom::object source;
    if (element.get(source) != simdjson::SUCCESS)
        return refused(Cause::wrong_type, "source must be an object");
    for (const dom::key_value_pair member : source) {
        if (member.key == "namespace" && !read_text(member.value, out.name_space))
            return refused(Cause::wrong_type, "source.namespace must be a string");
        if (member.key == "component" && !read_text(member.value, out.component))
            return refused(Cause::wrong_type, "source.component must be a string");
        if (member.key == "producer_id" && !read_text(member.value, out.producer_id))
            return refused(Cause::wrong_type, "source.producer_id must be a string");
    }
    return {};
}

TraceLineResult read_line(dom::element root, TraceRecord& out) {
    Line line;
    dom::object object;
    if (root.get(object) != simdjson::SUCCESS) return refused(Cause::other_line);
    collect_line(object, line);
    dom::object event;
    if (!line.event || line.event->get(event) != simdjson::SUCCESS) return refused(Cause::other_line);
    collect_event(event, line);
    std::string_view schema;
    if (!line.schema || line.schema->get(schema) != simdjson::SUCCESS || schema != fpm_trace_schema) {
        return refused(Cause::other_line);
    }

    if (const auto read = read_time(line.timestamp, out.timestamp_ms, "timestamp must be a 64-bit integer");
        !read)
        return read;
    out.name_space.clear();
    out.component.clear();
    out.producer_id.clear();
    out.capture_mode.clear();
    if (line.source) {
        if (const auto read = read_source(*line.source, out); !read) return read;
    }
    if (line.capture_mode && !read_text(*line.capture_mode, out.capture_mode)) {
        return refused(Cause::wrong_type, "capture_mode must be a string");
    }
    if (!line.observed_at || !line.fpm)
        return refused(Cause::missing_field,
                       line.fpm ? "observed_at_unix_ms is required" : "fpm is required");
    if (const auto read = read_time(line.observed_at, out.observed_at_unix_ms,
                                    "observed_at_unix_ms must be a 64-bit integer");
        !read)
        return read;
    if (const auto read = read_fpm_json(*line.fpm, out.fpm); !read) {
        return tl::unexpected{TraceLineError{Cause::bad_fpm, read.error()}};
    }
    return {};
}

// Finds the member that causes `error` in an otherwise valid FPM. `opening` is that FPM up to the member.
std::string find_invalid_member(dom::object object, FpmError error, const std::string& opening, bool nested) {
    DomParser parser;
    Fpm ignored;
    for (const dom::key_value_pair member : object) {
        std::string key;
        append_json_text(key, member.key);
        const std::string start = opening + key + ':';
        const std::string value = simdjson::minify(member.value);
        dom::element probe;
        if (parser.parse(start + value + (nested ? "}}" : "}")).get(probe) != simdjson::SUCCESS) continue;
        if (const auto read = read_fpm_json(probe, ignored); read || read.error() != error) continue;
        dom::object block;
        std::string inner;
        if (!nested && member.value.get(block) == simdjson::SUCCESS)
            inner = find_invalid_member(block, error, start + '{', true);
        return std::string{"."}.append(member.key).append(inner.empty() ? ": invalid value " + value : inner);
    }
    return {};
}

}  // namespace

std::string_view to_string(TraceLineCause cause) {
    switch (cause) {
        case Cause::bad_json: return "bad_json";
        case Cause::other_line: return "other_line";
        case Cause::missing_field: return "missing_field";
        case Cause::wrong_type: return "wrong_type";
        case Cause::out_of_range: return "out_of_range";
        case Cause::bad_fpm: return "bad_fpm";
        case Cause::too_long: return "too_long";
    }
    return "unknown";
}

std::string describe(TraceLineError error) {
    std::string text{to_string(error.cause)};
    if (error.cause == Cause::bad_fpm) text.append(": ").append(to_string(error.fpm));
    return text;
}

std::string explain_trace_line(TraceLineError error, std::string_view line) {
    if (!error.detail.empty()) return std::string{error.detail};
    if (line.find('\0') != std::string_view::npos) return "damaged, " + std::string{text_with_zeros};
    DomParser parser;
    dom::object fpm;
    if (error.cause == Cause::bad_fpm &&
        parser.parse(line).at_pointer("/event/fpm").get(fpm) == simdjson::SUCCESS) {
        const std::string member = find_invalid_member(fpm, error.fpm, R"({"worker_id":"0",)", false);
        if (!member.empty()) return "fpm" + member;
    }
    return std::string{line};
}

TraceLineParser::TraceLineParser() : parser_{std::make_unique<DomParser>()} {}
TraceLineParser::~TraceLineParser() = default;
TraceLineParser::TraceLineParser(TraceLineParser&&) noexcept = default;
TraceLineParser& TraceLineParser::operator=(TraceLineParser&&) noexcept = default;

TraceLineResult TraceLineParser::parse(std::string_view line, TraceRecord& out) {
    dom::element root;
    if (parser_->parse(line).get(root) != simdjson::SUCCESS) return refused(Cause::bad_json);
    return read_line(root, out);
}

}  // namespace dynaplan::wire
