#include "connector/kube/kube_workloads.hpp"

#include <algorithm>
#include <utility>

#include "cluster/graph_state.hpp"
#include "net/http/http_status.hpp"

namespace dynaplan::connector {

namespace {

wire::KubeCall read_request(std::string path, std::string verb = "get",
                            std::string resource = "(API discovery)") {
    return {"GET", std::move(path), "", "", std::move(verb), std::move(resource)};
}

}  // namespace

KubeWorkloads::KubeWorkloads(net::KubeClient& client, wire::GraphAddress address, WorkloadOptions options)
    : client_{client}, address_{std::move(address)}, options_{std::move(options)} {
    for (const auto& [role, name, pool] : options_.names) {
        const std::size_t slash = name.find('/');
        targets_.push_back(
            {role, pool, name.substr(0, slash), {{}, address_.name_space, name.substr(slash + 1)}});
    }
}

void KubeWorkloads::send(wire::KubeCall call, std::function<void(const Response&)> done) {
    client_.call(std::move(call),
                 [alive = std::weak_ptr{alive_}, done = std::move(done)](const Response& response) {
                     if (!alive.expired()) done(response);
                 });
}

void KubeWorkloads::read(Read done) { read_next(std::make_shared<Progress>(Progress{std::move(done)})); }

ObjectReference KubeWorkloads::object_of(Role role, const std::string& pool) const {
    const auto found = std::ranges::find_if(
        targets_, [&](const Target& target) { return target.role == role && target.pool == pool; });
    return found == targets_.end() ? ObjectReference{} : found->object;
}

void KubeWorkloads::read_next(const ProgressPtr& progress) {
    wire::WorkerGraph& graph = progress->graph;
    if (progress->next == targets_.size()) {
        graph.name = address_.name;
        graph.ready_condition = cluster::unstable_pools(graph).empty();
        return progress->done(std::move(graph));
    }
    if (next_target(progress).address.resource.scalable) return read_workload(progress);
    send(read_request("/apis"), [this, progress](const Response& groups) {
        if (!groups) return fail(progress, groups.error());
        progress->discovery_paths = wire::discovery_paths(*groups, next_target(progress).type);
        discover(progress, 0);
    });
}

void KubeWorkloads::discover(const ProgressPtr& progress, std::size_t path) {
    if (path == progress->discovery_paths.size()) {
        const std::string unknown = "the API server has no resource type '" + next_target(progress).type +
                                    "'; see kubectl api-resources";
        if (const auto& failed = progress->discovery_failure)
            return fail(progress,
                        {failed->status, unknown + " (discovery is incomplete: " + failed->message + ')'});
        return skip_or_fail(progress, {net::http_status::not_found, unknown}, false);
    }
    send(read_request(progress->discovery_paths[path]), [this, progress, path](const Response& list) {
        if (!list && list.error().status == 0) return fail(progress, list.error());
        // An aggregated API that is down must not hide the groups after it.
        if (!list) progress->discovery_failure = list.error();
        Target& target = next_target(progress);
        const auto found = list ? wire::find_api_resource(*list, target.type) : std::nullopt;
        if (!found) return discover(progress, path + 1);
        target.address.resource = *found;
        if (found->scalable) return read_workload(progress);
        fail(progress, {net::http_status::not_found,
                        found->kind + " (" + found->group_version +
                            ") has no scale subresource; name an object that kubectl scale accepts"});
    });
}

void KubeWorkloads::read_workload(const ProgressPtr& progress) {
    const wire::WorkloadAddress& at = next_target(progress).address;
    send(read_request(at.path(), "get", at.resource.plural), [this, progress, at](const Response& object) {
        if (!object) return read_failed(progress, object.error());
        send(read_request(at.path() + "/scale", "get", at.resource.plural + "/scale"),
             [this, progress, body = *object](const Response& scale) {
                 if (!scale) return read_failed(progress, scale.error());
                 add_pool(progress, body, *scale);
             });
    });
}

void KubeWorkloads::add_pool(const ProgressPtr& progress, const std::string& object,
                             const std::string& scale) {
    Target& target = next_target(progress);
    auto workload = wire::parse_workload(target.address, object, scale, options_.accelerators);
    if (!workload) return fail(progress, {0, workload.error().message});
    wire::WorkerGraph& graph = progress->graph;
    const auto same = std::ranges::find(graph.pools, workload->pool.name, &wire::GraphPool::name);
    if (same != graph.pools.end()) {
        const std::string why =
            target.pool.empty()
                ? " cannot serve both roles; name two workloads, or set mode: agg"
                : " also runs the pool '" + same->alias + "'; give each pool its own workload";
        return fail(progress, {net::http_status::unprocessable, same->name + why});
    }
    if (!target.seen && workload->starts_in_order)
        options_.on_warning(
            workload->pool.name +
            " starts one pod at a time, so scale-ups are slow; create it with podManagementPolicy: Parallel");
    if (!target.seen && workload->fixed_by_queue)
        options_.on_warning(workload->pool.name +
                            " has a Kueue queue, and Kueue can resize a StatefulSet only to and from 0; use "
                            "a Deployment or a LeaderWorkerSet");
    target.seen = true;
    target.object = reference_to(object);
    workload->pool.alias = target.pool;
    workload->pool.role = to_string(target.role);
    graph.pools.push_back(std::move(workload->pool));
    if (!workload->status_current) {  // the graph's status lags if that of any workload does
        graph.generation = 1;
        graph.observed_generation = 0;
    }
    ++progress->next;
    read_next(progress);
}

void KubeWorkloads::read_failed(const ProgressPtr& progress, const net::KubeFailure& why) {
    wire::WorkloadAddress& address = next_target(progress).address;
    if (why.status != net::http_status::not_found) return fail(progress, why);
    // Unless the answer names the object, its kind is gone or has another version, and is resolved again.
    const bool deleted = why.message.find(address.name + "\" not found") != std::string::npos;
    if (!deleted) address.resource.scalable = false;
    skip_or_fail(progress,
                 {why.status, address.display_name() + " not found in namespace '" + address_.name_space +
                                  "'; check the name and kubernetes.namespace"},
                 deleted);
}

// An object whose type is not served may still exist, so only a pool is left out then: others can stand in.
void KubeWorkloads::skip_or_fail(const ProgressPtr& progress, const net::KubeFailure& why, bool deleted) {
    if (!options_.may_be_missing || (!deleted && next_target(progress).pool.empty()))
        return fail(progress, why);
    next_target(progress).object = {};
    ++progress->next;
    read_next(progress);
}

void KubeWorkloads::fail(const ProgressPtr& progress, net::KubeFailure why) {
    const Target& target = next_target(progress);
    const std::string setting = target.pool.empty() ? std::string{to_string(target.role)} + "_workload"
                                                    : "pools." + target.pool + ".workload";
    why.message = setting + ": " + why.message;
    progress->done(tl::unexpected{std::move(why)});
}

wire::WorkloadAddress KubeWorkloads::scale_target(const std::string& pool) const {
    return std::ranges::find(targets_, pool, [](const Target& one) { return one.address.display_name(); })
        ->address;
}

std::vector<wire::WorkloadAddress> KubeWorkloads::objects_to_watch() const {
    std::vector<wire::WorkloadAddress> addresses;
    for (const Target& target : targets_) {
        if (!target.address.resource.scalable) return {};
        addresses.push_back(target.address);
    }
    return addresses;
}

}  // namespace dynaplan::connector
