// Runs the services of several deployments on one budget, each against a fluid fleet.
#pragma once

#include <cstddef>
#include <functional>
#include <ostream>
#include <string>
#include <vector>

#include "fleet.hpp"
#include "shared_case.hpp"

namespace dynaplan::unattended {

// A time in which a role's ready replicas could not carry its load and got no more, although GPUs were free,
// or were held for more than a present load.
struct Shortage {
    [[nodiscard]] double share_of_allowed() const { return length_s / allowed_s; }
    [[nodiscard]] std::string describe() const;

    double length_s = 0.0;
    double allowed_s = 1.0;
    std::string where;
};

struct SharedOutcome {
    std::string violation;  // the first step at which more GPUs were held than the budget has
    Shortage worst;
};

// Prints one line for every `every_s` if there is a `timeline`.
SharedOutcome run_shared(const SharedCase&, std::ostream* timeline = nullptr, double every_s = minute_s);

// Runs for the length of the first deployment. After each step, `look` gets each tenant's index and fleet.
SharedOutcome run_shared(std::vector<Tenant>, std::int64_t budget,
                         const std::function<void(std::size_t, const Fleet&, double now_s)>& look);

std::string describe(const SharedCase&);

}  // namespace dynaplan::unattended
