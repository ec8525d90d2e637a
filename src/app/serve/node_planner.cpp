#include "app/serve/node_planner.hpp"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>
#include <boost/asio/post.hpp>

#include "app/adapters/jitter.hpp"
#include "app/adapters/kube_access.hpp"
#include "app/serve/served_deployment.hpp"
#include "app/usage/usage_rates.hpp"
#include "cluster/node_report.hpp"
#include "connector/kube/clocks.hpp"

namespace dynaplan::app {

namespace {

constexpr std::chrono::milliseconds node_plan_interval{1000};
constexpr std::chrono::milliseconds gather_asks{20};  // the ticks of many models fall together

std::optional<std::string> node_ledger_of(const LoadedConfig& loaded) {
    const std::optional<std::string>& folder =
        loaded.share ? loaded.share->journal_dir : loaded.config.journal.dir;
    return folder ? std::optional{node_ledger_path_of(*folder, loaded.share.has_value())} : std::nullopt;
}

// The count that a decision gives a workload.
std::optional<Replicas> count_in(const ScaleTo& scale, const cluster::SurveyedWorkload& workload) {
    if (!workload.pool.empty()) return count_of(scale.pools, std::string{workload.pool});
    return workload.role == Role::prefill ? scale.prefill : scale.decode;
}

}  // namespace

NodePlanner::NodePlanner(boost::asio::io_context& io, boost::asio::thread_pool& ledgers,
                         const Deployments& deployments, const LoadedConfig& loaded)
    : io_{io},
      deployments_{deployments},
      kubernetes_{loaded.config.kubernetes},
      price_{loaded.config.price},
      meter_{node_ledger_of(loaded),
             {[&ledgers](std::function<void()> task) { boost::asio::post(ledgers, std::move(task)); },
              [&io](std::function<void()> task) { boost::asio::post(io, std::move(task)); },
              [](bool warning, const std::string& line) {
                  spdlog::log(warning ? spdlog::level::warn : spdlog::level::info, line);
              }}},
      timer_{io} {}

Result<void> NodePlanner::start(const Environment& environment, std::function<bool()> models_start) {
    models_start_ = std::move(models_start);
    started_at_ = connector::uptime();
    if (kubernetes_.whole_nodes) {
        auto client = kube_access(kubernetes_, environment).and_then([this](const net::KubeAccess& access) {
            return net::KubeClient::create(io_, access, kube_client_options(kubernetes_));
        });
        if (!client) return failure("kubernetes.whole_nodes: " + client.error().message);
        cluster_.emplace(io_, std::move(*client), kubernetes_.gpu_resources, random_part);
    }
    running_ = true;
    plan_after(node_plan_interval);
    return {};
}

void NodePlanner::plan_after(std::chrono::milliseconds delay) {
    timer_.expires_after(delay);
    timer_.async_wait([this](const boost::system::error_code& error) {
        if (!error && running_) plan();
    });
}

void NodePlanner::look(ServedDeployment& deployment) {
    if (!cluster_ || !running_ || plans_soon_) return;
    plans_soon_ = asks_[deployment.name()] != deployment.service().planner().node_asks();
    if (plans_soon_) plan_after(gather_asks);
}

NodePlanner::Workloads NodePlanner::workloads() const {
    Workloads all;
    all.names.reserve(deployments_.size());
    for (const auto& deployment : deployments_) {
        if (deployment->kubernetes() == nullptr) continue;
        const plan::Planner& planner = deployment->service().planner();
        const std::optional<std::string>& kubeconfig = deployment->config().kubernetes.kubeconfig;
        const std::string& name = all.names.emplace_back(deployment->display_name());
        for (cluster::SurveyedWorkload& workload : deployment->kubernetes()->fleet().workloads()) {
            workload.model = name;
            if (kubeconfig && kubeconfig != kubernetes_.kubeconfig) workload.cluster = *kubeconfig;
            if (!planner.config().advisory) workload.ask = planner.node_asks()[workload.role];
            // Others scale it, so nothing is lost.
            if (planner.config().advisory) workload.choice = cluster::PodChoice::updating;
            // Without a size, its orders do not wait for GPUs.
            if (deployment->service().pinned[workload.role]) workload.each = Gpus{0};
            all.list.push_back(workload);
            all.owners.push_back(deployment.get());
        }
    }
    return all;
}

cluster::NodeSurvey NodePlanner::survey(const Workloads& all) {
    return {all.list, cluster_ ? cluster_->table() : nullptr, connector::wall_time()};
}

std::optional<ledger::NodeRates> NodePlanner::rates_of(const cluster::NodeSurvey& survey) const {
    // While the cluster is being listed, it seems to be unknown. The next sample fills that time.
    const bool is_listing = cluster_ && !survey.knows_cluster() && cluster_->problem().empty();
    const bool awaits_pods = std::ranges::any_of(survey.workloads(), &cluster::SurveyedWorkload::awaits_pods);
    constexpr Seconds first_starts{30.0};  // a model that takes longer may never start
    const bool awaits_models = connector::uptime() - started_at_ < first_starts && models_start_();
    if (is_listing || awaits_pods || awaits_models || (survey.workloads().empty() && !survey.knows_cluster()))
        return std::nullopt;
    return node_rates_of(survey, price_);
}

// The planners of a standby ask for every replica, so that they take over without a change.
bool NodePlanner::assume_leaders_asks(Workloads& all) {
    bool changed = false;
    for (std::size_t w = 0; w < all.list.size(); ++w) {
        cluster::SurveyedWorkload& workload = all.list[w];
        const runtime::Service& service = all.owners[w]->service();
        const Replicas spare = std::min(workload.desired, spare_replicas(service, workload.role));
        if (service.leading() || !workload.ask || spare == Replicas{0}) continue;
        workload.ask = NodeAsk{workload.desired - spare, workload.desired - spare, spare};
        changed = true;
    }
    return changed;
}

void NodePlanner::measure(const cluster::NodeSurvey& survey) {
    if (cluster_) workload_gpus_ = workload_gpus_of(survey, price_, workload_gpus_);
    const bool leads =
        std::ranges::any_of(deployments_, [](const auto& one) { return one->service().leading(); });
    meter_.observe({seconds_of(connector::uptime()), seconds_of(connector::wall_time())}, rates_of(survey),
                   leads);
}

GpusOnNodes NodePlanner::gpus_on_nodes(const WorkloadKey& key) const {
    const auto found = workload_gpus_.find(key);
    return found != workload_gpus_.end() ? found->second : GpusOnNodes{};
}

void NodePlanner::plan() {
    plans_soon_ = false;
    plan_after(node_plan_interval);
    asks_.clear();
    std::vector<std::pair<ServedDeployment*, NodesPlanned>> events;
    {
        Workloads all = workloads();
        const cluster::NodeSurvey planned = survey(all);
        for (std::size_t w = 0; w < all.list.size(); ++w) {
            if (events.empty() || events.back().first != all.owners[w])
                events.emplace_back(all.owners[w], NodesPlanned{});
            if (all.list[w].ask) events.back().second.role[all.list[w].role] = planned.terms_of(w);
        }
        if (assume_leaders_asks(all)) {
            measure(survey(all));
        } else {
            measure(planned);
        }
    }
    for (const auto& deployment : deployments_)
        asks_[deployment->name()] = deployment->service().planner().node_asks();
    // An event can lead to a decision, which changes what the survey refers to.
    for (const auto& [deployment, event] : events) {
        if (deployment->service().planner().nodes() != event) deployment->service().take(event);
    }
    if (const std::string now = problem(); std::exchange(logged_problem_, now).empty() && !now.empty())
        spdlog::warn("{}", now);
}

runtime::Removals NodePlanner::choose(ServedDeployment& deployment, const ScaleTo& scale) {
    const PerRole<runtime::WorkerRanking> rankings{deployment.service().ranking(Role::prefill),
                                                   deployment.service().ranking(Role::decode)};
    Workloads all = workloads();
    std::vector<std::size_t> shrinking;
    for (std::size_t w = 0; w < all.list.size(); ++w) {
        cluster::SurveyedWorkload& workload = all.list[w];
        const auto count = all.owners[w] == &deployment ? count_in(scale, workload) : std::nullopt;
        if (!count || *count >= workload.desired) continue;
        if (std::ranges::count(workload.pods, false, &wire::Pod::terminating) > workload.desired.count())
            workload.leaving = rankings[workload.role].named;
        workload.desired = *count;
        workload.ranking = rankings[workload.role].ids;
        workload.stuck = rankings[workload.role].stuck;
        if (workload.ask) workload.ask->wanted = *count;
        shrinking.push_back(w);
    }
    runtime::Removals removals;
    if (shrinking.empty()) return removals;
    const cluster::NodeSurvey planned = survey(all);
    for (const std::size_t w : shrinking)
        std::ranges::move(planned.removals_of(w), std::back_inserter(removals[all.list[w].role]));
    return removals;
}

std::string NodePlanner::problem() const {
    if (!cluster_ || cluster_->problem().empty()) return {};
    return "The cluster's nodes and pods cannot be read, so no replica is spare, and idle GPUs are not "
           "counted: " +
           cluster_->problem();
}

void NodePlanner::write_status(wire::JsonWriter& w) {
    Workloads all = workloads();
    assume_leaders_asks(all);
    const cluster::NodeSurvey planned = survey(all);
    std::vector<std::string> notes =
        cluster::node_notes(planned, connector::wall_time(),
                            [this](const std::string& type) { return gpu_price_of(price_, type); });
    if (!problem().empty()) notes.insert(notes.begin(), problem());
    if (planned.nodes().empty() && notes.empty()) return;
    const ledger::NodeRates rates = rates_of(planned).value_or(ledger::NodeRates{});
    w.key("nodes").begin_object();
    const auto write_parts = [&w](std::string_view key, const ledger::GpuParts& parts) {
        w.key(key).begin_object();
        for (std::size_t i = 0; i < parts.size(); ++i) w.member(ledger::gpu_part_names.at(i), parts.at(i));
        w.end_object();
    };
    if (rates.paid_nodes) write_parts("gpus", rates.gpus);
    if (rates.cost_per_hour) write_parts("cost_per_hour", *rates.cost_per_hour);
    cluster::write_nodes(w.key("list"), planned, connector::wall_time());
    w.key("notes").begin_array();
    for (const std::string& note : notes) w.value(note);
    w.end_array().end_object();
}

void NodePlanner::quiet() {
    running_ = false;
    timer_.cancel();
    cluster_.reset();
    written_ = meter_.flush();
}

void NodePlanner::finish(std::chrono::steady_clock::time_point until) {
    if (written_.valid() && written_.wait_until(until) != std::future_status::ready)
        spdlog::warn("ledger of the nodes: the last write timed out");
}

}  // namespace dynaplan::app
