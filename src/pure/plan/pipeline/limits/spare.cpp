#include "plan/pipeline/limits/spare.hpp"

#include <algorithm>

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr Seconds longest_wait_for_gpus{180.0};  // a new node takes about as long

}  // namespace

OnNodes SpareStage::run(const NodeChoice& choice, const NodeTerms& terms, TimePoint now) {
    const Replicas kept = std::min({terms.kept, choice.desired, choice.most});
    const Replicas room = std::max({choice.desired, choice.at_once, terms.room.value_or(choice.decided)});
    waits_since_ = choice.decided > room ? std::optional{waits_since_.value_or(now)} : std::nullopt;

    OnNodes out{std::nullopt, {std::min(choice.needed, choice.decided), choice.decided}};
    if (kept > choice.decided) out.changed = {kept, Reason::spare_kept};
    const Seconds longest_wait = choice.misses ? Seconds{longest_own_wait_s} : longest_wait_for_gpus;
    if (waits_since_ && now - *waits_since_ < longest_wait) {
        out.changed = {room, Reason::awaiting_gpus};
        out.wait = {choice.role, Reason::awaiting_gpus, *waits_since_, *waits_since_ + longest_wait};
    }
    if (terms.kept > Replicas{0}) out.ask.spare = std::max(kept, choice.decided) - out.ask.needed;
    if (out.ask.spare > Replicas{0}) {
        without_spare_ = out.ask.needed;
    } else if (!choice.is_held || choice.decided != choice.desired) {
        without_spare_.reset();
    }
    return out;
}

}  // namespace dynaplan::plan::pipeline
