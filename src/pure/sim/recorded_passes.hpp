// Pass times learned from the FPMs of a real engine. Passes without prefill have one model, and the time that
// prefill adds to a pass has another.
//
// Ranks that run in step all report the time of the slowest. Their waits grow with the load, so only the
// largest pass of each step is learned, and the simulated ranks wait for each other.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/fpm.hpp"
#include "core/result.hpp"
#include "core/role.hpp"
#include "sim/binned_time.hpp"
#include "sim/pass_time.hpp"

namespace dynaplan::sim {

struct RecordedPasses {
    std::optional<BinnedTime> decode;
    std::optional<BinnedTime> prefill;
    std::int64_t ranks = 1;  // of the worker with the most
    bool in_step = false;    // otherwise the times include any waits

    [[nodiscard]] Seconds typical(const Work& work) const;
    [[nodiscard]] Seconds draw(const Work& work, Random& random) const;
};

// Keeps a uniform sample of each kind of pass, so a recording of any length fits in memory.
class PassLearner {
public:
    // The first passes of an engine compile kernels and capture graphs, which does not recur.
    static constexpr std::int64_t warmup_passes = 30;
    static constexpr std::size_t min_passes = 20;
    static constexpr std::size_t max_passes = 50'000;
    static constexpr double max_wall_time = 600.0;

    // Ignores heartbeats, empty passes, implausible times and each engine's warm-up.
    void add(const Fpm& fpm);
    // Fails if there are too few passes of a kind that the mode needs.
    [[nodiscard]] Result<std::shared_ptr<const RecordedPasses>> learn(Mode mode) const;

private:
    struct Pass {
        Work work;
        double seconds = 0.0;
    };
    struct Reservoir {
        std::vector<Pass> kept;
        std::uint64_t seen = 0;
    };
    struct Sample {
        void add(const Pass&);
        Reservoir decode;
        Reservoir prefill;
        Random random{1};
    };
    // Consecutive passes of different ranks of a worker that took equally long.
    struct Step {
        Pass largest;
        std::int64_t fewest_tokens = 0;  // of prefill
        std::set<std::int64_t> ranks;
    };
    void add_to_step(const Fpm&, const Pass&);

    std::map<std::pair<std::string, std::int64_t>, std::int64_t> passes_of_engine_;
    std::map<std::string, Step> steps_;
    Sample passes_;
    Sample largest_;           // of each step
    std::uint64_t waits_ = 0;  // steps in which a rank had less than half of another's prefill
};

}  // namespace dynaplan::sim
