#include "app/cli/simulate/simulate_runs.hpp"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdio>
#include <limits>
#include <mutex>
#include <thread>
#include <utility>

#include "app/cli/simulate/simulate_verdict.hpp"
#include "app/input/files.hpp"
#include "trial/fleet_bounds.hpp"

namespace dynaplan::app {

namespace {

// A job, and about how many runs of a fleet it takes.
struct SizedJob {
    double runs = 1.0;
    RunJob run;
};
using JobStage = std::vector<SizedJob>;

// A bar on a terminal, and elsewhere an occasional line. Any thread may advance it.
class JobsBar {
public:
    JobsBar(const std::vector<JobStage>& stages, Seconds line_interval) : line_interval_{line_interval} {
        for (const JobStage& stage : stages) {
            for (const SizedJob& job : stage) runs_ += job.runs;
        }
    }

    void advance(double runs) {
        constexpr std::size_t width = 30;
        constexpr std::uint64_t steps = 1000;
        const std::lock_guard lock{mutex_};
        done_ += runs / runs_;
        std::string bar(static_cast<std::size_t>(std::lround(done_ * width)), '#');
        bar.resize(width, ' ');
        progress_.show("simulating [" + bar + "]", static_cast<std::uint64_t>(done_ * steps), steps);
        const Seconds elapsed = std::chrono::steady_clock::now() - begun_;
        if (terminal_ || elapsed < last_line_ + line_interval_) return;
        last_line_ = elapsed;
        std::fprintf(stderr, "simulating: %.0f%% after %.0f s\n", std::floor(100.0 * done_ + 1e-6),
                     elapsed.count());
    }

private:
    std::mutex mutex_;
    double runs_ = 0.0;
    double done_ = 0.0;
    Progress progress_;
    bool terminal_ = ::isatty(STDERR_FILENO) == 1;
    std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
    Seconds line_interval_;
    Seconds last_line_{0.0};
};

void run_watched(const SizedJob& job, JobsBar& bar) {
    double runs = 0.0;  // finished
    double shown = 0.0;
    job.run([&](double share) {
        constexpr double unfinished_most = 0.95;  // since the number of runs is an estimate
        const double done = std::min(runs + share, unfinished_most * job.runs);
        bar.advance(done - std::exchange(shown, done));
        if (share > 1.0 - 1e-9) runs += 1.0;
        return !interrupted();
    });
    bar.advance(job.runs - shown);
}

// A stage begins when the one before it is done. Returns false if interrupted.
bool run_stages(const std::vector<JobStage>& stages, const RunOptions& options) {
    JobsBar bar{stages, options.progress_interval};
    const std::int64_t processors = std::max<std::int64_t>(std::thread::hardware_concurrency(), 1);
    const std::int64_t wanted = options.threads > 0 ? options.threads : processors;
    for (const JobStage& jobs : stages) {
        std::atomic<std::size_t> next{0};
        const auto work = [&] {
            for (std::size_t i = next++; i < jobs.size() && !interrupted(); i = next++)
                run_watched(jobs[i], bar);
        };
        std::vector<std::jthread> others;
        for (std::int64_t i = 1; i < std::min<std::int64_t>(wanted, std::ssize(jobs)); ++i)
            others.emplace_back(work);
        work();
    }
    return !interrupted();
}

// `setup` is read when the job begins.
SizedJob job_on(const trial::Setup& setup, double runs, std::function<void(const trial::Setup&)> work) {
    return {runs, [&setup, work = std::move(work)](const trial::Watcher& watcher) {
                trial::Setup watched = setup;
                watched.watcher = watcher;
                work(watched);
            }};
}

double mean_score(const Outcomes& outcomes, double sim::Scores::*score) {
    double sum = 0.0;
    for (const trial::Outcome& o : outcomes) sum += o.card.requests.*score;
    return sum / static_cast<double>(outcomes.size());
}

// Other autoscalers scale one workload for each role. They get the pool that does best alone: the cheapest
// with an attainment comparable to the mix, or else the one that attains most.
trial::Setup with_best_pools(const std::vector<Contestant>& contestants, const Comparison& all) {
    constexpr std::int64_t unlimited = std::numeric_limits<std::int64_t>::max();
    const trial::Setup& mix = contestants.front().setup;
    const double enough =
        mean_score(all.policies.front().outcomes, &sim::Scores::attainment) - comparable_attainment;
    const auto merit = [&](const PoolConfig& pool) {
        const auto alone = std::ranges::find(contestants, std::optional{pool.name}, &Contestant::alone);
        if (alone == contestants.end())
            return std::pair{-1.0, static_cast<double>(pool.max_replicas.value_or(unlimited))};
        const Outcomes& outcomes =
            all.policies[static_cast<std::size_t>(alone - contestants.begin())].outcomes;
        return std::pair{std::min(mean_score(outcomes, &sim::Scores::attainment), std::max(enough, 0.0)),
                         -mean_score(outcomes, &sim::Scores::cost)};
    };
    trial::Setup setup = mix;
    setup.fleet.pools.clear();
    for (const Role role : roles_in(mix.fleet.mode)) {
        const PoolConfig* best = nullptr;
        for (const PoolConfig& pool : mix.planner.pools) {
            if (pool.role == role && (best == nullptr || merit(pool) > merit(*best))) best = &pool;
        }
        if (best == nullptr) continue;
        const auto alone = std::ranges::find(contestants, std::optional{best->name}, &Contestant::alone);
        const sim::FleetConfig& fleet = alone == contestants.end() ? mix.fleet : alone->setup.fleet;
        sim::Pool pool = *std::ranges::find(fleet.pools, best->name, &sim::Pool::name);
        pool.config.replicas = fleet.role[role].replicas;
        // Its maximum acts as its stock.
        if (pool.stock.empty() || pool.stock.front().from > Seconds{0.0})
            pool.stock.insert(pool.stock.begin(), {Seconds{0.0}, unlimited});
        for (sim::StockStep& step : pool.stock)
            step.replicas = std::min(step.replicas, best->max_replicas.value_or(unlimited));
        setup.fleet.role[role] = pool.config;
        setup.fleet.pools.push_back(std::move(pool));
    }
    return setup;
}

// Gives `base` the bounds that all later baselines keep.
SizedJob bounds_job(trial::Setup& base, std::uint64_t seed, Comparison::Baselines& b) {
    return job_on(base, 1.0, [seed, &base, &b](const trial::Setup& setup) {
        base.planner = trial::with_bounds(setup, seed, b.never_short.front()).planner;
        const PerRole<Replicas> most = trial::maximums_of(base);
        b.largest = b.never_short;
        if (most == trial::size_of(b.never_short.front())) return;
        for (std::size_t i = 0; i < b.largest.size() && !interrupted(); ++i)
            b.largest[i] = trial::static_fleet(setup, seed + i, most).outcome;
    });
}

// Each baseline is tuned on the first seed, and the other seeds reuse what was found. The longest come first.
JobStage tuned_baselines(const trial::Setup& base, const RunOptions& options, bool all,
                         Comparison::Baselines& b) {
    const std::uint64_t seed = options.seed;
    const auto seeds = static_cast<double>(options.seeds);
    JobStage jobs;
    jobs.push_back(job_on(base, 14.0 + seeds, [seed, &b](const trial::Setup& setup) {
        b.hpa.push_back(trial::tune_hpa(setup, seed, b.largest.front()));
        for (std::size_t i = 1; i < b.never_short.size() && !interrupted(); ++i)
            b.hpa.push_back(trial::run_hpa(setup, b.hpa.front().settings, seed + i));
    }));
    if (all) {
        jobs.push_back(job_on(base, 9.0 + seeds, [seed, &b](const trial::Setup& setup) {
            std::optional<trial::Use> like;
            for (std::size_t i = 0; i < b.never_short.size() && !interrupted(); ++i) {
                const double least = b.largest[i].card.requests.attainment - trial::attainment_given_away;
                trial::Foresight found = trial::clairvoyant(setup, seed + i, least, like);
                like = found.use;
                b.clairvoyant.push_back(std::move(found.outcome));
            }
        }));
        jobs.push_back(job_on(base, 4.0 + seeds, [seed, &b](const trial::Setup& setup) {
            b.best_static.push_back(trial::best_static(setup, seed));
            for (std::size_t i = 1; i < b.never_short.size() && !interrupted(); ++i)
                b.best_static.push_back(trial::static_fleet(setup, seed + i, b.best_static.front().replicas));
        }));
    }
    for (const trial::KedaGuide guide : {trial::KedaGuide::vllm, trial::KedaGuide::llm_d}) {
        jobs.push_back(job_on(base, seeds, [seed, guide, &b](const trial::Setup& setup) {
            const trial::HpaSettings settings = trial::keda_settings(guide, setup, b.largest.front());
            for (std::size_t i = 0; i < b.never_short.size() && !interrupted(); ++i)
                (guide == trial::KedaGuide::vllm ? b.keda_vllm : b.keda_llm_d)
                    .push_back(trial::run_hpa(setup, settings, seed + i));
        }));
    }
    return jobs;
}

SizedJob utilization_job(const trial::Setup& base, const RunOptions& options, double utilization,
                         const Outcomes& largest, std::vector<trial::HpaRun>& runs) {
    return job_on(base, static_cast<double>(options.seeds), [&, utilization](const trial::Setup& setup) {
        const auto settings = trial::utilization_settings(utilization, setup, options.seed, largest.front());
        for (std::size_t i = 0; i < largest.size() && !interrupted(); ++i)
            runs.push_back(trial::run_hpa(setup, settings, options.seed + i));
    });
}

// Adds the runs of the seeds that `fleets` lacks.
void run_fixed_fleet(std::vector<trial::StaticFleet>& fleets, PerRole<Replicas> replicas,
                     const trial::Setup& setup, const RunOptions& options) {
    while (std::ssize(fleets) < options.seeds && !interrupted())
        fleets.push_back(trial::static_fleet(setup, options.seed + fleets.size(), replicas));
}

// What a user could have run instead, apart from the guides for KEDA.
void add_alternatives(JobStage& jobs, const trial::Setup& base, const RunOptions& options,
                      Comparison::Baselines& b) {
    constexpr double search_runs = 6.0;
    const auto seeds = static_cast<double>(options.seeds);
    jobs.push_back(job_on(base, search_runs + seeds, [&](const trial::Setup& setup) {
        const double setting = setup.planner.slo_attainment / 100.0;
        const double most = b.largest.front().card.requests.attainment;
        b.fixed_goal = most >= setting ? setting : std::max(0.0, most - comparable_attainment);
        b.fixed.push_back(trial::cheapest_static(setup, options.seed, b.largest.front(), b.fixed_goal));
        run_fixed_fleet(b.fixed, b.fixed.front().replicas, setup, options);
    }));
    jobs.push_back(utilization_job(base, options, usual_utilization, b.largest, b.usual_hpa));
    if (!options.against) return;
    if (const auto* hpa = std::get_if<UtilizationHpa>(&*options.against))
        jobs.push_back(utilization_job(base, options, hpa->utilization, b.largest, b.stated_hpa));
    if (const auto* replicas = std::get_if<PerRole<Replicas>>(&*options.against))
        jobs.push_back(job_on(base, seeds, [&, replicas](const trial::Setup& setup) {
            run_fixed_fleet(b.stated_fixed, *replicas, setup, options);
        }));
}

void add_comparable_static(const trial::Setup& setup, const trial::Outcome& policy, std::uint64_t seed,
                           Comparison::Baselines& b) {
    const trial::Outcome& ample = b.largest.front();
    const double least =
        std::min(policy.card.requests.attainment, ample.card.requests.attainment) - comparable_attainment;
    std::vector<trial::StaticFleet>& fleets = b.comparable_static;
    fleets.push_back(trial::smallest_static(setup, seed, ample, least));
    // The search shrinks one role after the other, so it can miss a cheaper split.
    if (!b.best_static.empty()) {
        const trial::ScoreCard& best = b.best_static.front().outcome.card;
        if (best.requests.good > 0 && best.requests.attainment >= least &&
            best.gpu_hours < fleets.front().outcome.card.gpu_hours)
            fleets = b.best_static;
    }
    for (std::size_t i = fleets.size(); i < b.never_short.size() && !interrupted(); ++i)
        fleets.push_back(trial::static_fleet(setup, seed + i, fleets.front().replicas));
}

}  // namespace

Comparison compare(const std::vector<Contestant>& contestants, const RunOptions& options) {
    const auto seeds = static_cast<std::size_t>(options.seeds);
    Comparison all;
    std::vector<JobStage> stages(1);
    for (std::size_t c = 0; c < contestants.size(); ++c) {
        all.policies.push_back({contestants[c].name, Outcomes(seeds)});
        for (std::size_t i = 0; i < seeds; ++i) {
            stages.back().push_back(job_on(contestants[c].setup, 1.0, [&, c, i](const trial::Setup& setup) {
                all.policies[c].outcomes[i] = trial::run(setup, options.seed + i);
            }));
        }
    }
    trial::Setup base = contestants.front().setup;
    if (options.baselines >= BaselineSet::costs) {
        Comparison::Baselines& b = all.baselines.emplace();
        const bool pooled = !base.fleet.pools.empty();
        if (pooled) {
            stages.emplace_back().push_back({0.0, [&](const trial::Watcher&) {
                                                 base = with_best_pools(contestants, all);
                                                 for (const sim::Pool& pool : base.fleet.pools)
                                                     b.pools.push_back(pool.name);
                                             }});
            stages.emplace_back();
        }
        b.never_short.resize(seeds);
        for (std::size_t i = 0; i < seeds; ++i) {
            stages.back().push_back(job_on(base, 1.0, [&, i](const trial::Setup& setup) {
                b.never_short[i] = trial::never_short(setup, options.seed + i);
            }));
        }
        stages.push_back({bounds_job(base, options.seed, b)});
        stages.push_back(tuned_baselines(base, options, options.baselines == BaselineSet::all && !pooled, b));
        add_alternatives(stages.back(), base, options, b);
        stages.emplace_back().push_back(
            job_on(base, 4.0 + static_cast<double>(seeds), [&](const trial::Setup& setup) {
                add_comparable_static(setup, all.policies.front().outcomes.front(), options.seed, b);
            }));
    }
    all.interrupted = !run_stages(stages, options);
    return all;
}

}  // namespace dynaplan::app
