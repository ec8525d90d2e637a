// A backlog of batch requests in a simulation, and what became of it.
#pragma once

#include <cstdint>
#include <optional>

#include "core/units.hpp"
#include "sim/lengths.hpp"

namespace dynaplan::trial {

// Times count from the start of the run.
struct BatchJob {
    std::int64_t requests = 0;
    sim::Lengths isl;
    sim::Lengths osl;
    std::optional<Seconds> deadline{};
};

struct BatchOutcome {
    std::int64_t finished = 0;
    std::int64_t output_tokens = 0;
    std::optional<Seconds> ended{};  // empty while requests are left
};

}  // namespace dynaplan::trial
