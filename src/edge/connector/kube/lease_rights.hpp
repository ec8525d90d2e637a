// The start-up check of whether this account may use a Lease.
#pragma once

#include <string>

#include "connector/kube/lease_record.hpp"
#include "connector/kube/pool_source.hpp"
#include "core/result.hpp"
#include "net/kube/kube_client.hpp"

namespace dynaplan::connector {

// Why the account may not use the Lease, with the remedy; empty if it may. Blocks, and changes nothing on the
// server. Fails for an invalid name, or if the server gives no clear answer. The account must be able to read
// `graph`, or the workloads if any are named.
[[nodiscard]] Result<std::string> lease_denial(const net::KubeAccess&, const net::KubeClientOptions&,
                                               const LeaseAddress&, const wire::GraphAddress& graph,
                                               const WorkloadOptions&);

}  // namespace dynaplan::connector
