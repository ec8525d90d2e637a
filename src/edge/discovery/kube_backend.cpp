#include "discovery/kube_backend.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "wire/kube/kube_api.hpp"

namespace dynaplan::discovery {

namespace {

constexpr const char* component_label = "nvidia.com/dynamo-component";

net::KubeWatchOptions options_of(const KubeBackendOptions& from, const std::string& group,
                                 const std::string& resource) {
    net::KubeWatchOptions options;
    options.path = group + "/namespaces/" + wire::path_segment(from.name_space) + '/' + resource;
    options.resource = resource;
    options.backoff = from.backoff;
    return options;
}

// Keeps `known`, a map by name, in step with a watch. Who replaces another joins before that one leaves.
net::KubeWatch::Callbacks mirror(const auto& known, auto put, auto remove) {
    const auto reconcile = [&known, put, remove](const std::vector<net::KubeObject>& listing) {
        std::set<std::string> gone;
        for (const auto& entry : known) gone.insert(entry.first);
        for (const net::KubeObject& object : listing) {
            gone.erase(object.name);
            put(object);
        }
        for (const std::string& name : gone) remove(name);
    };
    return {reconcile, put, remove, {}};
}

}  // namespace

KubeBackend::KubeBackend(boost::asio::io_context& io, net::KubeClient& client, KubeBackendOptions options,
                         Roster& roster)
    : options_{std::move(options)}, roster_{roster} {
    watch(io, client, metadata_, options_of(options_, "/apis/nvidia.com/v1alpha1", "dynamoworkermetadatas"),
          mirror(
              workers_, [this](const net::KubeObject& object) { put_worker(object); },
              [this](const std::string& name) { remove_worker(name); }));

    const bool by_pod = options_.mode == KubeMode::pod;
    const auto names_in = by_pod ? wire::ready_pods : wire::ready_containers;
    const auto put = [this, names_in](const net::KubeObject& object) {
        put_ready(object.name, names_in(object.json));
    };
    watch(io, client, readiness_,
          by_pod ? options_of(options_, "/apis/discovery.k8s.io/v1", "endpointslices")
                 : options_of(options_, "/api/v1", "pods"),
          mirror(ready_by_, put, [this](const std::string& source) { put_ready(source, {}); }));

    state_.reason = "discovery: " + metadata_.trouble;
    metadata_.watch->start();
    readiness_.watch->start();
    if (options_.component_pools.empty()) return;

    net::KubeWatchOptions labelled = options_of(options_, "/api/v1", "pods");
    labelled.label_selector = component_label;
    pods_.listed = false;
    watch(io, client, pods_, std::move(labelled),
          mirror(
              pod_pools_, [this](const net::KubeObject& pod) { put_pod(pod); },
              [this](const std::string& name) { pod_pools_.erase(name); }));
    pods_.watch->start();
}

void KubeBackend::put_pod(const net::KubeObject& pod) {
    const auto pool = options_.component_pools.find(wire::label_of(pod.json, component_label));
    if (pool == options_.component_pools.end() || !pod_pools_.emplace(pod.name, pool->second).second) return;
    for (auto at = workers_.lower_bound(pod.name); at != workers_.end() && at->first.starts_with(pod.name);
         ++at) {
        if (at->second.shown) show(at->first, at->second);
    }
}

// A worker is named POD or POD-CONTAINER, and a pod WORKLOAD-SUFFIX. The longest match wins.
std::string KubeBackend::pool_of(std::string worker) const {
    if (const auto pod = pod_pools_.find(worker); pod != pod_pools_.end()) return pod->second;
    const auto& pools = options_.component_pools.empty() ? options_.workload_pools : pod_pools_;
    for (auto dash = worker.rfind('-'); dash != std::string::npos; dash = worker.rfind('-')) {
        worker.resize(dash);
        if (const auto found = pools.find(worker); found != pools.end()) return found->second;
    }
    return {};
}

void KubeBackend::show(const std::string& name, const Worker& worker) {
    const std::string pool = pool_of(name);
    for (const wire::KubeEntry& entry : worker.entries) roster_.put(entry.key, entry.value, pool);
}

void KubeBackend::scope_changed() {
    for (const auto& [name, worker] : workers_) {
        if (worker.shown) show(name, worker);
    }
}

void KubeBackend::watch(boost::asio::io_context& io, net::KubeClient& client, Watched& entry,
                        net::KubeWatchOptions options, net::KubeWatch::Callbacks callbacks) {
    entry.trouble = client.server() + " has not responded yet";
    callbacks.on_listing =
        [this, &entry, take = std::move(callbacks.on_listing)](const std::vector<net::KubeObject>& listing) {
            take(listing);
            entry.listed = true;
            if (&entry == &pods_) {
                for (const auto& [name, worker] : workers_) settle(name);
            }
            entry.trouble.clear();
            tell_state();
        };
    callbacks.on_resumed = [this, &entry] {
        entry.trouble.clear();
        tell_state();
    };
    callbacks.on_stale = [this, &entry](const net::KubeFailure& why) {
        entry.trouble = why.message;
        tell_state();
    };
    entry.watch = std::make_unique<net::KubeWatch>(io, client, std::move(options), options_.random,
                                                   std::move(callbacks));
}

void KubeBackend::put_worker(const net::KubeObject& object) {
    auto read = wire::parse_kube_entries(object.json);
    const std::uint64_t skipped = read ? read->skipped : 1;
    if (skipped > 0 && options_.on_remark) {
        options_.on_remark("discovery: DynamoWorkerMetadata " + object.name + ": " +
                           (read ? std::to_string(skipped) + " of its records could not be parsed; skipped"
                                 : read.error().message + "; skipped"));
    }
    // An object that cannot be read says nothing new of its worker.
    if (!read) return;
    Worker& worker = workers_[object.name];
    if (worker.shown) {
        for (const wire::KubeEntry& entry : read->entries) {
            const bool known =
                std::find(worker.entries.begin(), worker.entries.end(), entry) != worker.entries.end();
            if (!known) roster_.put(entry.key, entry.value, pool_of(object.name));
        }
        for (const wire::KubeEntry& before : worker.entries) {
            const bool stays =
                std::any_of(read->entries.begin(), read->entries.end(),
                            [&](const wire::KubeEntry& entry) { return entry.key == before.key; });
            if (!stays) roster_.remove(before.key);
        }
    }
    worker.entries = std::move(read->entries);
    settle(object.name);
}

void KubeBackend::remove_worker(const std::string& name) {
    const auto worker = workers_.find(name);
    if (worker == workers_.end()) return;
    if (worker->second.shown) {
        for (const wire::KubeEntry& entry : worker->second.entries) roster_.remove(entry.key);
    }
    workers_.erase(worker);
}

void KubeBackend::put_ready(const std::string& source, std::vector<std::string> names) {
    std::vector<std::string> before;
    if (const auto known = ready_by_.find(source); known != ready_by_.end())
        before = std::move(known->second);
    for (const std::string& name : names) ++ready_[name];
    for (const std::string& name : before) {
        if (--ready_[name] <= 0) ready_.erase(name);
    }
    for (const std::string& name : names) settle(name);
    for (const std::string& name : before) settle(name);
    if (names.empty()) {
        ready_by_.erase(source);
    } else {
        ready_by_[source] = std::move(names);
    }
}

void KubeBackend::settle(const std::string& name) {
    const auto found = workers_.find(name);
    if (found == workers_.end()) return;
    Worker& worker = found->second;
    const bool ready = ready_.contains(name) && pods_.listed;
    if (ready == worker.shown) return;
    worker.shown = ready;
    if (ready) return show(name, worker);
    for (const wire::KubeEntry& entry : worker.entries) roster_.remove(entry.key);
}

void KubeBackend::tell_state() {
    SourceState now;
    now.complete = metadata_.listed && readiness_.listed && pods_.listed;
    std::string trouble;
    for (const Watched* watched : {&metadata_, &readiness_, &pods_}) {
        if (trouble.empty()) trouble = watched->trouble;
    }
    now.stale = !trouble.empty();
    if (now.stale) now.reason = "discovery: " + trouble;
    if (now == state_) return;
    state_ = now;
    if (options_.on_state) options_.on_state(now);
}

}  // namespace dynaplan::discovery
