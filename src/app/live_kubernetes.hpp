// Decisions carried out on Kubernetes while `serve` runs: stands between the coordinator and its store, so
// that no decision is published that the graph cannot take now; carries each published one out and says how
// it ended; and tells the core what the graph says of its replicas.
//
// A decision is acknowledged when the API server has accepted its counts, and failed when it has not.
// Replicas that then start are the core's to wait for (plan/fleet/guard.hpp). One that was open when the last
// process died is carried out again: it sets counts, and does not add to them.
//
// The loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

#include "app/config_load.hpp"
#include "app/kube_start.hpp"
#include "connector/kube_fleet.hpp"
#include "core/result.hpp"
#include "decision/store.hpp"
#include "net/kube_client.hpp"
#include "runtime/service.hpp"
#include "runtime/state_json.hpp"

namespace dynaplan::app {

class LiveKubernetes {
public:
    // The store must outlive it. Fails where there are no credentials.
    static Result<std::unique_ptr<LiveKubernetes>> open(boost::asio::io_context&, const AppConfig&,
                                                        const DeploymentFacts&, const Environment&,
                                                        decision::DecisionStore&);
    virtual ~LiveKubernetes() = default;
    LiveKubernetes(const LiveKubernetes&) = delete;
    LiveKubernetes& operator=(const LiveKubernetes&) = delete;

    // The store as the coordinator is to see it.
    [[nodiscard]] virtual decision::DecisionStore& store() = 0;
    // `on_workers_moved`: workers of a new generation register in another namespace of Dynamo's, which is
    // named.
    virtual void start(runtime::Service&, std::function<void(std::string name_space)> on_workers_moved) = 0;
    // To be called after each change of the service: there may be a decision to carry out.
    virtual void look() = 0;
    // No more decisions are carried out.
    virtual void stop() = 0;

    [[nodiscard]] virtual runtime::FleetView view() const = 0;
    [[nodiscard]] virtual const connector::KubeFleet& fleet() const = 0;
    [[nodiscard]] virtual const net::KubeCounts& requests() const = 0;

protected:
    LiveKubernetes() = default;
};

}  // namespace dynaplan::app
