// What an operator sees at /v1/state (DESIGN 6): readiness, inventory, engines, holds with reason and
// deadline, the newest decision, and the health of bus, store and journal. Served from the first moment on.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "explain/model_conditions.hpp"
#include "port/bus_counts.hpp"
#include "port/journal.hpp"
#include "runtime/service.hpp"

namespace dynaplan::runtime {

// What discovery knows.
struct DiscoveryView {
    std::string_view backend;
    bool stale = false;  // the store is away: what was known stays
    std::string reason;
    PerRole<std::int64_t> workers;
    std::vector<std::string> remarks;
    std::map<std::string, std::uint64_t, std::less<>> refused;  // records that were not used, by cause
    std::string model;                          // that the workers serve; empty if it is unknown
    std::vector<explain::StuckEngine> stuck{};  // whose pages show requests, and no work
};

// Who carries decisions out where that is no external scheduler.
struct FleetView {
    std::string_view environment;  // "kubernetes"
    std::string place;             // "namespace/graph"
    std::string reason;            // why it takes no decision now; empty when it does
    std::string last;              // what became of the last decision; empty before the first
    std::string refusal{};         // why it has refused the last proposal, while that lasts
    std::string failure{};         // why the last decision that failed did so
    bool sees_pods = false;
};

// The source of `latency` and `unserved` events.
struct FrontendView {
    std::string source;                  // empty: none
    std::size_t read = 0;                // frontends that deliver pages
    std::string reason;                  // why one does not
    std::string wakes_on{};              // the series that would wake a fleet at zero; empty if none would
    std::optional<Seconds> quiet_for{};  // since the last request; empty before the first
};

// What the state shows and the service does not know.
struct Surroundings {
    std::string listen;         // the address that is really served
    std::string bus;            // "zmq engine", ...
    std::string store;          // "file", ...
    bool token_needed = false;  // by calls that change something
    std::function<DiscoveryView()> discovery;
    std::function<FleetView()> fleet;
    std::function<FrontendView()> frontend{};
    std::function<FrontendView()> gateway{};
    std::function<explain::Conditions()> conditions = [] {
        return explain::Conditions{};
    };  // the worst first
};

[[nodiscard]] std::string state_json(const Service&, const Surroundings&, const port::BusCounts&,
                                     const port::Journal&);
// {"missing": [...]}
[[nodiscard]] std::string missing_json(const std::vector<Missing>&);

}  // namespace dynaplan::runtime
