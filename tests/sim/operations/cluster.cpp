#include "cluster.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "sim/histogram.hpp"
#include "sim/unattended/engines.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::operations {

namespace {

// An idle replica with 1 GPU.
unattended::Deployment deployment_of(std::uint64_t seed) {
    unattended::Deployment d = unattended::plain_deployment(seed);
    d.itl_s = itl_s;
    d.isl = isl;
    d.osl = osl;
    d.slots = batch_slots;
    d.patience_s = 5.0;
    d.peak_rate = 0.0;
    return d;
}

double speed_of(const Pod& pod) { return static_cast<double>(pod.version.gpus); }

bool is_active(const Pod& pod) { return !pod.foreign && !pod.gone_at; }

}  // namespace

// A pool of the fluid fleet with one replica.
class Engine {
public:
    Engine(double speed, double step_s, std::uint64_t seed)
        : replica_{deployment_of(seed),
                   {.config = {"", Role::decode}, .slowness = 1.0 / speed, .initial = 1},
                   events_,
                   step_s} {}

    void serve(Pod& pod, double waiting, double arrivals) {
        events_.clear();
        replica_.set_queue(waiting);
        unattended::Served served = replica_.serve(arrivals, HUGE_VAL);
        replica_.scrape(served, unread_itl_, false);
        pod.done = std::get<FpmArrived>(events_.back()).totals.value();
        pod.batch = replica_.running();
        pod.queue = replica_.queue();
    }

private:
    std::vector<EventBody> events_;
    unattended::Engines replica_;
    LatencyHistogram unread_itl_ = sim::empty_histogram({});
};

void Model::update(Version next) {
    previous = std::exchange(version, next);
    ++revision;
}

void Model::undo() {
    if (!previous) return;
    annotations = replica_sets[*previous];
    update(*previous);
}

void Model::create(std::int64_t count) {
    exists = true;
    ++uid;
    revision = 1;
    replicas = count;
    previous.reset();
    annotations.clear();
    replica_sets.clear();
}

void Model::set_foreign_pods(std::int64_t count, double now) {
    std::erase_if(pods, [](const Pod& pod) { return pod.foreign; });
    for (; count > 0; --count)
        pods.push_back({.name = fmt::format("{}-other-{}", name, created++),
                        .version = {},
                        .ready_at = now,
                        .foreign = true});
}

void Model::terminate(Pod& pod, double now) const { pod.gone_at = now + (pod.ready ? drain_s : 0.0); }

void Model::reconcile(double now) {
    for (Pod& pod : pods)
        pod.ready = !pod.version.crashes && now >= std::max(pod.ready_at, pod.crashes_until);
    if (exists) {
        for (const auto& [key, value] : annotations) replica_sets[version][key] = value;
    }
    const auto count = [this](const auto& test) {
        return std::ranges::count_if(pods, [&](const Pod& pod) { return is_active(pod) && test(pod); });
    };
    const auto any = [](const Pod&) { return true; };
    const auto updated = [this](const Pod& pod) { return pod.version == version; };
    const std::int64_t wanted = exists ? replicas : 0;
    const auto least = wanted - static_cast<std::int64_t>(unavailable_share * static_cast<double>(wanted));
    for (Pod& pod : pods) {
        if (is_active(pod) && !updated(pod) && (!pod.ready || serving() > least)) terminate(pod, now);
    }
    const std::int64_t most = wanted + (count(any) > count(updated) ? (wanted + 3) / 4 : 0);
    // A ReplicaSet removes the pods that are not ready first, and then the youngest.
    for (const bool ready : {false, true}) {
        for (auto pod = pods.rbegin(); pod != pods.rend(); ++pod) {
            if (is_active(*pod) && seems_ready(*pod) == ready &&
                (count(any) > most || (updated(*pod) && count(updated) > wanted)))
                terminate(*pod, now);
        }
    }
    std::erase_if(pods, [now](const Pod& pod) { return pod.gone_at && *pod.gone_at <= now; });
    while (count(any) < most && count(updated) < wanted)
        pods.push_back({fmt::format("{}-{}", name, created++), version, now + startup_s});
}

bool Model::seems_ready(const Pod& pod) const {
    if (probe == Probe::missing && !switched)
        return pod.ready || !(pod.version.crashes || pod.crashes_until > pod.ready_at);
    return pod.ready && (probe != Probe::fails_under_load || pod.queue < 1.0);
}

