#include "wire/trace/request_json.hpp"

#include <array>
#include <charconv>
#include <cmath>

#include "wire/base/dom_parser.hpp"

namespace dynaplan::wire {

namespace {

namespace dom = simdjson::dom;
using Cause = RequestLineCause;

tl::unexpected<RequestLineError> refused(Cause cause, std::string_view field = {}) {
    return tl::unexpected{RequestLineError{cause, field}};
}

// Formats whose lines are one flat object.
struct FlatFormat {
    RequestFormat format;
    std::string_view time;
    std::string_view isl;
    std::string_view osl;
    double ticks_per_second;
    bool time_is_text;
};
constexpr std::array<FlatFormat, 3> flat_formats{{
    {RequestFormat::mooncake, "timestamp", "input_length", "output_length", 1e3, false},
    {RequestFormat::ragpulse, "timestamp", "input_length", "output_length", 1.0, true},
    {RequestFormat::llmservingsim, "arrival_time_ns", "input_toks", "output_toks", 1e9, false},
}};

std::optional<dom::element> member_of(dom::element parent, std::string_view name) {
    dom::object object;
    dom::element found;
    if (parent.get(object) != simdjson::SUCCESS || object.at_key(name).get(found) != simdjson::SUCCESS)
        return std::nullopt;
    return found;
}

bool has_schema(dom::element object) {
    const auto schema = member_of(object, "schema");
    std::string_view text;
    return schema && schema->get(text) == simdjson::SUCCESS && text == request_trace_schema;
}

// Dynamo's record: the line itself or its member `event`.
std::optional<dom::element> dynamo_event(dom::element root) {
    if (has_schema(root)) return root;
    const auto event = member_of(root, "event");
    return event && has_schema(*event) ? event : std::nullopt;
}

tl::expected<double, RequestLineError> read_number(const std::optional<dom::element>& element,
                                                   std::string_view name, bool as_text) {
    if (!element) return refused(Cause::missing_field, name);
    double value = 0.0;
    std::string_view text;
    if (as_text) {
        if (element->get(text) != simdjson::SUCCESS) return refused(Cause::wrong_type, name);
        const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
        if (error != std::errc{} || end != text.data() + text.size()) return refused(Cause::wrong_type, name);
    } else if (element->get(value) != simdjson::SUCCESS) {  // takes any number, and no bool
        return refused(Cause::wrong_type, name);
    }
    return value;
}

// Nothing but whole numbers are lengths, as Dynamo's planner has it.
tl::expected<double, RequestLineError> read_length(const std::optional<dom::element>& element,
                                                   std::string_view name) {
    if (!element) return refused(Cause::missing_field, name);
    if (element->type() == dom::element_type::UINT64) return refused(Cause::out_of_range, name);
    std::int64_t length = 0;
    if (element->type() != dom::element_type::INT64 || element->get(length) != simdjson::SUCCESS)
        return refused(Cause::wrong_type, name);
    if (length < 0) return refused(Cause::negative, name);
    if (static_cast<double>(length) > request_length_max) return refused(Cause::out_of_range, name);
    return static_cast<double>(length);
}

struct Fields {
    std::optional<dom::element> time;
    std::optional<dom::element> isl;
    std::optional<dom::element> osl;
};

RequestLineResult read_fields(const Fields& fields, const FlatFormat& names, Arrivals& out) {
    const auto time = read_number(fields.time, names.time, names.time_is_text);
    if (!time) return tl::unexpected{time.error()};
    const double seconds = *time / names.ticks_per_second;
    if (!(std::abs(seconds) <= request_time_max_s)) return refused(Cause::out_of_range, names.time);
    const auto isl = read_length(fields.isl, names.isl);
    if (!isl) return tl::unexpected{isl.error()};
    const auto osl = read_length(fields.osl, names.osl);
    if (!osl) return tl::unexpected{osl.error()};
    out = Arrivals{at_seconds(seconds), Seconds{0.0}, 1.0, *isl, *osl};
    return true;
}

RequestLineResult read_flat(dom::element root, const FlatFormat& names, Arrivals& out) {
    if (!root.is_object()) return refused(Cause::other_line);
    const Fields fields{member_of(root, names.time), member_of(root, names.isl), member_of(root, names.osl)};
    if (!fields.time && !fields.isl && !fields.osl) return refused(Cause::other_line);
    return read_fields(fields, names, out);
}

// The prompt's length stands beside the hashes that serve to replay the request; where those are not written,
// input_tokens is the same number.
RequestLineResult read_dynamo(dom::element root, Arrivals& out) {
    const auto event = dynamo_event(root);
    if (!event) return refused(Cause::other_line);
    const auto type = member_of(*event, "event_type");
    std::string_view type_text;
    if (!type) return refused(Cause::missing_field, "event_type");
    if (type->get(type_text) != simdjson::SUCCESS) return refused(Cause::wrong_type, "event_type");
    if (type_text != "request_end") return false;

    const auto request = member_of(*event, "request");
    if (!request) return refused(Cause::missing_field, "request");
    if (!request->is_object()) return refused(Cause::wrong_type, "request");
    const auto replay = member_of(*request, "replay");
    const auto replayed = replay ? member_of(*replay, "input_length") : std::nullopt;
    const Fields fields{member_of(*request, "request_received_ms"),
                        replayed ? replayed : member_of(*request, "input_tokens"),
                        member_of(*request, "output_tokens")};
    constexpr FlatFormat names{
        RequestFormat::dynamo, "request_received_ms", "input_length", "output_tokens", 1e3, false};
    return read_fields(fields, names, out);
}

}  // namespace

struct RequestJsonParser::Parser {
    DomParser dom;
};

RequestJsonParser::RequestJsonParser() : parser_{std::make_unique<Parser>()} {}
RequestJsonParser::~RequestJsonParser() = default;
RequestJsonParser::RequestJsonParser(RequestJsonParser&&) noexcept = default;
RequestJsonParser& RequestJsonParser::operator=(RequestJsonParser&&) noexcept = default;

std::optional<RequestFormat> RequestJsonParser::format_of(std::string_view line) {
    dom::element root;
    if (parser_->dom.parse(line).get(root) != simdjson::SUCCESS) return std::nullopt;
    if (dynamo_event(root)) return RequestFormat::dynamo;
    for (const FlatFormat& f : flat_formats) {
        const auto time = member_of(root, f.time);
        if (time && member_of(root, f.isl) && member_of(root, f.osl) && time->is_string() == f.time_is_text)
            return f.format;
    }
    return std::nullopt;
}

RequestLineResult RequestJsonParser::parse(std::string_view line, RequestFormat format, Arrivals& out) {
    dom::element root;
    if (parser_->dom.parse(line).get(root) != simdjson::SUCCESS) return refused(Cause::other_line);
    for (const FlatFormat& f : flat_formats) {
        if (f.format == format) return read_flat(root, f, out);
    }
    return read_dynamo(root, out);
}

}  // namespace dynaplan::wire
