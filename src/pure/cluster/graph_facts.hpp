// What a planner must know of a DynamoGraphDeployment before it scales it: which pool serves a role, the
// model, the GPUs of a replica; and all that is wrong with the graph at once (connectors specification 2.3
// to 2.6, rules K-3 to K-7).
//
// What is wrong is a value, so that callers can tell kinds apart; text_of() says it to people. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "core/role.hpp"
#include "core/units.hpp"
#include "wire/kube/graph_pools.hpp"

namespace dynaplan::cluster {

enum class GraphFault : std::uint8_t {
    role_not_found,       // no pool serves it
    role_duplicate,       // several say that they do
    model_not_found,      // no pool's arguments name one
    model_mismatch,       // prefill and decode serve different ones
    user_model_mismatch,  // the graph serves another one than the configuration names
    gpus_not_given,
    gpus_invalid,    // no whole number above 0
    no_targets,      // a scaling request for nobody
    target_invalid,  // one that names a role twice, or a count below 0
};

struct GraphProblem {
    GraphFault fault{};
    std::optional<Role> role;
    std::vector<std::string>
        names;            // pools, sorted; or two models: prefill's and decode's, found and expected
    std::string written;  // GPUs as the graph writes them
    bool operator==(const GraphProblem&) const = default;
};
std::string text_of(const GraphProblem&);

template <class T>
using GraphResult = tl::expected<T, GraphProblem>;

// Whom the planner looks for: the roles of its mode, and under which names a backend's pools go where the
// graph does not say what they are for.
struct WantedPools {
    PerRole<bool> needed{true, true};
    PerRole<std::string> fallback_name;
};

GraphResult<const wire::GraphPool*> pool_of(const wire::WorkerGraph&, Role, std::string_view fallback_name);

// The model of the roles that are needed, as the graph spells it. The configured name, in lower case, stands
// in where the graph does not give one; where it does, the two must agree but for upper and lower case.
GraphResult<std::string> model_of(const wire::WorkerGraph&, const WantedPools&,
                                  const std::optional<std::string>& configured);

// Everything that keeps this graph from being scaled: pools and model. GPUs may come from the configuration,
// so that they are not among it.
std::vector<GraphProblem> problems_of(const wire::WorkerGraph&, const WantedPools&,
                                      const std::optional<std::string>& configured_model);

}  // namespace dynaplan::cluster
