#include "shared_case.hpp"

#include <algorithm>
#include <cmath>
#include <sstream>
#include <stdexcept>

#include "span.hpp"

namespace dynaplan::unattended {

namespace {

constexpr std::uint64_t most_deployments = 5;
constexpr std::uint64_t fleet_seeds = 1'000'000;
constexpr std::uint64_t least_percent = 70;
constexpr std::uint64_t most_percent = 170;
constexpr std::uint64_t most_weight = 20;
constexpr double most_load = 10.0;  // replicas; a run takes time in proportion to them

std::uint64_t draw_percent(sim::Random& random) {
    return least_percent + random.bits() % (most_percent - least_percent + 1);
}

std::uint64_t draw_weight_range(sim::Random& random) {
    return random.chance(0.5) ? 1 : 1 + random.bits() % most_weight;
}

void add_pool(Deployment& d, Role role, bool first, sim::Random& random) {
    const auto price = [&] { return std::round(10.0 * between(random, 2.0, 8.0)) / 10.0; };
    Pool pool{{"pool" + std::to_string(d.pools.size()), role, price()}};
    pool.dependable = first;
    pool.slowness = first ? 1.0 : log_between(random, 0.8, 1.5);
    pool.startup_s = first ? d.startup_s : log_between(random, 30.0, 300.0);
    pool.config.gpus = !first && random.chance(0.3) ? 2 : 1;
    if (random.chance(0.4))
        pool.change = {between(random, warm_up_s, 2.0 * hour_s), log_between(random, 0.8, 1.5),
                       log_between(random, 30.0, 300.0), price()};
    d.pools.push_back(pool);
}

std::vector<Disturbance> draw_trouble(const Deployment& d, sim::Random& random) {
    Disturbance trouble{.begin_s = step_s * std::round(between(random, 0.5, 1.5) * hour_s / step_s)};
    trouble.end_s = trouble.begin_s + hour_s;
    const double rate = d.rate(trouble.begin_s);
    switch (random.bits() % 5) {
        case 0:
            trouble.kind = Kind::spike;
            trouble.size = between(random, 1.5, 4.0);
            trouble.recur(15.0 * minute_s, between(random, 30.0, 90.0));
            break;
        case 1:
            trouble.kind = Kind::spike;
            trouble.size = between(random, 1.3, 2.5);
            break;
        case 2:
            trouble.kind = Kind::rate_limit;
            trouble.size = between(random, 0.4, 0.9) * rate;
            trouble.queue_s = between(random, 0.0, 30.0);
            break;
        case 3:
            trouble.kind = Kind::replica_limit;
            trouble.size = std::ceil(between(random, 0.4, 0.8) * d.batch_at_rate(d.capacity(Role::decode)));
            break;
        default: return {};
    }
    return {trouble};
}

}  // namespace

SharedCase SharedCase::of_seed(std::uint64_t seed) {
    sim::Random random = sim::Random{seed}.fork(11);
    SharedCase c{std::vector<std::uint64_t>(1 + random.bits() % most_deployments)};
    for (std::uint64_t& fleet : c.fleets) fleet = random.bits() % fleet_seeds;
    c.budget_percent = draw_percent(random);
    c.weight_range = draw_weight_range(random);
    return c;
}

SharedCase SharedCase::parse(std::string_view text) {
    std::string numbers{text};
    std::ranges::replace(numbers, ',', ' ');
    std::istringstream items{numbers};
    SharedCase c;
    items >> c.budget_percent >> c.weight_range;
    for (std::uint64_t fleet = 0; items >> fleet;) c.fleets.push_back(fleet);
    if (c.text() != text || c.fleets.empty() || c.fleets.size() > most_deployments ||
        c.budget_percent > most_percent || c.weight_range < 1) {
        throw std::invalid_argument{sentence("a shared case is the budget in percent (up to ", most_percent,
                                             "), the highest weight, and the seeds of 1 to ",
                                             most_deployments, " deployments, such as 100,1,7,8; not '", text,
                                             "'")};
    }
    return c;
}

std::string SharedCase::text() const {
    std::string all = sentence(budget_percent, ',', weight_range);
    for (const std::uint64_t fleet : fleets) all += sentence(',', fleet);
    return all;
}

SharedCase SharedCase::varied(sim::Random& random) const {
    SharedCase c = *this;
    const std::uint64_t which = random.bits() % (fleets.size() + 2);
    if (which < fleets.size()) c.fleets[which] = random.bits() % fleet_seeds;
    if (which == fleets.size()) c.budget_percent = draw_percent(random);
    if (which > fleets.size()) c.weight_range = draw_weight_range(random);
    return c;
}

std::vector<Tenant> SharedCase::tenants() const {
    std::vector<Tenant> all;
    for (const std::uint64_t fleet : fleets) {
        sim::Random random = sim::Random{fleet}.fork(12);
        Deployment d{fleet};
        // Engines alone do not show what a router holds back.
        if (d.source == Source::none) d.source = Source::gateway;
        d.length_s = shared_run_s;
        d.peak_at_s = between(random, warm_up_s, shared_run_s);
        d.ramp_s = between(random, 0.5, 2.0) * hour_s;
        d.set_peak_load(log_between(random, 2.0, most_load));
        const bool pooled = random.chance(0.5);
        for (const Role role : roles_in(d.mode)) {
            if (pooled) add_pool(d, role, true, random);
            if (pooled && random.chance(0.7)) add_pool(d, role, false, random);
        }
        const double weight = log_between(random, 1.0, static_cast<double>(weight_range));
        all.push_back({d, draw_trouble(d, random), weight});
    }
    return all;
}

std::int64_t SharedCase::budget() const {
    double peak = 0.0;
    double first = 0.0;
    for (const Tenant& tenant : tenants()) {
        const Deployment& d = tenant.deployment;
        for (const Role role : roles_in(d.mode)) {
            peak += std::ceil(1.2 * d.peak_rate / d.capacity(role));
            first += std::ceil(1.2 * d.load(role, 0.0));
        }
    }
    return std::llround(std::max(first, peak * static_cast<double>(budget_percent) / 100.0));
}

}  // namespace dynaplan::unattended
