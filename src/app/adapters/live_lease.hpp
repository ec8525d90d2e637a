// Leader election on Kubernetes, around a file or memory store (docs/guides/high-availability.md).
//
// A decision counts once it is in the Lease. The wrapped store gets a copy and keeps the history. Only the
// holder of that store's lock is a candidate, so replicas on one volume never split the lock and the Lease.
#pragma once

#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

#include "app/adapters/live_store.hpp"
#include "app/config/config_load.hpp"
#include "core/result.hpp"

namespace dynaplan::app {

// Which rights on the Lease are missing; empty if none is. That fails if kubernetes.leader_election is true.
// Blocks.
Result<std::string> check_lease_rights(const AppConfig&);

// `denial`: from check_lease_rights().
Result<std::unique_ptr<LiveStore>> with_lease(boost::asio::io_context&, const LoadedConfig&,
                                              const std::string& denial, std::unique_ptr<LiveStore> local);

}  // namespace dynaplan::app
