#include "cluster/graph_facts.hpp"

#include <algorithm>

#include "core/text.hpp"
#include "wire/base/json_nearest.hpp"
#include "wire/kube/command_words.hpp"

namespace dynaplan::cluster {

namespace {

bool same_model(std::string_view a, std::string_view b) { return ascii_lower(a) == ascii_lower(b); }

std::string with_quotes(const std::vector<std::string>& names) {
    std::string list;
    for (const std::string& name : names) list += (list.empty() ? "" : ", ") + wire::in_quotes(name);
    return list;
}

std::string name_at(const GraphProblem& problem, std::size_t place) {
    return wire::in_quotes(place < problem.names.size() ? problem.names[place] : std::string{});
}

// The graph's own word, without the configured name. Empty: no pool names a model.
GraphResult<std::optional<std::string>> model_of_pools(const wire::WorkerGraph& graph,
                                                       const WantedPools& wanted) {
    std::optional<std::string> model;
    for (const Role role : all_roles) {
        if (!wanted.needed[role]) continue;
        const auto pool = pool_of(graph, role, wanted.fallback_name[role]);
        if (!pool) return tl::unexpected{pool.error()};
        auto name = wire::model_of_arguments((*pool)->arguments);
        if (!name) continue;
        if (model && !same_model(*model, *name))
            return tl::unexpected{GraphProblem{GraphFault::model_mismatch, {}, {*model, *name}, {}}};
        if (!model) model = std::move(name);
    }
    return model;
}

}  // namespace

std::string text_of(const GraphProblem& problem) {
    const std::string role = problem.role ? std::string{to_string(*problem.role)} : std::string{"any role"};
    switch (problem.fault) {
        case GraphFault::role_not_found:
            return "no pool found for " + role +
                   ": set a pool's subComponentType (v1alpha1) or type (v1beta1) to " + role;
        case GraphFault::role_duplicate:
            return "multiple pools have the role " + role + ": " + with_quotes(problem.names) +
                   "; only one is allowed";
        case GraphFault::model_not_found:
            return "no model name found in pool arguments (--served-model-name, --model-name, --model): set "
                   "model_name";
        case GraphFault::model_mismatch:
            return "model mismatch: prefill serves " + name_at(problem, 0) + ", decode serves " +
                   name_at(problem, 1);
        case GraphFault::user_model_mismatch:
            return "model mismatch: the graph serves " + name_at(problem, 0) + ", but model_name is " +
                   name_at(problem, 1);
        case GraphFault::gpus_not_given:
            return "the " + role + " pool " + name_at(problem, 0) +
                   " has no GPU count: set it in the pool's resources, or set " + role + "_engine_num_gpu";
        case GraphFault::gpus_invalid:
            return "the " + role + " pool " + name_at(problem, 0) + " has an invalid GPU count " +
                   wire::in_quotes(problem.written) + ": must be a positive integer";
        case GraphFault::no_targets: return "a scale request must specify at least one role";
        case GraphFault::target_invalid:
            return "a scale request must specify " + role + " once, with a non-negative replica count";
    }
    return "";
}

GraphResult<const wire::GraphPool*> pool_of(const wire::WorkerGraph& graph, Role role,
                                            std::string_view fallback_name) {
    const wire::PoolsFound found = wire::find_pools(graph, role, fallback_name);
    if (found.size() == 1) return found.front();
    if (found.empty()) return tl::unexpected{GraphProblem{GraphFault::role_not_found, role, {}, {}}};
    GraphProblem problem{GraphFault::role_duplicate, role, {}, {}};
    for (const wire::GraphPool* pool : found) problem.names.push_back(pool->name);
    std::sort(problem.names.begin(), problem.names.end());
    return tl::unexpected{std::move(problem)};
}

GraphResult<std::string> model_of(const wire::WorkerGraph& graph, const WantedPools& wanted,
                                  const std::optional<std::string>& configured) {
    const bool has_configured = configured && !configured->empty();
    const auto found = model_of_pools(graph, wanted);
    if (found && *found) {
        if (has_configured && !same_model(**found, *configured)) {
            return tl::unexpected{
                GraphProblem{GraphFault::user_model_mismatch, {}, {**found, ascii_lower(*configured)}, {}}};
        }
        return **found;
    }
    if (has_configured) return ascii_lower(*configured);
    if (!found) return tl::unexpected{found.error()};
    return tl::unexpected{GraphProblem{GraphFault::model_not_found, {}, {}, {}}};
}

std::vector<GraphProblem> problems_of(const wire::WorkerGraph& graph, const WantedPools& wanted,
                                      const std::optional<std::string>& configured_model) {
    std::vector<GraphProblem> problems;
    for (const Role role : all_roles) {
        if (!wanted.needed[role]) continue;
        const auto pool = pool_of(graph, role, wanted.fallback_name[role]);
        if (!pool) problems.push_back(pool.error());
    }
    const auto model = model_of(graph, wanted, configured_model);
    if (!model) problems.push_back(model.error());
    return problems;
}

}  // namespace dynaplan::cluster
