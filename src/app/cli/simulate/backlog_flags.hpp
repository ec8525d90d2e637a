// The batch backlog of a simulation. It gets a run of its own, so the verdict compares like with like.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "app/cli/commands.hpp"
#include "app/cli/simulate/simulate_runs.hpp"
#include "core/result.hpp"

namespace dynaplan::app {

struct BacklogFlags {
    void add_to(CLI::App&);
    // Appends the first contestant once more, with the backlog. Does nothing without one.
    [[nodiscard]] Result<void> add_contestant(std::vector<Contestant>&) const;

    std::optional<std::int64_t> requests;
    double isl = 2000.0;
    double osl = 500.0;
    std::optional<double> deadline_s;
};

// Means over the seeds, except for the end, which is the latest.
struct BacklogResult {
    double finished = 0.0;
    double output_tokens = 0.0;
    std::optional<Seconds> ended{};
    std::string text{};
};
[[nodiscard]] BacklogResult backlog_result(const trial::BatchJob&, const Comparison::Policy&);

}  // namespace dynaplan::app
