// Reads a table of times and counts that says how many replicas a pool can have.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace dynaplan::wire {

struct StockFile {
    struct Row {
        double seconds = 0.0;
        std::int64_t replicas = 0;
        bool operator==(const Row&) const = default;
    };
    std::vector<Row> rows;  // at least one, in order of time
    bool dated = false;     // times are Unix time, and not since the start of the run
    bool operator==(const StockFile&) const = default;
};

// The error names the line and the remedy.
Result<StockFile> read_stock_file(std::string_view bytes);

}  // namespace dynaplan::wire
