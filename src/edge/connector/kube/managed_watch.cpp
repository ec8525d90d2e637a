#include "connector/kube/managed_watch.hpp"

#include <algorithm>
#include <array>
#include <set>

#include <nlohmann/json.hpp>

#include "net/http/http_status.hpp"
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

using Departure = ManagedWatch::Departure;

std::optional<Departure> departure_of(const wire::ManagedWorkload& named, const std::string& object) {
    const nlohmann::json parsed = nlohmann::json::parse(object, nullptr, false);
    const auto label = "/metadata/labels"_json_pointer / std::string{wire::managed_label};
    Departure departure{Departure::Cause::unlabelled,
                        {named, reference_to(object), wire::read_pause_marks(object).resource_version}};
    if (parsed.contains(label))
        departure.cause = parsed.at(label) == "false" ? Departure::Cause::released : Departure::Cause::unseen;
    return departure;
}

std::optional<Departure> departure_of(const wire::ManagedWorkload& named, const net::KubeFailure& failure) {
    if (failure.status == net::http_status::not_found)
        return Departure{Departure::Cause::deleted, {named, {}, {}}};
    if (failure.status == net::http_status::forbidden)
        return Departure{Departure::Cause::unseen, {named, {}, {}}};
    return std::nullopt;
}

}  // namespace

ManagedWatch::ManagedWatch(boost::asio::io_context& io, Clients clients,
                           const std::function<double()>& random)
    : clients_{std::move(clients)} {
    for (auto& [name_space, client] : clients_) {
        for (const Kind& kind : managed_kinds) {
            Collection& collection = collections_.emplace_back(Collection{kind, name_space});
            collection.watch = std::make_unique<net::KubeWatch>(
                io, client, collection_options(kind, name_space), random, callbacks_for(collection));
            if (!kind.is_optional) collection.watch->start();
        }
    }
}

net::KubeWatch::Callbacks ManagedWatch::callbacks_for(Collection& collection) {
    net::KubeWatch::Callbacks callbacks;
    callbacks.on_listing = [this, &collection](const std::vector<net::KubeObject>& objects) {
        std::map<std::string, std::string> gone = collection.keys;
        for (const net::KubeObject& object : objects) {
            gone.erase(object.name);
            put(collection, object);
        }
        for (const auto& [name, key] : gone) erase(collection, name);
        collection.failure.clear();
        collection.is_left_out = false;
        if (std::exchange(collection.read, true)) return;
        changed_ = true;
        // A starting API server denies everything, so a denial counts only after it has allowed something.
        if (std::string_view{collection.kind.name} != managed_kinds.front().name) return;
        for (Collection& other : collections_) {
            if (other.kind.is_optional && other.name_space == collection.name_space) other.watch->start();
        }
    };
    callbacks.on_put = [this, &collection](const net::KubeObject& object) { put(collection, object); };
    callbacks.on_delete = [this, &collection](const std::string& name) { erase(collection, name); };
    callbacks.on_resumed = [&collection] { collection.failure.clear(); };
    callbacks.on_stale = [this, &collection](const net::KubeFailure& why) { take_failure(collection, why); };
    return callbacks;
}

// The server checks rights first, so it also forbids a kind that is not installed. API discovery tells.
void ManagedWatch::take_failure(Collection& collection, const net::KubeFailure& failure) {
    const std::string& why = failure.message;
    const bool is_forbidden = failure.status == net::http_status::forbidden;
    const bool leaves_out = collection.kind.is_optional && collection.keys.empty() &&
                            (is_forbidden || failure.status == net::http_status::not_found);
    if (!leaves_out || !is_forbidden || !collection.is_left_out) collection.failure = leaves_out ? "" : why;
    collection.is_left_out = leaves_out;
    if (!leaves_out) return;
    if (!std::exchange(collection.read, true)) changed_ = true;
    if (!is_forbidden) return;
    clients_.at(collection.name_space)
        .call({.path = std::string{"/apis/"} + collection.kind.api_version,
               .content_type = {},
               .body = {},
               .resource = {}},
              [&collection, why](const net::KubeResult<std::string>& answer) {
                  const bool is_absent = !answer && answer.error().status == net::http_status::not_found;
                  if (collection.is_left_out) collection.failure = is_absent ? "" : why;
              });
}

void ManagedWatch::look_up(const std::string& key,
                           std::function<void(const std::optional<Departure>&)> done) {
    const std::size_t first = key.find('/');
    const std::size_t last = key.rfind('/');
    const wire::ManagedWorkload named{key.substr(first + 1, last - first - 1), key.substr(0, first),
                                      key.substr(last + 1)};
    const auto* kind = std::ranges::find(managed_kinds, named.kind, &Kind::name);
    const auto client = clients_.find(clients_.contains("*") ? "*" : named.name_space);
    if (kind == managed_kinds.end() || client == clients_.end())
        return done(Departure{Departure::Cause::unseen, {named, {}, {}}});
    wire::KubeCall call;
    call.path = collection_options(*kind, named.name_space).path + '/' + wire::path_segment(named.name);
    call.resource = kind->resource;
    client->second.call(std::move(call),
                        [named, done = std::move(done)](const net::KubeResult<std::string>& answer) {
                            done(answer ? departure_of(named, *answer) : departure_of(named, answer.error()));
                        });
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
             wire::read_pause_marks(object.json).resource_version,
             !collection.read};
    changed_ = true;
}

void ManagedWatch::erase(Collection& collection, const std::string& name) {
    const auto found = collection.keys.find(name);
    if (found == collection.keys.end()) return;
    if (!collection.kind.is_autoscaler) objects_.erase(found->second);
    collection.keys.erase(found);
    changed_ = true;
}

bool ManagedWatch::take_change() { return std::exchange(changed_, false); }

std::set<std::string> ManagedWatch::unread_namespaces() const {
    std::set<std::string> unread;
    for (const Collection& collection : collections_) {
        if (!collection.read) unread.insert(collection.name_space);
    }
    return unread;
}

std::vector<wire::ManagedWorkload> ManagedWatch::workloads() const {
    const std::set<std::string> unread = unread_namespaces();
    std::map<std::string, std::string> autoscalers;
    for (const Collection& collection : collections_) {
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
        if (collection.failure.empty()) continue;
        if (!collection.is_left_out && !named.insert(collection.name_space).second) continue;
        const std::string what =
            collection.is_left_out ? std::string{collection.kind.name} + 's' : "new labels and annotations";
        lines.push_back(what + " in the namespace " + collection.name_space +
                        " are not seen: " + collection.failure);
    }
    return lines;
}

const ManagedWatch::Object* ManagedWatch::find(const std::string& key) const {
    const auto found = objects_.find(key);
    return found == objects_.end() ? nullptr : &found->second;
}

}  // namespace dynaplan::connector
