// Gathers the facts for the conditions of one model, and remembers since when each has held.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "explain/model_conditions.hpp"
#include "runtime/api/state_json.hpp"
#include "runtime/service.hpp"

namespace dynaplan::runtime {

class ConditionWatch {
public:
    ConditionWatch(const Service& service, const Surroundings& around) : service_{service}, around_{around} {}

    // The worst first, with Unix times. `found` is what the program around the planner knows, likewise.
    // Call it at least every few seconds.
    [[nodiscard]] explain::Conditions look(explain::Conditions found, bool shares_budget);

private:
    struct Hearing {
        std::optional<TimePoint> until;  // when an engine was last heard, or none had to be
        bool has_heard = false;          // since the role last had no replicas
    };
    [[nodiscard]] std::optional<TimePoint> silent_since(Role, const std::vector<Hold>&);
    [[nodiscard]] std::optional<explain::UnappliedOrders> unapplied() const;
    [[nodiscard]] std::optional<explain::Shortfall> shortfall(Role);
    [[nodiscard]] std::string refused_messages();
    void add_sources(explain::ModelFacts&) const;
    [[nodiscard]] Seconds unix_offset() const;

    const Service& service_;
    const Surroundings& around_;
    PerRole<Hearing> hearing_;
    struct Shortage {
        Replicas ready{};
        std::optional<TimePoint> since;  // when a replica last came
    };
    PerRole<Shortage> shortages_;
    struct Refusals {
        port::BusCounts::ByCause counts;
        std::string cause;  // the last whose count grew
        std::optional<TimePoint> at;
    };
    Refusals refusals_;
    std::map<std::string, TimePoint> since_;  // by key
};

}  // namespace dynaplan::runtime
