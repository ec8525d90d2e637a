// Policies against the same simulated fleets, side by side on all processors, and beside them the fleets that
// they are measured against (trial/foresight). The outcome does not depend on how many threads there are.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "app/cli/simulate/stated_baseline.hpp"
#include "trial/foresight.hpp"
#include "trial/hpa.hpp"
#include "trial/trial.hpp"

namespace dynaplan::app {

struct Contestant {
    std::string name;
    trial::Setup setup;                  // matched
    std::optional<std::string> alone{};  // the pool that has its role to itself
};

// Each includes the ones before it.
enum class BaselineSet : std::uint8_t {
    none,
    pools,  // each pool alone
    costs,  // fixed fleets, KEDA and the HPAs
    all,    // without pools also Dynamo's planner, the best static fleet and the oracle
};

struct RunOptions {
    std::uint64_t seed = 1;    // the first
    std::int64_t seeds = 3;    // one after the other from it
    std::int64_t threads = 0;  // 0: as many as there are processors
    BaselineSet baselines = BaselineSet::all;
    Seconds progress_interval{30.0};  // between two lines, if standard error is no terminal
    std::optional<StatedBaseline> against{};
};

inline constexpr double usual_utilization = 0.7;

// One outcome for each seed.
using Outcomes = std::vector<trial::Outcome>;

struct Comparison {
    struct Policy {
        std::string name;
        Outcomes outcomes;
    };
    struct Baselines {
        Outcomes never_short;  // the only baseline that ignores the limits
        Outcomes largest;      // the static fleet at the others' maximums
        Outcomes clairvoyant;  // this and the next may be empty
        std::vector<trial::StaticFleet> best_static;
        std::vector<trial::StaticFleet> comparable_static;  // matches the first policy's attainment
        std::vector<trial::StaticFleet> fixed;              // the smallest that reaches `fixed_goal`
        double fixed_goal = 0.0;  // slo_attainment, or less if the largest fleet misses that
        std::vector<trial::StaticFleet> stated_fixed;  // this and the next are empty unless stated
        std::vector<trial::HpaRun> stated_hpa;
        std::vector<trial::HpaRun> usual_hpa;
        std::vector<trial::HpaRun> hpa;  // tuned in hindsight
        std::vector<trial::HpaRun> keda_vllm;
        std::vector<trial::HpaRun> keda_llm_d;
        std::vector<std::string> pools;  // that they all use
    };
    std::vector<Policy> policies;
    std::optional<Baselines> baselines;
    bool interrupted = false;  // nothing of the rest is to be used then
};

using RunJob = std::function<void(const trial::Watcher&)>;

// All contestants have the same traffic. Shows progress on standard error.
Comparison compare(const std::vector<Contestant>& contestants, const RunOptions& options);

}  // namespace dynaplan::app
