// The names that the golden vectors give to the faults of a graph.
#pragma once

#include <string_view>

#include "cluster/graph_facts.hpp"

namespace dynaplan::cluster {

inline std::string_view to_string(GraphFault fault) {
    switch (fault) {
        case GraphFault::role_not_found: return "sub_component_not_found";
        case GraphFault::role_duplicate: return "duplicate_sub_component";
        case GraphFault::model_not_found: return "model_name_not_found";
        case GraphFault::model_mismatch: return "deployment_model_name_mismatch";
        case GraphFault::user_model_mismatch: return "user_model_name_mismatch";
        case GraphFault::gpus_not_given: return "gpu_count_not_found";
        case GraphFault::gpus_invalid: return "gpu_count_invalid";
        case GraphFault::no_targets: return "empty_target_replicas";
        case GraphFault::target_invalid: return "invalid_target";
    }
    return "";
}

}  // namespace dynaplan::cluster
