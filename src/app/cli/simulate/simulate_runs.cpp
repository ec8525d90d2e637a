#include "app/cli/simulate/simulate_runs.hpp"

#include <algorithm>
#include <atomic>
#include <cmath>
#include <cstddef>
#include <mutex>
#include <thread>
#include <utility>

#include "app/cli/simulate/simulate_verdict.hpp"
#include "app/input/files.hpp"

namespace dynaplan::app {

namespace {

// A bar over the shares of all jobs, which any thread may advance.
class JobsBar {
public:
    explicit JobsBar(std::size_t jobs) : shares_(jobs) {}

    void advance(std::size_t job, double share) {
        constexpr std::size_t width = 30;
        constexpr std::uint64_t steps = 1000;
        const std::lock_guard lock{mutex_};
        done_ += (share - std::exchange(shares_[job], share)) / static_cast<double>(shares_.size());
        std::string bar(static_cast<std::size_t>(std::lround(done_ * width)), '#');
        bar.resize(width, ' ');
        progress_.show("simulating [" + bar + "]", static_cast<std::uint64_t>(done_ * steps), steps);
    }

private:
    std::mutex mutex_;
    std::vector<double> shares_;
    double done_ = 0.0;
    Progress progress_;
};

// Each baseline is tuned on the first seed, and the other seeds reuse what was found.
void add_baselines(const trial::Setup& setup, std::uint64_t seed, Comparison::Baselines& b,
                   std::vector<RunJob>& jobs) {
    jobs.emplace_back([&setup, seed, &b](const trial::Watcher&) {
        std::optional<trial::Use> like;
        for (std::size_t i = 0; i < b.never_short.size() && !interrupted(); ++i) {
            const double least = b.never_short[i].card.requests.attainment - trial::attainment_given_away;
            trial::Foresight found = trial::clairvoyant(setup, seed + i, least, like);
            like = found.use;
            b.clairvoyant.push_back(std::move(found.outcome));
        }
    });
    jobs.emplace_back([&setup, seed, &b](const trial::Watcher&) {
        b.hpa.push_back(trial::tune_hpa(setup, seed, b.never_short.front()));
        for (std::size_t i = 1; i < b.never_short.size() && !interrupted(); ++i)
            b.hpa.push_back(trial::run_hpa(setup, b.hpa.front().settings, seed + i));
    });
    jobs.emplace_back([&setup, seed, &b](const trial::Watcher&) {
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
    std::vector<RunJob> jobs;
    for (std::size_t i = 1; i < fleets.size(); ++i)
        jobs.emplace_back([&, i](const trial::Watcher&) {
            fleets[i] = trial::static_fleet(setup, options.seed + i, fleets.front().replicas);
        });
    return run_all(jobs, options.threads);
}

}  // namespace

bool run_all(const std::vector<RunJob>& jobs, std::int64_t threads) {
    std::atomic<std::size_t> next{0};
    JobsBar bar{jobs.size()};
    const auto work = [&] {
        for (std::size_t i = next++; i < jobs.size() && !interrupted(); i = next++) {
            jobs[i]([&](double share) {
                bar.advance(i, share);
                return !interrupted();
            });
            bar.advance(i, 1.0);
        }
    };
    const std::int64_t processors = std::max<std::int64_t>(std::thread::hardware_concurrency(), 1);
    const std::int64_t wanted = threads > 0 ? threads : processors;
    std::vector<std::jthread> others;
    for (std::int64_t i = 1; i < std::min(wanted, static_cast<std::int64_t>(jobs.size())); ++i)
        others.emplace_back(work);
    work();
    others.clear();  // waits for them
    return !interrupted();
}

Comparison compare(const std::vector<Contestant>& contestants, const RunOptions& options) {
    const auto seeds = static_cast<std::size_t>(options.seeds);
    Comparison all;
    std::vector<RunJob> first;
    std::vector<RunJob> jobs;
    if (options.baselines) {
        const trial::Setup& setup = contestants.front().setup;
        Comparison::Baselines& b = all.baselines.emplace();
        b.never_short.resize(seeds);
        for (std::size_t i = 0; i < seeds; ++i) {
            first.emplace_back([&setup, &to = b.never_short[i], seed = options.seed + i](
                                   const trial::Watcher&) { to = trial::never_short(setup, seed); });
        }
        add_baselines(setup, options.seed, b, jobs);  // the longest jobs start first
    }
    for (const Contestant& c : contestants) all.policies.push_back({c.name, Outcomes(seeds)});
    for (std::size_t c = 0; c < contestants.size(); ++c) {
        for (std::size_t i = 0; i < seeds; ++i) {
            jobs.emplace_back([&setup = contestants[c].setup, &to = all.policies[c].outcomes[i],
                               seed = options.seed + i](const trial::Watcher& watcher) {
                trial::Setup watched = setup;
                watched.watcher = watcher;
                to = trial::run(watched, seed);
            });
        }
    }
    all.interrupted = !run_all(first, options.threads) || !run_all(jobs, options.threads);
    if (all.baselines && !all.interrupted)
        all.interrupted = !add_comparable_static(
            contestants.front().setup, all.policies.front().outcomes.front(), options, *all.baselines);
    return all;
}

}  // namespace dynaplan::app
