#include "one_pool.hpp"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

namespace dynaplan::unattended {

namespace {

// Two bursts leave a floor behind.
std::vector<Disturbance> two_bursts(sim::Random& random) {
    Disturbance burst;
    burst.kind = Kind::spike;
    burst.size = between(random, 1.5, 4.0);
    burst.begin_s = warm_up_s;
    burst.end_s = warm_up_s + 30.0 * minute_s;
    burst.recur(20.0 * minute_s, between(random, 30.0, 90.0));
    return {burst};
}

}  // namespace

OnePoolCase::OnePoolCase(std::uint64_t seed) : plain{seed} {
    sim::Random random = sim::Random{seed}.fork(9);
    plain.length_s = 3.0 * hour_s;
    const double peak = between(random, 4.0, 30.0);
    plain.set_peak_load(peak);
    plain.gpu_budget = std::llround(peak * between(random, 1.1, 1.5)) + 2;
    troubles = seed % 2 == 0 ? two_bursts(random) : draw_disturbances(plain, seed);
}

bool OnePoolCase::limits_batches() const {
    return std::ranges::any_of(troubles, [](const Disturbance& d) {
        return d.kind == Kind::replica_limit || d.kind == Kind::concurrency_limit;
    });
}

Deployment OnePoolCase::pooled() const {
    Deployment d = plain;
    for (const Role role : roles_in(d.mode))
        d.pools.push_back({{std::string{to_string(role)}, role}, 1.0, d.startup_s});
    return d;
}

std::optional<double> parting_s(const Run& one, const Run& other) {
    const auto counts = [](const Step& step) {
        return std::pair{step.role.prefill.target, step.role.decode.target};
    };
    const auto parted = std::ranges::mismatch(one.steps, other.steps, {}, counts, counts).in1;
    if (parted == one.steps.end()) return std::nullopt;
    return step_s * static_cast<double>(parted - one.steps.begin());
}

}  // namespace dynaplan::unattended
