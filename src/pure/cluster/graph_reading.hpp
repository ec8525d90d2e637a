// What a DynamoGraphDeployment takes from a budget over several of them (connectors specification 3.2; rules
// K-6, G-3). Any thread.
#pragma once

#include "core/graph.hpp"
#include "wire/kube/graph_pools.hpp"

namespace dynaplan::cluster {

// All of its pools. One that serves a role must say how many GPUs a pod has; of the others, such as a
// frontend, none are meant where none are written.
GraphReading reading_of(const GraphId&, const wire::WorkerGraph&);

}  // namespace dynaplan::cluster
