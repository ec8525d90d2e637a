// A request trace in one or more files (docs/reference/traces.md). Every command reads traces through this.
//
// A scan validates the files and finds their period and outliers. A second pass then delivers the rows, so
// memory does not grow with the files. Only rows from a pipe or a string are kept between the passes. The
// scan reads a file again if its first rows gave the wrong row duration.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "engines/prefix_reuse.hpp"
#include "traffic/history_fleet.hpp"
#include "wire/trace/request_options.hpp"
#include "wire/trace/request_trace.hpp"
#include "wire/trace/time_extent.hpp"

namespace dynaplan::app {

struct TraceError : Error {
    bool recognized = false;  // the files are request traces, but their rows are unusable
};
template <class T>
using TraceResult = tl::expected<T, TraceError>;

struct RequestFiles {
    struct File {
        std::string path{};
        wire::RequestTraceOptions options{};
        std::optional<std::vector<wire::Arrivals>> rows{};  // if the file cannot be read again
    };

    std::vector<File> files;
    wire::RequestFormat format{};
    std::string origin;  // for messages: the format, or the metrics and their period
    wire::TraceClock clock{};
    Seconds unknown{0.0};                  // gaps that were cut out of the period
    wire::TimeExtent::Group period;        // without outliers
    Seconds spread{0.0};                   // single requests are moved up to this far after their time
    std::vector<std::string> assumptions;  // one line for each way in which files were read
    std::vector<std::string> warnings;
    std::string first_defect;       // an invalid row or a damaged file, if there is any
    traffic::HistoryFleet fleet{};  // only a Prometheus history has it
    bool reads_hashes = false;
    std::optional<engines::ReuseRates> reuse{};  // if block hashes were read and found

    // Delivers the valid rows in file order, without outliers.
    Result<void> for_each(const std::function<void(const wire::Arrivals&)>& take) const;
};

// Fails for unreadable, unrecognized, ambiguous or mixed files, for a trace without requests, and for more
// than 1 % of invalid rows unless the options allow them. Shows progress on a terminal. With
// `read_hashes`, it also finds the reuse of prefixes, and a row with malformed block hashes is invalid.
TraceResult<RequestFiles> scan_request_files(const std::vector<std::string>& paths,
                                             const wire::RequestTraceOptions& options = {},
                                             bool read_hashes = false);
TraceResult<RequestFiles> scan_request_text(std::string_view text, const wire::RequestTraceOptions& options);

}  // namespace dynaplan::app
