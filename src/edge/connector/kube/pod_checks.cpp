#include "connector/kube/pod_checks.hpp"

#include <algorithm>
#include <chrono>
#include <tuple>

#include "net/http/http_status.hpp"
#include "net/http/url.hpp"
#include "wire/kube/graph_state.hpp"

namespace dynaplan::connector {

TimePoint uptime() { return TimePoint{} + Seconds{std::chrono::steady_clock::now().time_since_epoch()}; }

void PodChecks::check(const wire::WorkerGraph& graph, const wire::GraphPool& pool,
                      std::function<void()> on_change) {
    if (!options_.enabled) return;
    Pool& state = pools_[pool.name];
    const std::string selector = wire::pod_selector_of(graph, pool);
    state.rolling = wire::is_rolling(graph, pool);
    state.pending.update(pool, uptime(), options_.grace);
    if (pool.replicas == 0) return take(state, pool, "");
    if (selector.empty() || state.listing) return;
    if (state.skipped_checks > 0) {
        --state.skipped_checks;
        return;
    }
    state.listing = true;
    wire::KubeCall call;
    // With resourceVersion=0, the API server answers from its cache.
    call.path = "/api/v1/namespaces/" + wire::path_segment(name_space_) +
                "/pods?resourceVersion=0&labelSelector=" + net::percent_encoded(selector);
    call.verb = "list";
    call.resource = "pods";
    client_.call(std::move(call),
                 [this, &state, pool, alive = std::weak_ptr{alive_},
                  on_change = std::move(on_change)](const net::KubeResult<std::string>& list) {
                     if (alive.expired()) return;
                     state.listing = false;
                     const auto counts = [&] {
                         const Findings found = findings(pool);
                         return std::tuple{found.unschedulable, found.disrupted, found.unready_removed_first};
                     };
                     const auto before = counts();
                     take(state, pool, list);
                     if (counts() != before) on_change();
                 });
}

void PodChecks::take(Pool& state, const wire::GraphPool& pool, const net::KubeResult<std::string>& list) {
    constexpr int checks_per_refusal = 11;
    const bool forbidden = !list && list.error().status == net::http_status::forbidden;
    if (forbidden) state.skipped_checks = checks_per_refusal;
    if (forbidden && !std::exchange(warned_, true))
        warn_(
            "unschedulable pods cannot be seen, nor pods that crash or are being evicted, so they count "
            "until their deadline: " +
            list.error().message);
    if (list || forbidden) {
        state.pods = list ? wire::parse_pods(*list) : std::vector<wire::Pod>{};
        wire::mark_incomplete_groups(pool, state.pods);
        state.pending.update(state.pods, uptime(), options_.grace);
        state.disruptions = wire::find_disruptions(pool, state.rolling, state.pods, *options_.nodes);
    }
    // A scale-down must not rely on an earlier list.
    const bool complete = pool.serving_known && pool.serving >= pool.replicas;
    state.order = list && !complete ? wire::RemovalOrder{state.pods} : wire::RemovalOrder{};
}

PodChecks::Findings PodChecks::findings(const wire::GraphPool& pool) const {
    const auto known = pools_.find(pool.name);
    if (known == pools_.end())
        return {.unready_removed_first = wire::RemovalOrder{}.unready_removed_first(pool)};
    const Pool& state = known->second;
    // The status is read before the pods, and again after them. Either may be of another moment.
    const wire::Disruptions now = wire::find_disruptions(pool, state.rolling, state.pods, *options_.nodes);
    Findings found{state.pending.unschedulable(pool), std::min(now.replicas, state.disruptions.replicas),
                   state.order.unready_removed_first(pool)};
    if (const auto obstacle = state.pending.obstacle(); obstacle && found.unschedulable > Replicas{0})
        found.causes.push_back(*obstacle);
    if (now.cause && found.disrupted > Replicas{0}) found.causes.push_back(*now.cause);
    return found;
}

}  // namespace dynaplan::connector
