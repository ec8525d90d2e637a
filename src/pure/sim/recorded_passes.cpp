#include "sim/recorded_passes.hpp"

#include <algorithm>
#include <cmath>
#include <tuple>

#include "core/plural.hpp"

namespace dynaplan::sim {

namespace {

bool is_empty(const Work& work) { return work.prefill_tokens <= 0 && work.decode_requests <= 0; }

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

void PassLearner::Sample::add(const Pass& pass) {
    if (is_empty(pass.work)) return;
    Reservoir& reservoir = pass.work.prefill_tokens > 0 ? prefill : decode;
    ++reservoir.seen;
    if (reservoir.kept.size() < max_passes) {
        reservoir.kept.push_back(pass);
    } else if (const std::uint64_t place = random.bits() % reservoir.seen; place < max_passes) {
        reservoir.kept[place] = pass;
    }
}

void PassLearner::add(const Fpm& fpm) {
    const Pass pass{work_of(fpm.pass.scheduled), fpm.pass.wall_time};
    if (!(pass.seconds > 0.0 && pass.seconds <= max_wall_time)) return;
    if (!is_empty(pass.work) && ++passes_of_engine_[{fpm.worker_id, fpm.dp_rank}] <= warmup_passes) return;
    passes_.add(pass);
    add_to_step(fpm, pass);
}

void PassLearner::add_to_step(const Fpm& fpm, const Pass& pass) {
    constexpr double jitter = 0.1;
    const auto size = [](const Work& w) {
        return std::tie(w.prefill_tokens, w.decode_requests, w.decode_kv_tokens);
    };
    Step& step = steps_[fpm.worker_id];
    if (step.ranks.contains(fpm.dp_rank) ||
        std::abs(pass.seconds - step.largest.seconds) > jitter * pass.seconds) {
        largest_.add(step.largest);
        waits_ += step.fewest_tokens < step.largest.work.prefill_tokens / 2 ? 1 : 0;
        step = {pass, pass.work.prefill_tokens, {}};
    }
    step.ranks.insert(fpm.dp_rank);
    step.fewest_tokens = std::min(step.fewest_tokens, pass.work.prefill_tokens);
    if (size(pass.work) > size(step.largest.work)) step.largest = pass;
}

Result<std::shared_ptr<const RecordedPasses>> PassLearner::learn(Mode mode) const {
    RecordedPasses learned;
    learned.in_step = 2 * waits_ > largest_.prefill.seen &&
                      std::min(largest_.decode.seen, largest_.prefill.seen) >= min_passes;
    const Sample& sample = learned.in_step ? largest_ : passes_;
    const bool knows_decode = sample.decode.kept.size() >= min_passes;
    const bool knows_prefill = sample.prefill.kept.size() >= min_passes;
    if (!knows_decode && mode != Mode::prefill) {
        return failure(too_few(sample.decode.kept.size(), "without prefill", mode) +
                       (knows_prefill ? "; add a recording of a decode engine or use mode prefill" : ""));
    }
    if (!knows_prefill && mode != Mode::decode) {
        return failure(too_few(sample.prefill.kept.size(), "with prefill", mode) +
                       (knows_decode ? "; add a recording of a prefill engine or use mode decode" : ""));
    }
    std::map<std::string, std::int64_t> ranks;
    for (const auto& [engine, passes] : passes_of_engine_)
        learned.ranks = std::max(learned.ranks, ++ranks[engine.first]);
    if (knows_decode) {
        std::vector<BinnedTime::Sample> samples;
        samples.reserve(sample.decode.kept.size());
        for (const Pass& p : sample.decode.kept) samples.push_back({decode_input(p.work), p.seconds});
        learned.decode.emplace(std::move(samples), BinnedTime::Tail::trend);
    }
    if (knows_prefill) {
        std::vector<BinnedTime::Sample> samples;
        samples.reserve(sample.prefill.kept.size());
        for (const Pass& p : sample.prefill.kept)
            samples.push_back({prefill_input(p.work, learned.decode), p.seconds});
        learned.prefill.emplace(std::move(samples), BinnedTime::Tail::proportional);
    }
    return std::make_shared<const RecordedPasses>(std::move(learned));
}

}  // namespace dynaplan::sim
