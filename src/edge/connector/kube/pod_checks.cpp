#include "connector/kube/pod_checks.hpp"

#include <chrono>

#include "net/http/http_status.hpp"
#include "net/http/url.hpp"

namespace dynaplan::connector {

namespace {

TimePoint uptime() { return TimePoint{} + Seconds{std::chrono::steady_clock::now().time_since_epoch()}; }

}  // namespace

void PodChecks::check(const wire::WorkerGraph& graph, const wire::GraphPool& pool,
                      std::function<void()> on_change) {
    Pool& state = pools_[pool.name];
    const std::string selector = wire::pod_selector_of(graph, pool);
    state.pods.update(pool, uptime(), grace_);
    const bool complete = pool.replicas == 0 || (pool.serving_known && pool.serving >= pool.replicas);
    if (complete) {
        state.pods.forget_pods();
        state.order = {};
    }
    if (complete || selector.empty() || state.listing) return;
    state.listing = true;
    wire::KubeCall call;
    // With resourceVersion=0, the API server answers from its cache. Without a ready count, the pods are
    // listed at every read, so that list is kept short.
    call.path = "/api/v1/namespaces/" + wire::path_segment(name_space_) + "/pods?resourceVersion=0" +
                (pool.serving_known ? "" : "&fieldSelector=status.phase%3DPending") +
                "&labelSelector=" + net::percent_encoded(selector);
    call.verb = "list";
    call.resource = "pods";
    client_.call(std::move(call), [this, &state, pool, alive = std::weak_ptr{alive_},
                                   on_change =
                                       std::move(on_change)](const net::KubeResult<std::string>& list) {
        if (alive.expired()) return;
        state.listing = false;
        const auto counts = [&] { return std::pair{unschedulable(pool), unready_removed_first(pool)}; };
        const auto before = counts();
        state.order = list && wire::has_indexed_pods(pool) ? wire::RemovalOrder{*list} : wire::RemovalOrder{};
        if (list) {
            state.pods.update(*list, uptime(), grace_);
        } else if (list.error().status == net::http_status::forbidden) {
            state.pods.forget_pods();
            if (!std::exchange(warned_, true))
                warn_(
                    "unschedulable pods cannot be seen, so a fallback waits for the pool's start-up time: " +
                    list.error().message);
        }
        if (counts() != before) on_change();
    });
}

Replicas PodChecks::unschedulable(const wire::GraphPool& pool) const {
    const auto found = pools_.find(pool.name);
    return found == pools_.end() ? Replicas{0} : found->second.pods.unschedulable(pool);
}

std::optional<wire::Obstacle> PodChecks::obstacle(const wire::GraphPool& pool) const {
    return unschedulable(pool) > Replicas{0} ? pools_.at(pool.name).pods.obstacle() : std::nullopt;
}

std::optional<Replicas> PodChecks::unready_removed_first(const wire::GraphPool& pool) const {
    const auto found = pools_.find(pool.name);
    return found == pools_.end() ? wire::RemovalOrder{}.unready_removed_first(pool)
                                 : found->second.order.unready_removed_first(pool);
}

}  // namespace dynaplan::connector
