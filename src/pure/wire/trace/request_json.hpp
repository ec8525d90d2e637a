// Lines of the request traces that are JSON. Internal to RequestTraceReader.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "wire/trace/request_trace.hpp"

namespace dynaplan::wire {

inline constexpr std::string_view request_trace_schema = "dynamo.request.trace.v1";

// Keeps its buffers. Not shared between threads.
class RequestJsonParser {
public:
    RequestJsonParser();
    ~RequestJsonParser();
    RequestJsonParser(RequestJsonParser&&) noexcept;
    RequestJsonParser& operator=(RequestJsonParser&&) noexcept;

    // By the names that the line has, whatever their values are. Empty: another line, or no JSON.
    std::optional<RequestFormat> format_of(std::string_view line);

    // After an error or `false`, `out` must not be used.
    RequestLineResult parse(std::string_view line, RequestFormat format, Arrivals& out);

private:
    struct Parser;
    std::unique_ptr<Parser> parser_;
};

}  // namespace dynaplan::wire
