// Plans the nodes of all models of a process (cluster/node_plan.hpp), and meters them.
//
// Each planner gets its part of the plan as an event, so its journal replays alone. The loop's thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>

#include "app/config/config_load.hpp"
#include "app/usage/node_meter.hpp"
#include "app/usage/node_rates.hpp"
#include "cluster/node_survey.hpp"
#include "connector/kube/cluster_watch.hpp"
#include "runtime/removals.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

class ServedDeployment;

class NodePlanner {
public:
    using Deployments = std::vector<std::unique_ptr<ServedDeployment>>;
    // `loaded` has the settings of the process.
    NodePlanner(boost::asio::io_context&, boost::asio::thread_pool& ledgers, const Deployments&,
                const LoadedConfig& loaded);

    // Fails if kubernetes.whole_nodes is set, and there are no credentials.
    // `models_start`: some models are not known or do not run yet, so their pods look like those of others.
    [[nodiscard]] Result<void> start(const Environment&, std::function<bool()> models_start);
    // Call after each change of a deployment's service.
    void look(ServedDeployment&);
    // The pods that this decision of the deployment removes, as far as that can be known.
    [[nodiscard]] runtime::Removals choose(ServedDeployment&, const ScaleTo&);
    void set_prices(const PriceConfig& price) { price_ = price; }
    [[nodiscard]] const PriceConfig& prices() const { return price_; }
    [[nodiscard]] GpusOnNodes gpus_on_nodes(const WorkloadKey&) const;
    void quiet();
    void finish(std::chrono::steady_clock::time_point until);

    // Adds the member `nodes`, unless there is nothing to say.
    void write_status(wire::JsonWriter&);
    [[nodiscard]] NodeMeter& meter() { return meter_; }

private:
    struct Workloads {
        std::vector<cluster::SurveyedWorkload> list;
        std::vector<ServedDeployment*> owners;  // of each
        std::vector<std::string> names;         // that `list` refers to
    };
    [[nodiscard]] Workloads workloads() const;
    [[nodiscard]] cluster::NodeSurvey survey(const Workloads&);
    [[nodiscard]] std::optional<ledger::NodeRates> rates_of(const cluster::NodeSurvey&) const;
    [[nodiscard]] std::string problem() const;
    void plan_after(std::chrono::milliseconds);
    void plan();
    // Returns whether an ask has changed.
    static bool assume_leaders_asks(Workloads&);
    void measure(const cluster::NodeSurvey&);

    boost::asio::io_context& io_;
    const Deployments& deployments_;
    KubernetesConfig kubernetes_;
    PriceConfig price_;
    GpusByWorkload workload_gpus_;
    std::optional<connector::ClusterWatch> cluster_;
    NodeMeter meter_;
    std::map<std::string, PerRole<std::optional<NodeAsk>>> asks_;  // of the last plan, by deployment
    boost::asio::steady_timer timer_;
    bool plans_soon_ = false;
    std::function<bool()> models_start_;
    TimePoint started_at_{};
    bool running_ = false;
    std::string logged_problem_;
    std::future<void> written_;  // from quiet() on
};

}  // namespace dynaplan::app
