// Measures batch work in the spare capacity, beside a gate that closes at a fixed share of the batch size.
// Usage: batch_table [tenants] [deadlines] [requests]
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <exception>
#include <numeric>
#include <string>
#include <string_view>
#include <vector>

#include "score/batch_loads.hpp"
#include "support/conclude.hpp"
#include "support/field_fleet.hpp"
#include "trial/dispatched_fleet.hpp"

namespace dynaplan::score {

namespace {

using unattended::BatchTally;
using unattended::hour_s;

// Of runs with batch work, each beside its run without.
struct Comparison {
    void add(double useful_share, double replica_ratio, double lost_points) {
        useful.push_back(100.0 * useful_share);
        replicas.push_back(100.0 * (replica_ratio - 1.0));
        lost.push_back(lost_points);
    }
    void add(const BatchTally& with, const BatchTally& without) {
        add(with.useful_share(), with.replicas / without.replicas, without.attainment() - with.attainment());
    }
    void print(std::string_view name) {
        const auto mean = [](const std::vector<double>& values) {
            return std::accumulate(values.begin(), values.end(), 0.0) / static_cast<double>(values.size());
        };
        std::ranges::sort(lost);
        fmt::print("| {} | {:.1f} | {:+.1f}% | {:.2f}, {:.2f} |\n", name, mean(useful), mean(replicas),
                   std::midpoint(lost[(lost.size() - 1) / 2], lost[lost.size() / 2]), lost.back());
    }

    std::vector<double> useful;
    std::vector<double> replicas;
    std::vector<double> lost;
};

void print_head(std::string_view gain) {
    fmt::print("| Batch work | {} | Replicas | Points lost: median, worst |\n|---|---|---|---|\n", gain);
}

void print_tenants() {
    constexpr std::array lengths{short_batch_osl, long_batch_osl};
    Comparison none;
    std::array<Comparison, lengths.size()> leased;
    std::array<Comparison, lengths.size()> gated;
    for (const Load& load : tenant_loads()) {
        const Day day = load.day->seeded(1);
        const GatedDays beside = run_beside_gates(day, lengths);
        none.add(beside.alone, beside.alone);
        for (std::size_t i = 0; i < lengths.size(); ++i) {
            gated.at(i).add(beside.gated.at(i), beside.alone);
            leased.at(i).add(run_with_lease(day, lengths.at(i)), beside.alone);
        }
    }
    print_head("Useful share, %");
    none.print("None");
    leased[0].print("Lease, requests of 20 s");
    gated[0].print("Gate at 80%, requests of 20 s");
    leased[1].print("Lease, requests of 120 s");
    gated[1].print("Gate at 80%, requests of 120 s");
}

void print_deadlines() {
    Nights leased;
    Nights even;
    for (const Load& load : tenant_loads()) {
        run_nights(load.day->seeded(1), true, leased);
        run_nights(load.day->seeded(1), false, even);
    }
    fmt::print("In time in {} of {} nights, on {:.1f}% of the GPU-hours of an even rate\n", leased.in_time,
               leased.nights, 100.0 * leased.tally.replicas / even.tally.replicas);
}

// The fleet follows the replicas of the run without batch work.
trial::Outcome run_gated(const trial::Setup& setup, const trial::Outcome& alone, std::uint64_t seed) {
    constexpr double full_batch = 34.0;  // of a replica at the ITL target
    sim::Fleet fleet{trial::unobserved(setup.fleet), seed};
    const auto limit = [&] {
        const std::int64_t others = fleet.in_flight(Role::decode) - fleet.batch().in_flight;
        return std::llround(gate_share * full_batch *
                            static_cast<double>(fleet.serving(Role::decode).count())) -
               others;
    };
    trial::DispatchedFleet dispatched{fleet, setup.batch, seed, limit};
    std::vector<Event> ignored;
    DecisionId id = 0;
    for (const sim::TargetChange& change : alone.targets) {
        dispatched.run_until(change.at, ignored);
        fleet.apply(trial::decision_for(setup.fleet, {change.to, change.to}), change.at, id++);
    }
    const TimePoint end = setup.fleet.start + setup.length;
    dispatched.run_until(end, ignored);
    trial::Outcome outcome = trial::conclude(fleet, end);
    outcome.batch = dispatched.outcome();
    return outcome;
}

void add_outcome(const trial::Outcome& with, const trial::Outcome& alone, Comparison& sum) {
    const sim::Scores& online = alone.card.requests;
    sum.add(static_cast<double>(with.batch.value().output_tokens) / static_cast<double>(online.output_tokens),
            with.card.gpu_hours / alone.card.gpu_hours,
            100.0 * (online.attainment - with.card.requests.attainment));
}

// Two hours of a level and of a rising and falling load. An ordinary request lasts about 10 s.
void print_requests(Mode mode, double request_s) {
    constexpr double token_s = 0.1;
    constexpr std::array loads{
        sim::Load{sim::Shape::constant, 10.0},
        sim::Load{.shape = sim::Shape::diurnal, .rate = 4.0, .period = Seconds{2.0 * hour_s}}};
    Comparison leased;
    Comparison gated;
    for (const sim::Load& load : loads) {
        for (std::uint64_t seed = 1; seed <= 3; ++seed) {
            trial::Setup setup = support::field_fleet(load, mode == Mode::agg ? 5 : 3, mode);
            setup.length = Seconds{2.0 * hour_s};
            const trial::Outcome alone = trial::run(setup, seed);
            setup.batch = {
                INT32_MAX, setup.fleet.traffic.isl, {request_s / token_s, setup.fleet.traffic.osl.sigma}};
            const trial::Outcome with = trial::run(setup, seed);
            add_outcome(with, alone, leased);
            if (mode == Mode::agg) add_outcome(run_gated(setup, alone, seed), alone, gated);
        }
    }
    const char* roles = mode == Mode::agg ? "" : ", two roles";
    leased.print(fmt::format("Lease, requests of {} s{}", request_s, roles));
    if (mode == Mode::agg) gated.print(fmt::format("Gate at 80%, requests of {} s", request_s));
}

void print_requests() {
    print_head("Batch tokens per 100 others");
    for (const Mode mode : {Mode::agg, Mode::disagg}) {
        for (const double request_s : {20.0, 120.0}) print_requests(mode, request_s);
    }
}

}  // namespace

}  // namespace dynaplan::score

int main(int argc, char** argv) try {
    const std::vector<std::string_view> parts{argv + 1, argv + argc};
    const auto wanted = [&](std::string_view part) {
        return parts.empty() || std::ranges::count(parts, part) > 0;
    };
    if (wanted("tenants")) dynaplan::score::print_tenants();
    if (wanted("deadlines")) dynaplan::score::print_deadlines();
    if (wanted("requests")) dynaplan::score::print_requests();
    return 0;
} catch (const std::exception& error) {
    fmt::print(stderr, "batch_table: {}\n", error.what());
    return 2;
}
