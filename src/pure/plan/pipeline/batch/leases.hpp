// Divides the unused capacity among dispatchers.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

namespace dynaplan::plan::pipeline {

// In requests of the dispatcher's own lengths.
struct LeaseWish {
    double whole = 0.0;  // would fill the unused capacity
    double held = 0.0;   // are in flight
    double wanted = 0.0;
    double due = 0.0;  // must be in flight to meet its deadline
};

// Deadlines come first, and the rest is shared equally. A limit rises only into what the others have given
// up.
[[nodiscard]] std::vector<std::int64_t> divide_unused(std::span<const LeaseWish>);

}  // namespace dynaplan::plan::pipeline
