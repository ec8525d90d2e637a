// Random fleets under random disturbances. Their bounds hold for most seeds, so the seeds that break one are
// a figure.
#include <utility>

#include "score/load.hpp"
#include "sim/liveness/run.hpp"
#include "sim/unattended/one_pool.hpp"
#include "sim/unattended/pools.hpp"
#include "sim/unattended/recurring_rules.hpp"
#include "sim/unattended/rules.hpp"

namespace dynaplan::score {

namespace {

using unattended::Deployment;
using unattended::Run;
using Judge = RunResult (*)(std::uint64_t seed, std::uint64_t rules_left_out);
using Describe = std::string (*)(std::uint64_t seed);

// A broken rule reads "rule: what happened".
RunResult verdict(const std::vector<std::string>& of_twin, const std::vector<std::string>& broken,
                  std::string violation) {
    const std::string first = !broken.empty() ? broken.front() : !of_twin.empty() ? of_twin.front() : "";
    return {std::nullopt, first.substr(0, first.find(':')), std::move(violation)};
}

std::string text_of(const Deployment& deployment, const std::vector<unattended::Disturbance>& disturbances) {
    std::string text = deployment.describe() + unattended::describe_pools(deployment);
    for (const unattended::Disturbance& d : disturbances) text += d.describe();
    return text;
}

RunResult judge_disturbed(std::uint64_t seed, std::uint64_t rules_left_out) {
    Deployment d{seed / unattended::seeds_per_twin};
    d.rules_left_out = rules_left_out;
    const Run twin = unattended::run(d, {});
    const Run run = unattended::run(d, unattended::draw_disturbances(d, seed), [&](const Run& so_far) {
        return unattended::has_run_away(d, so_far, twin);
    });
    return verdict(unattended::broken_rules_of_twin(d, twin), unattended::broken_rules(d, run, twin),
                   twin.violation + run.violation);
}

std::string describe_disturbed(std::uint64_t seed) {
    const Deployment d{seed / unattended::seeds_per_twin};
    return text_of(d, unattended::draw_disturbances(d, seed));
}

RunResult judge_pooled(std::uint64_t seed, std::uint64_t rules_left_out) {
    Deployment calm = unattended::pooled_deployment(seed / unattended::pool_seeds_per_twin);
    calm.rules_left_out = rules_left_out;
    const Deployment d = unattended::with_stock_outs(calm, seed);
    const Run twin = unattended::run(calm, {});
    const Run run = unattended::run(d, unattended::pool_disturbances(d, seed));
    return verdict(unattended::broken_pool_rules_of_twin(calm, twin), unattended::broken_pool_rules(d, run),
                   twin.violation + run.violation);
}

std::string describe_pooled(std::uint64_t seed) {
    const Deployment d = unattended::with_stock_outs(
        unattended::pooled_deployment(seed / unattended::pool_seeds_per_twin), seed);
    return text_of(d, unattended::pool_disturbances(d, seed));
}

RunResult judge_recurring(std::uint64_t seed, std::uint64_t rules_left_out) {
    unattended::RecurringCase c = unattended::RecurringCase::of_seed(seed);
    c.rules_left_out = rules_left_out;
    const Run twin = unattended::run(c.deployment(), {});
    const unattended::RecurringRules rules{c, twin};
    const Run run = rules.run_case();
    return verdict({}, rules.broken(run), twin.violation + run.violation);
}

std::string describe_recurring(std::uint64_t seed) { return unattended::RecurringCase::of_seed(seed).text(); }

RunResult judge_one_pool(std::uint64_t seed, std::uint64_t rules_left_out) {
    unattended::OnePoolCase c{seed};
    c.plain.rules_left_out = rules_left_out;
    const Run plain = unattended::run(c.plain, c.troubles);
    const Run pooled = unattended::run(c.pooled(), c.troubles);
    return {std::nullopt, unattended::parting_s(plain, pooled) ? "one pool differs from none" : "",
            plain.violation + pooled.violation};
}

std::string describe_one_pool(std::uint64_t seed) {
    const unattended::OnePoolCase c{seed};
    return text_of(c.plain, c.troubles);
}

RunResult judge_ranking(std::uint64_t seed, std::uint64_t rules_left_out) {
    constexpr int end_s = 2700;
    const liveness::Outcome outcome = liveness::start(seed, true, 0, rules_left_out)(end_s);
    return {std::nullopt, outcome.misranked ? "the shorter role lost replicas" : "", outcome.violation};
}

// The first line of the log has the mode and the budget.
std::string describe_ranking(std::uint64_t seed) {
    const std::string log = liveness::start(seed, true, 0)(0).log;
    return log.substr(0, log.find('\n'));
}

// Seeds that are 5 apart share no twin.
Seeds spread_seeds(std::uint64_t count) {
    Seeds seeds(count);
    for (std::uint64_t i = 0; i < count; ++i) seeds[i] = 5 * i;
    return seeds;
}

Seeds seeds_that_limit_batches(std::size_t count) {
    Seeds seeds;
    for (std::uint64_t seed = 0; seeds.size() < count; ++seed) {
        if (unattended::OnePoolCase{seed}.limits_batches()) seeds.push_back(seed);
    }
    return seeds;
}

Load seeded(const char* name, Judge judge, Describe describe, Seeds seeds) {
    return {.name = name,
            .run = judge,
            .identity = [describe] { return describe(1) + describe(2); },
            .seeds = std::move(seeds)};
}

}  // namespace

// The seeds of the `rare` loads have each shown a fault.
std::vector<Load> seeded_loads() {
    return {seeded("disturbed", judge_disturbed, describe_disturbed, spread_seeds(20)),
            seeded("disturbed-rare", judge_disturbed, describe_disturbed,
                   {144, 175, 248, 340, 351, 479, 717, 819, 1027, 1409, 1420, 1696, 1767, 1784, 1849, 1879}),
            seeded("pooled", judge_pooled, describe_pooled, spread_seeds(10)),
            seeded("pooled-rare", judge_pooled, describe_pooled,
                   {52,  72,  77,  114, 169, 209, 250, 257, 276, 289, 300, 301, 377, 379,
                    387, 406, 469, 475, 524, 572, 606, 669, 738, 784, 862, 890, 932}),
            seeded("recurring", judge_recurring, describe_recurring, spread_seeds(20)),
            seeded("one-pool", judge_one_pool, describe_one_pool, seeds_that_limit_batches(10)),
            seeded("short-budget", judge_ranking, describe_ranking, spread_seeds(20))};
}

}  // namespace dynaplan::score
