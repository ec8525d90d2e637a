// Reads traces of requests from files, whatever their format (docs/traces.md), and hands over line by line
// what they tell. What is done with it is for others: windows of traffic (app/input/traffic_history),
// requests for a simulated fleet (app/cli/simulate/simulated_workload).
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/result.hpp"
#include "wire/trace/request_trace.hpp"

namespace dynaplan::app {

// What the files are, and what of them was not used.
struct RequestFiles {
    // One that tells nothing of a request and should.
    struct UnusedLine {
        std::string file;
        std::uint64_t line = 0;
        std::string why;
    };
    static constexpr std::size_t unused_lines_kept = 5;

    std::vector<std::string> files;
    wire::RequestFormat format{};
    bool dated = false;  // times count from 1970
    std::uint64_t unused_lines = 0;
    std::vector<UnusedLine> first_unused_lines;
    std::vector<std::string> damage;  // of the files, and files that are empty

    // What is wrong with them, a line each: for whoever gave them.
    [[nodiscard]] std::vector<std::string> file_remarks() const;
};

// Times are as the files have them.
using TakeArrivals = std::function<void(const wire::Arrivals&, bool dated)>;

// In the order given. An error: a file that cannot be read, no known format or several, Ctrl-C. Shows
// progress on a terminal.
Result<RequestFiles> read_request_files(const std::vector<std::string>& files, const TakeArrivals& take);

}  // namespace dynaplan::app