// The dispatcher keeps its lease full. Returns the requests that it sends.
double Model::dispatch() {
    double running = 0.0;
    double ended = 0.0;
    for (const Pod& pod : pods) {
        if (!in_service(pod)) continue;
        running += pod.batch + pod.queue;
        ended += pod.done.decodes / osl;
    }
    batch_requests = std::min(running, batch_requests) * (running > ended ? 1.0 - ended / running : 0.0);
    const double sent =
        has_dispatcher && !switched && serving() > 0 ? std::max(0.0, lease - batch_requests) : 0.0;
    batch_requests += sent;
    return sent;
}

void Model::serve(double seconds, sim::Random& random) {
    static const double unit_rps = deployment_of(0).capacity(Role::decode);
    const double all = capacity();
    const double arrivals = load * unit_rps * seconds;
    const double arrived = std::max(0.0, arrivals + std::sqrt(arrivals) * random.normal()) + dispatch();
    const double waiting = std::exchange(queue, 0.0);
    for (Pod& pod : pods) {
        if (!in_service(pod)) {
            pod.engine.reset();
            pod.done = {};
            pod.batch = pod.queue = 0.0;
            continue;
        }
        if (!pod.engine) pod.engine = std::make_shared<Engine>(speed_of(pod), seconds, random.bits());
        const double share = speed_of(pod) / all;
        pod.engine->serve(pod, share * waiting, share * arrived);
        queue += pod.queue;
    }
}

double Model::capacity(bool soon) const {
    double sum = 0.0;
    for (const Pod& pod : pods) {
        if (in_service(pod) || (soon && is_active(pod) && !switched)) sum += speed_of(pod);
    }
    return sum;
}

std::int64_t Model::gpus() const {
    std::int64_t sum = 0;
    for (const Pod& pod : pods) sum += pod.foreign ? 0 : pod.version.gpus;
    return sum;
}

std::int64_t Model::serving() const {
    return std::ranges::count_if(pods, [](const Pod& pod) { return !pod.foreign && pod.serves(); });
}

bool Model::is_updating() const {
    return std::ranges::any_of(pods,
                               [this](const Pod& pod) { return is_active(pod) && pod.version != version; });
}

// It is both the Deployment and its Scale.
std::string Model::object() const {
    std::string text;
    wire::JsonWriter w{text};
    w.begin_object().member("kind", "Scale").key("metadata").begin_object();
    w.member("name", name).member("uid", std::to_string(uid)).key("annotations").begin_object();
    w.member("deployment.kubernetes.io/revision", std::to_string(revision));
    for (const auto& [key, value] : annotations) w.member(key, value);
    w.end_object().end_object().key("spec").begin_object().member("replicas", replicas);
    w.key("template")
        .begin_object()
        .key("spec")
        .begin_object()
        .key("containers")
        .begin_array()
        .begin_object();
    w.member("image", std::to_string(version.image))
        .key("resources")
        .begin_object()
        .key("limits")
        .begin_object();
    w.member("nvidia.com/gpu", std::to_string(version.gpus)).end_object().end_object();
    w.end_object().end_array().end_object().end_object().end_object();
    const auto updated = [this](const Pod& pod) { return is_active(pod) && pod.version == version; };
    w.key("status").begin_object().member("selector", "app=" + name).member("readyReplicas", serving());
    w.member("replicas", std::ranges::count_if(pods, is_active))
        .member("updatedReplicas", std::ranges::count_if(pods, updated));
    w.end_object().end_object();
    return text;
}

std::vector<wire::Pod> Model::selected_pods(double now) const {
    std::vector<wire::Pod> selected(pods.size());
    for (std::size_t i = 0; i < pods.size(); ++i) {
        const Pod& pod = pods[i];
        wire::Pod& seen = selected[i];
        seen.uid = seen.name = seen.node = pod.name;
        seen.owners = {"Deployment/" + name + (pod.foreign ? "-other" : "")};
        seen.ready = seems_ready(pod);
        seen.probed = probe != Probe::missing;
        seen.terminating = pod.gone_at.has_value();
        seen.gpus = Gpus{pod.version.gpus};
        if (!pod.ready && !pod.gone_at && now >= pod.ready_at) seen.obstacle = {"CrashLoopBackOff", ""};
    }
    return selected;
}

}  // namespace dynaplan::operations
