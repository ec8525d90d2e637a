#include "connector/kube/model_watch.hpp"

#include <algorithm>
#include <utility>

#include "connector/kube/clocks.hpp"

#include "net/http/http_status.hpp"

namespace dynaplan::connector {

namespace {

// Each renewal is a request, and a planner may have a hundred of these watches.
constexpr std::chrono::seconds watch_renewal{120};
constexpr Seconds pods_stale_max{30.0};  // until the workload's status is believed instead

}  // namespace

void ModelWatch::Selection::take(const net::KubeObject& object, const wire::AcceleratorNames& accelerators) {
    if (auto pod = wire::parse_pod(object.json, accelerators)) {
        pods.insert_or_assign(object.name, std::move(*pod));
    } else {
        pods.erase(object.name);
        auto failed = wire::parse_failed_pod(object.json);
        if (failed && (!failed_pod || failed->at >= failed_pod->at)) failed_pod = std::move(failed);
    }
}

void ModelWatch::follow_workloads(const std::vector<wire::WorkloadAddress>& addresses) {
    auto before = std::exchange(workloads_, {});
    for (const wire::WorkloadAddress& address : addresses) {
        const std::string path = address.path();
        std::unique_ptr<net::KubeWatch>& watch = workloads_[path] = std::move(before[path]);
        if (watch) continue;
        // A Role that names its objects allows a watch that selects one of them by name.
        net::KubeWatchOptions options{path.substr(0, path.rfind('/')), address.resource.plural};
        options.field_selector = "metadata.name=" + address.name;
        options.backoff.max = options.poll_every = options.watch_for = watch_renewal;
        options.needs_version = true;
        const auto changed = [this](const auto&) { callbacks_.on_workload(); };
        watch = std::make_unique<net::KubeWatch>(
            io_, client_, std::move(options), options_.random,
            net::KubeWatch::Callbacks{changed, changed, changed, [](const net::KubeFailure&) {}});
        watch->start();
    }
}

bool ModelWatch::watches_workloads() const {
    return !workloads_.empty() &&
           std::ranges::all_of(workloads_, [](const auto& entry) { return entry.second->watching(); });
}

void ModelWatch::follow_pods(const std::string& pool, const std::string& selector) {
    std::list<Selection>& selections = selections_[pool];
    constexpr Seconds collection_time{
        60.0};  // for the garbage collector to reach the pods of a deleted workload
    selections.remove_if([&](Selection& old) {
        if (old.selector == selector) return old.replaced_at.has_value();
        if (!old.replaced_at) old.replaced_at = uptime();
        const bool drains =
            std::ranges::any_of(old.pods, [](const auto& pod) { return pod.second.terminating; });
        return old.pods.empty() || !old.known() || (!drains && old.replaced_at < uptime() - collection_time);
    });
    if (selector.empty() || (!selections.empty() && selections.back().selector == selector)) return;
    Selection& selection = selections.emplace_back(Selection{selector});
    net::KubeWatchOptions options{"/api/v1/namespaces/" + wire::path_segment(options_.name_space) + "/pods",
                                  "pods", selector};
    constexpr int polls_per_retry = 6;
    options.backoff.max = std::max(options.backoff.first, polls_per_retry * options_.poll_every);
    options.poll_every = options_.poll_every;
    options.routine_after =
        std::chrono::hours{24 * 365};  // every break starts the time for which the pods count
    options.watch_for = watch_renewal;
    options.needs_version = true;
    selection.watch = std::make_unique<net::KubeWatch>(io_, client_, std::move(options), options_.random,
                                                       pod_callbacks(selection));
    selection.watch->start();
}

net::KubeWatch::Callbacks ModelWatch::pod_callbacks(Selection& selection) {
    net::KubeWatch::Callbacks callbacks;
    callbacks.on_listing = [this, &selection](const std::vector<net::KubeObject>& objects) {
        selection.pods.clear();
        for (const net::KubeObject& object : objects) selection.take(object, options_.accelerators);
        selection.answered = selection.listed = true;
        selection.stale_since.reset();
        callbacks_.on_pods();
    };
    callbacks.on_put = [this, &selection](const net::KubeObject& object) {
        selection.take(object, options_.accelerators);
        callbacks_.on_pods();
    };
    callbacks.on_delete = [this, &selection](const std::string& name) {
        selection.pods.erase(name);
        callbacks_.on_pods();
    };
    callbacks.on_resumed = [this, &selection] {
        selection.stale_since.reset();
        callbacks_.on_pods();
    };
    callbacks.on_stale = [this, &selection](const net::KubeFailure& why) { take_failure(selection, why); };
    callbacks.on_polling = [this](const std::string& why) {
        warn_once("polling",
                  "pods cannot be watched, so they are listed at every poll; update the Role to allow watch "
                  "on pods, and list and watch on the workloads (" +
                      why + ')');
    };
    return callbacks;
}

void ModelWatch::take_failure(Selection& selection, const net::KubeFailure& failure) {
    const std::string& why = failure.message;
    selection.answered = true;
    selection.failure = why;
    if (!selection.stale_since) selection.stale_since = uptime();
    if (failure.status == net::http_status::forbidden) {
        selection.listed = false;
        warn_once("list",
                  "unschedulable pods cannot be seen, nor pods that crash or are being evicted, so they "
                  "count until their deadline: " +
                      why);
    } else if (failure.status == net::http_status::gone) {
        warn_once("expired",
                  "the watch of pods has expired, so they are listed again; if that is frequent, check the "
                  "API server and the proxies in front of it (" +
                      why + ')');
    }
    callbacks_.on_pods();
}

void ModelWatch::warn_once(const std::string& kind, const std::string& text) {
    if (warned_.insert(kind).second) callbacks_.warn(text);
}

bool ModelWatch::Selection::known() const {
    return listed && (!stale_since || uptime() - *stale_since < pods_stale_max);
}

bool ModelWatch::awaits_pods() const {
    return std::ranges::any_of(
        selections_, [](const auto& pool) { return !pool.second.empty() && !pool.second.back().answered; });
}

std::optional<std::vector<wire::Pod>> ModelWatch::pods_of(const std::string& pool) const {
    const auto found = selections_.find(pool);
    if (found == selections_.end() || found->second.empty() || !found->second.back().known())
        return std::nullopt;
    std::set<std::string_view> names;
    std::vector<wire::Pod> pods;
    for (const Selection& selection : found->second) {
        for (const auto& [name, pod] : selection.pods) {
            if (names.insert(name).second) pods.push_back(pod);
        }
    }
    return pods;
}

std::optional<wire::FailedPod> ModelWatch::failed_pod_of(const std::string& pool) const {
    const auto found = selections_.find(pool);
    return found == selections_.end() || found->second.empty() ? std::nullopt
                                                               : found->second.back().failed_pod;
}

std::string ModelWatch::problem() const {
    for (const auto& [pool, selections] : selections_) {
        if (!selections.empty() && selections.back().answered && !selections.back().known())
            return "the pods of " + pool +
                   " cannot be read, so its status stands in for them: " + selections.back().failure;
    }
    return "";
}

}  // namespace dynaplan::connector
