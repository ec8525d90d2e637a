#include "connector/kube/managed_watch.hpp"

#include <algorithm>
#include <array>
#include <set>

#include "wire/kube/pause_annotations.hpp"

namespace dynaplan::connector {

namespace {

// A ScaledObject comes last, so that it is named instead of the HPA that it owns. A paused one has no HPA.
constexpr std::array<ManagedWatch::Kind, 5> managed_kinds{
    {{"Deployment", "apps/v1", "deployments", false, false},
     {"StatefulSet", "apps/v1", "statefulsets", false, false},
     {"LeaderWorkerSet", "leaderworkerset.x-k8s.io/v1", "leaderworkersets", false, true},
     {"HorizontalPodAutoscaler", "autoscaling/v1", "horizontalpodautoscalers", true, false},
     {"ScaledObject", "keda.sh/v1alpha1", "scaledobjects", true, true}}};

net::KubeWatchOptions collection_options(const ManagedWatch::Kind& kind, const std::string& name_space) {
    const std::string scope = name_space == "*" ? "" : "/namespaces/" + wire::path_segment(name_space);
    net::KubeWatchOptions options{std::string{"/apis/"} + kind.api_version + scope + '/' + kind.resource,
                                  kind.resource};
    if (!kind.is_autoscaler) options.label_selector = wire::managed_label;
    if (kind.is_optional) options.backoff.max = std::chrono::seconds{30};
    options.names_namespace = true;
    return options;
}

}  // namespace

ManagedWatch::ManagedWatch(boost::asio::io_context& io, net::KubeClient& client,
                           const std::vector<std::string>& namespaces,
                           const std::function<double()>& random) {
    for (const std::string& name_space : std::set<std::string>{namespaces.begin(), namespaces.end()}) {
        for (const Kind& kind : managed_kinds) {
            Collection& collection = collections_.emplace_back(Collection{kind, name_space});
            collection.watch = std::make_unique<net::KubeWatch>(
                io, client, collection_options(kind, name_space), random, callbacks_for(collection));
            collection.watch->start();
        }
    }
}

net::KubeWatch::Callbacks ManagedWatch::callbacks_for(Collection& collection) {
    const auto mark_read = [this, &collection] {
        collection.failure.clear();
        if (!std::exchange(collection.read, true)) changed_ = true;
    };
    net::KubeWatch::Callbacks callbacks;
    callbacks.on_listing = [this, &collection, mark_read](const std::vector<net::KubeObject>& objects) {
        std::map<std::string, std::string> gone = collection.keys;
        for (const net::KubeObject& object : objects) {
            gone.erase(object.name);
            put(collection, object);
        }
        for (const auto& [name, key] : gone) erase(collection, name);
        mark_read();
    };
    callbacks.on_put = [this, &collection](const net::KubeObject& object) { put(collection, object); };
    callbacks.on_delete = [this, &collection](const std::string& name) { erase(collection, name); };
    callbacks.on_stale = [&collection, mark_read](const std::string& why) {
        collection.failure = why;
        if (collection.kind.is_optional && why.find(": 404") != std::string::npos) mark_read();
    };
    return callbacks;
}

void ManagedWatch::put(Collection& collection, const net::KubeObject& object) {
    const Kind& kind = collection.kind;
    if (kind.is_autoscaler) {
        const std::string target = wire::autoscaler_target(object.json);
        if (std::exchange(collection.keys[object.name], target) != target) changed_ = true;
        return;
    }
    const auto workload = wire::parse_managed_workload(kind.name, object.json);
    if (!workload) return erase(collection, object.name);
    Object& known = objects_[collection.keys[object.name] = workload->key()];
    if (known.workload == *workload) return;
    known = {*workload,
             {kind.api_version, kind.name, workload->name_space, workload->name, workload->uid},
             wire::read_pause_marks(object.json).resource_version};
    changed_ = true;
}

void ManagedWatch::erase(Collection& collection, const std::string& name) {
    const auto found = collection.keys.find(name);
    if (found == collection.keys.end()) return;
    if (!collection.kind.is_autoscaler) objects_.erase(found->second);
    collection.keys.erase(found);
    changed_ = true;
}

bool ManagedWatch::take_change() {
    const auto answered = [](const Collection& one) { return one.read || !one.failure.empty(); };
    return std::ranges::all_of(collections_, answered) && std::exchange(changed_, false);
}

bool ManagedWatch::has_read_all() const { return std::ranges::all_of(collections_, &Collection::read); }

std::vector<wire::ManagedWorkload> ManagedWatch::workloads() const {
    std::set<std::string> unread;
    std::map<std::string, std::string> autoscalers;
    for (const Collection& collection : collections_) {
        if (!collection.read) unread.insert(collection.name_space);
        if (!collection.kind.is_autoscaler) continue;
        for (const auto& [name, target] : collection.keys)
            autoscalers[target] = collection.kind.name + (' ' + name.substr(name.find('/') + 1));
    }
    std::vector<wire::ManagedWorkload> workloads;
    for (const auto& [key, object] : objects_) {
        if (unread.contains("*") || unread.contains(object.workload.name_space)) continue;
        workloads.emplace_back(object.workload).autoscaler = autoscalers[key];
    }
    return workloads;
}

std::vector<std::string> ManagedWatch::problems() const {
    std::set<std::string> named;
    std::vector<std::string> lines;
    for (const Collection& collection : collections_) {
        if (collection.failure.empty() || !named.insert(collection.name_space).second) continue;
        lines.push_back("new labels and annotations in the namespace " + collection.name_space +
                        " are not seen: " + collection.failure);
    }
    return lines;
}

const ManagedWatch::Object* ManagedWatch::find(const std::string& key) const {
    const auto found = objects_.find(key);
    return found == objects_.end() ? nullptr : &found->second;
}

}  // namespace dynaplan::connector
