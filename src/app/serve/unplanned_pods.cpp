#include "app/serve/unplanned_pods.hpp"

#include <chrono>
#include <set>
#include <utility>

#include "app/adapters/jitter.hpp"
#include "app/adapters/kube_access.hpp"
#include "app/config/config_dynamo.hpp"
#include "connector/kube/kube_fleet.hpp"

namespace dynaplan::app {

namespace {

constexpr std::size_t most_watches = 200;           // labels can be added without end
constexpr std::chrono::seconds first_list_wait{8};  // the budget waits as long as for a check

// With its targets, it is scaled as soon as an engine answers.
bool is_unplanned(const ModelRecord& record) {
    if (record.state == ModelState::no_engine && record.running)
        return is_given(record.running->loaded, "ttft") && is_given(record.running->loaded, "itl");
    return !record.removal && !planned_version(record);
}

}  // namespace

struct UnplannedPods::Watch {
    Watch(boost::asio::io_context& io, net::KubeClient own, connector::KubeFleetOptions options)
        : client{std::move(own)},
          fleet{io, client, std::move(options), {[](const InventoryRead&) {}, {}, {}}} {}

    net::KubeClient client;
    connector::KubeFleet fleet;
    std::chrono::steady_clock::time_point opened_at = std::chrono::steady_clock::now();
    std::optional<cluster::Holding> pods;  // as last known
};

UnplannedPods::UnplannedPods(boost::asio::io_context& io, const AppConfig& of_process,
                             Environment environment)
    : io_{io}, of_process_{of_process}, environment_{std::move(environment)} {}

UnplannedPods::~UnplannedPods() = default;

// `object` is as in "deployment/chat in the namespace a".
std::unique_ptr<UnplannedPods::Watch> UnplannedPods::open(const std::string& object,
                                                          const AppConfig& config) const {
    const std::string workload = object.substr(0, object.find(' '));
    const auto access = kube_access(config.kubernetes, environment_);
    if (workload.find('/') == std::string::npos || !access) return nullptr;
    auto client = net::KubeClient::create(io_, *access, kube_client_options(config.kubernetes));
    if (!client) return nullptr;
    connector::KubeFleetOptions options;
    options.graph.name_space = object.substr(object.rfind(' ') + 1);
    options.pools.needed = {false, true};
    options.costs.decode.count_nodes = true;
    options.workloads.names = {{Role::decode, workload}};
    options.workloads.accelerators = config.kubernetes.gpu_resources;
    options.pods.enabled = true;
    options.pods.random = random_part;
    auto watch = std::make_unique<Watch>(io_, std::move(*client), std::move(options));
    watch->fleet.start();
    return watch;
}

bool UnplannedPods::update(ModelTable& table) {
    std::set<std::string> counted;
    for (const ModelRecord* record : table.seated()) {
        if (!is_unplanned(*record)) counted.insert(record->objects.begin(), record->objects.end());
    }
    auto before = std::exchange(watches_, {});
    bool changed = false;
    for (auto& [name, record] : table.records()) {
        std::optional<UnplannedGpus> held;
        const AppConfig& config = record.newest.version ? record.newest.version->loaded.config : of_process_;
        for (const std::string& object : record.objects) {
            if (!is_unplanned(record) || !counted.insert(object).second) continue;
            auto known = before.extract(object);
            if (!known && watches_.size() + before.size() >= most_watches) continue;
            Watch* watch =
                (watches_[object] = known ? std::move(known.mapped()) : open(object, config)).get();
            if (watch == nullptr) continue;
            if (const auto holding = watch->fleet.holding(Role::decode, "")) watch->pods = holding;
            if (!held) held.emplace();
            const cluster::Holding pods = watch->pods.value_or(cluster::Holding{});
            held->gpus = held->gpus + pods.gpus;
            held->stuck = held->stuck + pods.stuck;
            held->gpu_type = watch->fleet.gpu_types(Role::decode, "").next;
            if (!watch->pods && std::chrono::steady_clock::now() < watch->opened_at + first_list_wait)
                held->is_known = false;
        }
        // Without pods to count, the replicas that its planner last had are taken to run on.
        if (record.objects.empty() && !record.running && is_unplanned(record))
            held = {.gpus = record.last_held};
        if (held && held->is_known && held->gpus == Gpus{0}) held.reset();
        changed = std::exchange(record.unplanned, held) != held || changed;
    }
    return changed;
}

}  // namespace dynaplan::app
