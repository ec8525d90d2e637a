#include "sim/recorded_passes.hpp"

#include <algorithm>

#include "core/plural.hpp"

namespace dynaplan::sim {

namespace {

BinnedTime::Input decode_input(const Work& work) {
    return {static_cast<double>(work.decode_requests), static_cast<double>(work.decode_kv_tokens), 0.0};
}

// Each prefill token attends to the earlier chunks and the cached prefix of its own prompt.
BinnedTime::Input prefill_input(const Work& work, const std::optional<BinnedTime>& decode) {
    const auto tokens = static_cast<double>(work.prefill_tokens);
    const auto prompts = static_cast<double>(std::max<std::int64_t>(work.prefill_requests, 1));
    return {tokens, tokens * static_cast<double>(work.prefill_kv_tokens) / prompts,
            decode ? decode->typical(decode_input(work)) : 0.0};
}

std::string too_few(std::size_t count, const std::string& kind, Mode mode) {
    return "has " + pluralized(count, "pass") + " " + kind + " after warm-up, but mode " +
           std::string{to_string(mode)} + " needs at least " + std::to_string(PassLearner::min_passes);
}

}  // namespace

Seconds RecordedPasses::typical(const Work& work) const {
    if (prefill && work.prefill_tokens > 0) return Seconds{prefill->typical(prefill_input(work, decode))};
    return Seconds{decode ? decode->typical(decode_input(work)) : 0.0};
}

Seconds RecordedPasses::draw(const Work& work, Random& random) const {
    if (prefill && work.prefill_tokens > 0)
        return Seconds{prefill->draw(prefill_input(work, decode), random)};
    return Seconds{decode ? decode->draw(decode_input(work), random) : 0.0};
}

void PassLearner::add(const Fpm& fpm) {
    const Pass pass{work_of(fpm.pass.scheduled), fpm.pass.wall_time};
    if (!(pass.seconds > 0.0 && pass.seconds <= max_wall_time)) return;
    if (pass.work.prefill_tokens <= 0 && pass.work.decode_requests <= 0) return;
    if (++passes_of_engine_[{fpm.worker_id, fpm.dp_rank}] <= warmup_passes) return;
    Reservoir& reservoir = pass.work.prefill_tokens > 0 ? prefill_ : decode_;
    ++reservoir.seen;
    if (reservoir.kept.size() < max_passes) {
        reservoir.kept.push_back(pass);
    } else if (const std::uint64_t place = random_.bits() % reservoir.seen; place < max_passes) {
        reservoir.kept[place] = pass;
    }
}

Result<std::shared_ptr<const RecordedPasses>> PassLearner::learn(Mode mode) const {
    const bool knows_decode = decode_.kept.size() >= min_passes;
    const bool knows_prefill = prefill_.kept.size() >= min_passes;
    if (!knows_decode && mode != Mode::prefill) {
        return failure(too_few(decode_.kept.size(), "without prefill", mode) +
                       (knows_prefill ? "; add a recording of a decode engine or use mode prefill" : ""));
    }
    if (!knows_prefill && mode != Mode::decode) {
        return failure(too_few(prefill_.kept.size(), "with prefill", mode) +
                       (knows_decode ? "; add a recording of a prefill engine or use mode decode" : ""));
    }
    RecordedPasses learned;
    std::map<std::string, std::int64_t> ranks;
    for (const auto& [engine, passes] : passes_of_engine_)
        learned.ranks = std::max(learned.ranks, ++ranks[engine.first]);
    if (knows_decode) {
        std::vector<BinnedTime::Sample> samples;
        samples.reserve(decode_.kept.size());
        for (const Pass& p : decode_.kept) samples.push_back({decode_input(p.work), p.seconds});
        learned.decode.emplace(std::move(samples), BinnedTime::Tail::trend);
    }
    if (knows_prefill) {
        std::vector<BinnedTime::Sample> samples;
        samples.reserve(prefill_.kept.size());
        for (const Pass& p : prefill_.kept)
            samples.push_back({prefill_input(p.work, learned.decode), p.seconds});
        learned.prefill.emplace(std::move(samples), BinnedTime::Tail::proportional);
    }
    return std::make_shared<const RecordedPasses>(std::move(learned));
}

}  // namespace dynaplan::sim
