#include "score/batch_loads.hpp"

#include <array>
#include <list>

namespace dynaplan::score {

using unattended::BatchRun;
using unattended::BatchTally;
using unattended::Conduct;
using unattended::Dispatch;

namespace {

Figures batch_figures(const BatchTally& tally, double cost) {
    return {tally.attainment(), cost,
            tally.starts / (tally.replicas * unattended::step_s / unattended::hour_s)};
}

// The cost is the replicas that are paid for each one that does useful work.
Figures endless_figures(const BatchTally& tally) { return batch_figures(tally, 1.0 / tally.useful_share()); }

// A late night counts as if all its requests had missed.
Figures nightly_figures(const Day& day, bool leased) {
    Nights sum;
    run_nights(day, leased, sum);
    Figures figures = batch_figures(sum.tally, sum.tally.mean_replicas());
    figures.attainment *= static_cast<double>(sum.in_time) / sum.nights;
    return figures;
}

// `run` gets a day, and whether the dispatcher has a lease.
std::vector<Load> tenants_with(const std::string& name, const std::function<Figures(const Day&, bool)>& run) {
    constexpr std::size_t checked_every = 12;
    std::vector<Load> loads;
    for (const Load& tenant : tenant_loads()) {
        const std::shared_ptr<const Day> day = tenant.day;
        loads.push_back({.name = tenant.name + "-" + name,
                         .run =
                             [day, run](std::uint64_t seed, std::uint64_t rules) {
                                 return RunResult{run(day->seeded(seed, rules), true)};
                             },
                         .identity = [day, name] { return identity_of(*day) + name; },
                         .tuned_hpa =
                             [day, run](const Seeds& seeds) {
                                 std::vector<Figures> all;
                                 all.reserve(seeds.size());
                                 for (const std::uint64_t seed : seeds)
                                     all.push_back(run(day->seeded(seed), false));
                                 return all;
                             },
                         .seeds = {1},
                         .checked = loads.size() % checked_every == 0});
    }
    return loads;
}

std::vector<Load> endless_backlogs(const std::string& name, double osl) {
    return tenants_with(name, [osl](const Day& day, bool leased) {
        return endless_figures(leased ? run_with_lease(day, osl)
                                      : run_beside_gates(day, std::array{osl}).gated.front());
    });
}

}  // namespace

BatchTally run_with_lease(const Day& day, double osl) {
    BatchRun run{day.deployment};
    run.dispatch = Dispatch{.osl = osl};
    run.run(day.unscored_s);
    return run.run(day.deployment.length_s - day.unscored_s);
}

GatedDays run_beside_gates(const Day& day, std::span<const double> osls) {
    BatchRun alone{day.deployment};
    std::list<BatchRun> beside;
    for (const double osl : osls)
        beside.emplace_back(day.deployment).dispatch =
            Dispatch{.conduct = Conduct::gated, .count = gate_share, .osl = osl};
    for (const double end_s : {day.unscored_s, day.deployment.length_s}) {
        alone.tally = {};
        for (BatchRun& run : beside) run.tally = {};
        while (alone.now_s() < end_s) {
            alone.step();
            for (BatchRun& run : beside) run.step_beside(alone);
        }
    }
    GatedDays days{alone.tally, {}};
    for (const BatchRun& run : beside) days.gated.push_back(run.tally);
    return days;
}

void run_nights(const Day& day, bool leased, Nights& sum) {
    constexpr double release_s = 22.0 * unattended::hour_s;
    constexpr double due_s = 8.0 * unattended::hour_s;
    const unattended::Deployment& deployment = day.deployment;
    double load_s = 0.0;
    for (int minute = 0; minute * 60.0 < deployment.length_s; ++minute)
        load_s += 60.0 * deployment.load(Role::decode, minute * 60.0);
    BatchRun run{deployment};
    const double requests = load_s * day_s / deployment.length_s / 4.0 / run.request_work({});
    run.run(release_s);
    run.tally = sum.tally;
    while (run.now_s() + day_s <= deployment.length_s) {
        const double released_s = run.now_s();
        run.dispatch = leased ? Dispatch{.backlog = requests, .deadline_s = released_s + due_s}
                              : Dispatch{.conduct = Conduct::silent, .backlog = 0.0};
        while (run.now_s() < released_s + due_s) {
            if (!leased) run.dispatch->backlog += requests * unattended::step_s / due_s;
            run.step();
        }
        ++sum.nights;
        sum.in_time += !leased || (run.dispatch->backlog <= 0.0 && run.in_flight() < 1.0) ? 1 : 0;
        while (run.now_s() < released_s + day_s) run.step();
    }
    sum.tally = run.tally;
}

std::vector<Load> short_batch_days() { return endless_backlogs("batch", short_batch_osl); }
std::vector<Load> long_batch_days() { return endless_backlogs("long-batch", long_batch_osl); }
std::vector<Load> deadline_days() { return tenants_with("nightly", nightly_figures); }

}  // namespace dynaplan::score
