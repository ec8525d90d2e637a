// Workers out of Kubernetes: keeps a roster up to date with the DynamoWorkerMetadata objects of a namespace
// (event-plane specification 7.8).
//
// A worker counts while its object exists and its pod is ready by the namespace's EndpointSlices; or, where
// each container is a worker of its own (DYN_KUBE_DISCOVERY_MODE=container), while that container is. Both
// are listed and watched (net/kube/kube_watch.hpp). While the API server cannot tell, discovery is stale,
// says why, and the last known workers stay.
//
// It only reads. The loop's thread; client and roster must outlive it. It must not be destroyed by what its
// roster calls.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "discovery/roster.hpp"
#include "discovery/source_state.hpp"
#include "net/kube/kube_client.hpp"
#include "net/kube/kube_watch.hpp"
#include "wire/kube/kube_entries.hpp"

namespace dynaplan::discovery {

enum class KubeMode : std::uint8_t { pod, container };

struct KubeBackendOptions {
    std::string name_space;  // of Kubernetes
    KubeMode mode = KubeMode::pod;
    net::BackoffOptions backoff = net::KubeWatchOptions{}.backoff;
    std::function<double()> random;  // a number in [0, 1), for the spread of the delays
    OnSourceState on_state;
    std::function<void(const std::string&)> on_remark;  // one line for the log: an object that cannot be read
    // A worker's records do not name its pool, but its pod does: by the label of its graph's component, or
    // by a name that begins with that of its workload.
    std::map<std::string, std::string> component_pools{};
    std::map<std::string, std::string> workload_pools{};
};

class KubeBackend {
public:
    // Begins at once; a server that is not there yet is waited for.
    KubeBackend(boost::asio::io_context&, net::KubeClient&, KubeBackendOptions, Roster&);
    KubeBackend(const KubeBackend&) = delete;
    KubeBackend& operator=(const KubeBackend&) = delete;

    // Call after Roster::set_namespaces().
    void scope_changed();

    [[nodiscard]] const SourceState& state() const { return state_; }

private:
    struct Worker {
        std::vector<wire::KubeEntry> entries;
        bool shown = false;  // in the roster
    };
    struct Watched {
        bool listed = false;  // at least once
        std::string trouble;  // while it is stale
        std::unique_ptr<net::KubeWatch> watch;
    };

    void watch(boost::asio::io_context&, net::KubeClient&, Watched&, net::KubeWatchOptions,
               net::KubeWatch::Callbacks);
    void put_worker(const net::KubeObject&);
    void remove_worker(const std::string& name);
    // `source`: the slice or pod that says who is ready.
    void put_ready(const std::string& source, std::vector<std::string> names);
    void put_pod(const net::KubeObject&);
    [[nodiscard]] std::string pool_of(std::string worker) const;
    void show(const std::string& name, const Worker&);
    void settle(const std::string& name);
    void tell_state();

    KubeBackendOptions options_;
    Roster& roster_;
    std::map<std::string, Worker> workers_;
    std::map<std::string, std::vector<std::string>> ready_by_;  // source -> names
    std::map<std::string, int> ready_;                          // name -> how many sources say so
    std::map<std::string, std::string> pod_pools_;
    Watched pods_{true, {}, {}};  // only with component_pools
    Watched metadata_;
    Watched readiness_;
    SourceState state_;
};

}  // namespace dynaplan::discovery
