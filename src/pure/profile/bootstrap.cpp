#include "profile/bootstrap.hpp"

#include <algorithm>
#include <cmath>

namespace dynaplan::profile {

std::vector<ForwardPass> bootstrap_passes(const PrefillSweep& sweep) {
    std::vector<ForwardPass> passes;
    passes.reserve(sweep.points.size());
    for (const PrefillPoint& p : sweep.points) {
        ForwardPass& pass = passes.emplace_back();
        pass.wall_time = Seconds{p.ttft}.count();
        pass.scheduled.num_prefill_requests = 1;
        pass.scheduled.sum_prefill_tokens = static_cast<std::int64_t>(std::trunc(p.isl));
    }
    return passes;
}

std::vector<ForwardPass> bootstrap_passes(const DecodeSweep& sweep, std::int64_t ranks) {
    std::vector<ForwardPass> passes;
    passes.reserve(sweep.points.size());
    const double max_kv_tokens = sweep.max_kv_tokens / static_cast<double>(ranks);
    for (const DecodePoint& p : sweep.points) {
        const double kv_tokens = std::nearbyint(p.kv_usage * max_kv_tokens);  // halves to even
        ForwardPass& pass = passes.emplace_back();
        pass.wall_time = Seconds{p.itl}.count();
        pass.scheduled.num_decode_requests =
            static_cast<std::int64_t>(std::max(1.0, std::nearbyint(kv_tokens / p.context_length)));
        pass.scheduled.sum_decode_kv_tokens = static_cast<std::int64_t>(kv_tokens);
    }
    return passes;
}

PerRole<std::vector<ForwardPass>> bootstrap_passes(Mode mode, const PrefillSweep* prefill,
                                                   const DecodeSweep* decode, AggBootstrap agg,
                                                   std::int64_t ranks) {
    PerRole<std::vector<ForwardPass>> passes;
    if (prefill != nullptr && has_prefill(mode)) passes.prefill = bootstrap_passes(*prefill);
    if (decode != nullptr && has_decode(mode)) passes.decode = bootstrap_passes(*decode, ranks);
    if (prefill != nullptr && mode == Mode::agg && agg == AggBootstrap::both) {
        const std::vector<ForwardPass> prompts = bootstrap_passes(*prefill);
        passes.decode.insert(passes.decode.end(), prompts.begin(), prompts.end());
    }
    return passes;
}

}  // namespace dynaplan::profile
