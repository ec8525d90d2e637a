#include "app/cli/simulate/simulate_runs.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <thread>
#include <utility>

#include "app/cli/simulate/simulate_verdict.hpp"
#include "app/input/files.hpp"

namespace dynaplan::app {

// Each job writes to a place of its own, so that threads share nothing but the number of the next one. The
// calling thread works too, and shows how far they are.
bool run_all(const std::vector<Job>& jobs, std::int64_t threads) {
    std::atomic<std::size_t> next{0};
    std::atomic<std::size_t> done{0};
    const auto work = [&](Progress* progress) {
        for (std::size_t i = next++; i < jobs.size() && !interrupted(); i = next++) {
            jobs[i]();
            ++done;
            if (progress != nullptr) progress->show("simulating", done, jobs.size());
        }
    };
    const std::int64_t processors = std::max<std::int64_t>(std::thread::hardware_concurrency(), 1);
    const std::int64_t wanted = threads > 0 ? threads : processors;
    std::vector<std::jthread> others;
    for (std::int64_t i = 1; i < std::min(wanted, static_cast<std::int64_t>(jobs.size())); ++i)
        others.emplace_back(work, nullptr);
    Progress progress;
    work(&progress);
    others.clear();  // waits for them
    return !interrupted();
}

namespace {

// Each baseline is tuned on the first seed, and the other seeds reuse what was found.
void add_baselines(const trial::Setup& setup, std::uint64_t seed, Comparison::Baselines& b,
                   std::vector<Job>& jobs) {
    jobs.emplace_back([&setup, seed, &b] {
        std::optional<trial::Use> like;
        for (std::size_t i = 0; i < b.never_short.size() && !interrupted(); ++i) {
            const double least = b.never_short[i].card.requests.attainment - trial::attainment_given_away;
            trial::Foresight found = trial::clairvoyant(setup, seed + i, least, like);
            like = found.use;
            b.clairvoyant.push_back(std::move(found.outcome));
        }
    });
    jobs.emplace_back([&setup, seed, &b] {
        b.hpa.push_back(trial::tune_hpa(setup, seed, b.never_short.front()));
        for (std::size_t i = 1; i < b.never_short.size() && !interrupted(); ++i)
            b.hpa.push_back(trial::run_hpa(setup, b.hpa.front().settings, seed + i));
    });
    jobs.emplace_back([&setup, seed, &b] {
        b.best_static.push_back(trial::best_static(setup, seed));
        for (std::size_t i = 1; i < b.never_short.size() && !interrupted(); ++i)
            b.best_static.push_back(trial::static_fleet(setup, seed + i, b.best_static.front().replicas));
    });
}

// Returns false if interrupted.
bool add_comparable_static(const trial::Setup& setup, const trial::Outcome& policy, const RunOptions& options,
                           Comparison::Baselines& b) {
    const trial::Outcome& ample = b.never_short.front();
    const double least =
        std::min(policy.card.requests.attainment, ample.card.requests.attainment) - comparable_attainment;
    std::vector<trial::StaticFleet>& fleets = b.comparable_static;
    fleets.resize(b.never_short.size());
    fleets.front() = trial::smallest_static(setup, options.seed, ample, least);
    // The search shrinks one role after the other, so it can miss a cheaper split.
    const trial::ScoreCard& best = b.best_static.front().outcome.card;
    if (best.requests.good > 0 && best.requests.attainment >= least &&
        best.gpu_hours < fleets.front().outcome.card.gpu_hours) {
        fleets = b.best_static;
        return !interrupted();
    }
    std::vector<Job> jobs;
    for (std::size_t i = 1; i < fleets.size(); ++i)
        jobs.emplace_back(
            [&, i] { fleets[i] = trial::static_fleet(setup, options.seed + i, fleets.front().replicas); });
    return run_all(jobs, options.threads);
}

}  // namespace

Comparison compare(const std::vector<Contestant>& contestants, const RunOptions& options) {
    const auto seeds = static_cast<std::size_t>(options.seeds);
    Comparison all;
    std::vector<Job> first;
    std::vector<Job> jobs;
    if (options.baselines) {
        const trial::Setup& setup = contestants.front().setup;
        Comparison::Baselines& b = all.baselines.emplace();
        b.never_short.resize(seeds);
        for (std::size_t i = 0; i < seeds; ++i) {
            first.emplace_back([&setup, &to = b.never_short[i], seed = options.seed + i] {
                to = trial::never_short(setup, seed);
            });
        }
        add_baselines(setup, options.seed, b, jobs);  // the longest jobs start first
    }
    for (const Contestant& c : contestants) all.policies.push_back({c.name, Outcomes(seeds)});
    for (std::size_t c = 0; c < contestants.size(); ++c) {
        for (std::size_t i = 0; i < seeds; ++i) {
            jobs.emplace_back([&setup = contestants[c].setup, &to = all.policies[c].outcomes[i],
                               seed = options.seed + i] { to = trial::run(setup, seed); });
        }
    }
    all.interrupted = !run_all(first, options.threads) || !run_all(jobs, options.threads);
    if (all.baselines && !all.interrupted)
        all.interrupted = !add_comparable_static(
            contestants.front().setup, all.policies.front().outcomes.front(), options, *all.baselines);
    return all;
}

}  // namespace dynaplan::app
