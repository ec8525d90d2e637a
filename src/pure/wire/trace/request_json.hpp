// Extracts rows from JSON: a record, an array of records, or an object of parallel arrays. Internal to
// RequestTraceReader.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "wire/trace/request_columns.hpp"

namespace dynaplan::wire {

inline constexpr std::string_view request_trace_schema = "dynamo.request.trace.v1";

class RequestJson {
public:
    explicit RequestJson(TakeRawRow take);
    ~RequestJson();
    RequestJson(const RequestJson&) = delete;
    RequestJson& operator=(const RequestJson&) = delete;

    // False for invalid JSON. The other functions work on the value that was parsed last.
    bool parse(std::string_view text);
    LayoutMatch open(const RequestTraceOptions& options);
    void emit(std::uint64_t line);
    // Rows are numbered by their position in an array, not by line.
    [[nodiscard]] bool has_arrays() const;

private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace dynaplan::wire
