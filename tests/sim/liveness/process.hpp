// One planner process: the core and its coordinator, on a store that it shares with a standby.
#pragma once

#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "decision/coordinator.hpp"
#include "decision/memory_store.hpp"
#include "plan/planner.hpp"

namespace dynaplan::liveness {

class FaultyStore final : public decision::DecisionStore {
public:
    std::optional<decision::ReadAnswer> read() override { return memory.read(); }
    std::optional<decision::CommitAnswer> commit(const decision::Transaction& t) override {
        if (refusal && t.current) return decision::CommitAnswer{*refusal, 0, std::nullopt};
        return memory.commit(t);
    }

    decision::MemoryStore memory;
    std::optional<decision::CommitResult> refusal;  // of new decisions
};

struct Process {
    Process(plan::Planner core, FaultyStore& store)
        : planner{std::move(core)},
          coordinator{store, {decision::TimeoutFrom::publication, Seconds{150.0}}} {}

    static std::int64_t wall_ms(TimePoint at) { return static_cast<std::int64_t>(seconds_of(at) * 1000.0); }

    void feed(const Event& event) {
        for (const Effect& effect : planner.step(event)) {
            if (const auto* scale = std::get_if<ScaleTo>(&effect.body)) {
                feed(coordinator.propose(*scale, event.at, wall_ms(event.at)));
            } else if (const auto* report = std::get_if<DiagnosticsReport>(&effect.body)) {
                last_tick = *report;
            } else if (const auto* wanted = std::get_if<TrafficWanted>(&effect.body)) {
                traffic_wanted = wanted->window;
            }
        }
    }
    void feed(const decision::Events& events) {
        for (const Event& event : events) {
            feed(event);
            if (std::holds_alternative<DecisionRefused>(event.body))
                refusals.push_back(planner.holds(event.at));
        }
    }
    void lead(bool leading, TimePoint now) {
        feed(Event{now, LeaderChanged{leading}});
        if (leading) feed(coordinator.restore(now, wall_ms(now)));
    }

    plan::Planner planner;
    decision::Coordinator coordinator;
    DiagnosticsReport last_tick;
    std::optional<Seconds> traffic_wanted;
    std::vector<std::vector<Hold>> refusals;  // the holds right after each refused proposal
};

}  // namespace dynaplan::liveness
