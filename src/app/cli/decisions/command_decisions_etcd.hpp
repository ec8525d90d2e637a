// Decisions on the keys that existing schedulers of Dynamo's virtual connector use (specification, connectors
// 1.1 and 1.6, V-11): num_prefill_workers, num_decode_workers, decision_id, and scaled_decision_id, which is
// the acknowledgement.
//
// The keys hold the newest decision only, without its reason, and know no failure: a decision that could not
// be carried out stays open until the planner's time-out. An acknowledgement is written without a lease, so
// that it outlives us, never lowers the number that is there, and never names a decision that was not
// published.
#pragma once

#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

#include "app/cli/decisions/command_decisions_source.hpp"
#include "net/etcd/etcd_client.hpp"

namespace dynaplan::app {

std::unique_ptr<DecisionSource> etcd_source(boost::asio::io_context&, net::EtcdClient,
                                            const std::string& name_space);

}  // namespace dynaplan::app
