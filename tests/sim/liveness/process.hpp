// One planner process: the service and, if it scales the fleet itself, the fleet driver. It shares the store
// with a standby.
#pragma once

#include <cmath>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "decision/memory_store.hpp"
#include "runtime/fleet_driver.hpp"
#include "runtime/service.hpp"

namespace dynaplan::liveness {

struct FaultyStore {
    decision::MemoryStore memory;
    std::optional<decision::CommitResult> refusal;  // of new decisions
    bool slow = false;                              // reads wait for Process::answer_read()
};

class Process final : private port::Clock, private port::Journal, private decision::DecisionStore {
public:
    // `fleet` is null if a scheduler applies the decisions.
    Process(plan::Planner core, FaultyStore& store, port::Fleet* fleet, TimePoint start)
        : store_{store},
          now_{start},
          service{
              std::move(core), {decision::TimeoutFrom::publication, Seconds{150.0}}, {*this, *this, bus_}} {
        service.write_to(*this);
        if (fleet != nullptr) driver.emplace(service, *fleet, [](bool, const std::string&) {});
    }

    void feed(Event event) {
        now_ = std::max(now_, event.at);
        const auto* inventory = std::get_if<InventoryRead>(&event.body);
        if (driver && inventory != nullptr) return driver->observe(*inventory);
        if (std::holds_alternative<TickDue>(event.body)) return service.wake();
        service.take(event);
    }
    runtime::Service& at(TimePoint now) {
        now_ = std::max(now_, now);
        return service;
    }
    void answer_read(TimePoint now) {
        if (std::exchange(reading_, false))
            at(now).store_read(store_.memory.read().value_or(decision::ReadAnswer{}));
    }
    [[nodiscard]] const decision::DecisionRecord* open() const { return service.coordinator().open(); }
    [[nodiscard]] const DiagnosticsReport& last_tick() const {
        static const DiagnosticsReport none;
        const auto& report = service.diagnostics();
        return report ? *report : none;
    }

private:
    [[nodiscard]] TimePoint now() const override { return now_; }
    [[nodiscard]] std::int64_t wall_ms() const override { return std::llround(seconds_of(now_) * 1000.0); }

    void append_event(const Event& event) override {
        if (std::holds_alternative<DecisionRefused>(event.body) && service.coordinator().restored())
            refusals.push_back(service.planner().holds(event.at));
    }
    void append_effect(const Effect& effect) override {
        if (const auto* wanted = std::get_if<TrafficWanted>(&effect.body)) traffic_wanted = wanted->window;
    }
    [[nodiscard]] port::JournalState state() const override { return {}; }
    [[nodiscard]] std::uint64_t dropped() const override { return 0; }

    std::optional<decision::ReadAnswer> read() override {
        reading_ = store_.slow && !service.coordinator().restored();
        return reading_ ? std::nullopt : store_.memory.read();
    }
    std::optional<decision::CommitAnswer> commit(const decision::Transaction& t) override {
        auto refusal = t.current ? store_.refusal : std::nullopt;
        if (t.current && !refusal && driver) refusal = driver->admit(t);
        if (refusal) return decision::CommitAnswer{*refusal, 0, std::nullopt};
        return store_.memory.commit(t);
    }

    FaultyStore& store_;
    TimePoint now_;
    port::BusCounts bus_;
    bool reading_ = false;

public:
    runtime::Service service;
    std::optional<runtime::FleetDriver> driver;
    std::optional<Seconds> traffic_wanted;
    std::vector<std::vector<Hold>> refusals;  // the holds right after each refused proposal
};

}  // namespace dynaplan::liveness
