#include "plan/fleet/roster.hpp"

#include <algorithm>

namespace dynaplan::plan {

bool has_queued_work(const ForwardPass& pass) {
    return pass.queued.num_prefill_requests > 0 || pass.queued.sum_prefill_tokens > 0 ||
           pass.queued.num_decode_requests > 0 || pass.queued.sum_decode_kv_tokens > 0;
}

void RosterRule::take(std::span<const EngineObservation> reported, Replicas ready, TimePoint now,
                      Roster& roster) {
    roster.engines.clear();
    roster.workers = roster.silent = roster.stuck = 0;
    std::ranges::fill(ranks_, 0);
    std::int64_t ranks_most = 0;
    for (const EngineObservation& e : reported) {
        if (!strict_ && now - e.heard_at >= policy_.engine_silent) {
            ++roster.silent;
        } else if (!strict_ && has_queued_work(e.pass) && now - e.advanced_at >= policy_.engine_stuck) {
            ++roster.stuck;
        } else {
            roster.engines.push_back(&e);
            const std::size_t worker = number_of(e.worker);
            if (worker >= ranks_.size()) ranks_.resize(worker + 1);
            if (ranks_[worker]++ == 0) ++roster.workers;
            ranks_most = std::max(ranks_most, ranks_[worker]);
        }
    }
    // All workers have the same number of ranks exactly if none has fewer than the largest number.
    roster.mismatch =
        strict_ && (roster.workers != ready.count() || std::ssize(reported) != roster.workers * ranks_most);
}

}  // namespace dynaplan::plan
