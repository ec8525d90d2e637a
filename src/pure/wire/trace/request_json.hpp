// Extracts rows from JSON. Internal to RequestTraceReader.
//
// A record is the document itself, or each item of an array at any depth. Its nested fields are columns named
// "outer.inner". If the fields are parallel arrays, a record has many rows.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "wire/trace/known_files.hpp"
#include "wire/trace/request_columns.hpp"

namespace dynaplan::wire {

class RequestJson {
public:
    explicit RequestJson(TakeRawRow take);
    ~RequestJson();
    RequestJson(const RequestJson&) = delete;
    RequestJson& operator=(const RequestJson&) = delete;

    // Rows get the cells of their block hashes.
    void read_hashes();
    // False for invalid JSON. `open` and `emit` work on the document that was parsed last.
    bool parse(std::string_view text);
    LayoutMatch open(const RequestTraceOptions& options);
    void emit(std::uint64_t line);
    // Whether the document reports a failure or has a field of null, as a request without lengths does.
    [[nodiscard]] bool may_be_failed_request() const;
    // The records are items of a list, so a document without that list has no rows.
    [[nodiscard]] bool has_list() const;
    // Rows are numbered by their position in an array, not by line.
    [[nodiscard]] bool has_arrays() const;
    // The first few nested arrays that had records.
    [[nodiscard]] const std::vector<std::string>& arrays_read() const;
    // Both counts are 0 unless the format states how many requests there were.
    [[nodiscard]] const ReportedRequests& reported() const;

private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace dynaplan::wire
