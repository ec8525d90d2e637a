// Writes the lines of an FPM trace as Dynamo does (proto/fpm_trace.md).
#pragma once

#include <string>
#include <string_view>

#include "wire/base/json_writer.hpp"
#include "wire/fpm/fpm_json.hpp"
#include "wire/trace/fpm_trace.hpp"

namespace dynaplan::wire {

// Appends one line, with its line end and with the members in Dynamo's order.
inline void append_trace_line(std::string& out, const TraceRecord& record) {
    const auto append_text = [&out](std::string_view opening, std::string_view text) {
        out += opening;
        append_json_text(out, text);
    };
    out += R"({"timestamp":)";
    append_json_number(out, record.timestamp_ms);
    append_text(R"(,"event":{"schema":)", fpm_trace_schema);
    append_text(R"(,"source":{"namespace":)", record.name_space);
    append_text(R"(,"component":)", record.component);
    append_text(R"(,"producer_id":)", record.producer_id);
    append_text(R"(},"capture_mode":)", record.capture_mode);
    out += R"(,"observed_at_unix_ms":)";
    append_json_number(out, record.observed_at_unix_ms);
    out += R"(,"fpm":)";
    append_fpm_json(out, record.fpm);
    out += "}}\n";
}

}  // namespace dynaplan::wire
