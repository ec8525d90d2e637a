#include "replay/shadow_run.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "plan/planner_state.hpp"

namespace dynaplan::replay {

namespace {

ScalingTarget recommendation_of(const Effect& tick) {
    const auto& counts = std::get<DiagnosticsReport>(tick.body).recommended;
    return {counts.prefill, counts.decode};
}

}  // namespace

void ShadowRun::restart() {
    replayed_.clear();
    recorded_.clear();
}

void ShadowRun::take_event(plan::Planner& planner, const Event& event) {
    for (const Effect& tick : replayed_) compare(tick.at, {}, recommendation_of(tick));
    plan::StoredState::make_advisory(planner);
    replayed_ = planner.step(event);
    std::erase_if(replayed_,
                  [](const Effect& e) { return !std::holds_alternative<DiagnosticsReport>(e.body); });
    report_.take(event, {});
}

void ShadowRun::take_effect(plan::Planner& planner, std::string_view line) {
    Result<Effect> effect = reader_.read(line);
    if (!effect) return;
    if (const auto* scale = std::get_if<ScaleTo>(&effect->body)) {
        plan::StoredState::adopt(planner, *scale);
        recorded_ = {*effect};
    }
    auto* tick = std::get_if<DiagnosticsReport>(&effect->body);
    if (tick == nullptr) return;
    const TimePoint at = effect->at;
    ScalingTarget replayed;
    if (const auto own = std::ranges::find(replayed_, at, &Effect::at); own != replayed_.end()) {
        replayed = recommendation_of(*own);
        tick->why = std::get<DiagnosticsReport>(own->body).why;
        replayed_.erase(own);
    }
    compare(at, recommendation_of(*effect), replayed);
    recorded_.push_back(std::move(*effect));
    report_.take(Event{at, TickDue{}}, std::exchange(recorded_, {}));
}

void ShadowRun::compare(TimePoint at, const ScalingTarget& recorded, const ScalingTarget& replayed) {
    const bool continues = std::exchange(last_tick_differed_, recorded != replayed);
    if (recorded == replayed) return;
    if (!continues || changes_.back().recorded != recorded || changes_.back().replayed != replayed)
        changes_.push_back({at, at, 0, recorded, replayed});
    changes_.back().last = at;
    ++changes_.back().ticks;
}

}  // namespace dynaplan::replay
