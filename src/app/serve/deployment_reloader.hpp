// Adds, changes and removes the deployments of a running process when its configuration file or a labelled
// workload changes.
//
// One reload runs at a time: review the file off the loop, stop what is removed or restarts, wait until those
// have released their stores and journals, then start the rest. Other deployments are not touched.
//
// The loop's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>

#include "app/serve/deployment_review.hpp"
#include "app/serve/model_discovery.hpp"
#include "app/serve/serve_budget.hpp"
#include "app/serve/served_deployment.hpp"

namespace dynaplan::app {

class DeploymentReloader {
public:
    using Open = std::function<Result<std::unique_ptr<ServedDeployment>>(
        const LoadedConfig&, RestoredPlanner, const GraphFacts&, const std::string& lease_denial)>;
    struct Parts {
        boost::asio::io_context& io;
        std::vector<std::unique_ptr<ServedDeployment>>& deployments;
        ServeBudget& budget;
        Refusals& refused;
        Open open;  // a deployment that only lacks start()
        std::optional<std::string> last_good;
        ModelDiscovery* discovery = nullptr;  // null if no models are discovered
    };
    // `listed`: the running deployments as the file gave them.
    DeploymentReloader(Parts, ConfigRequest, std::vector<LoadedConfig> listed,
                       const std::optional<DeploymentShare>& budget);

    void watch();
    // Also undoes the changes that were made over HTTP.
    void reload_all();
    void quiet();
    // Of the file as a whole, at the last reload.
    [[nodiscard]] const std::vector<std::string>& problems() const { return problems_; }

private:
    struct Version {
        LoadedConfig given;
        GraphFacts facts;
    };
    struct Start {
        Version wanted;
        std::optional<Version> previous;  // runs again if `wanted` cannot start
    };
    struct Prepared {  // what blocks, and is therefore made off the loop
        RestoredPlanner planner;
        std::string lease_denial;
    };
    struct Stopped {
        std::unique_ptr<ServedDeployment> deployment;
        boost::asio::steady_timer linger;
    };

    void reload();
    void apply(DeploymentReview, bool all);
    void report(const AcceptedDeployments&);
    void update(const LoadedConfig& before, const LoadedConfig& after, bool all);
    void stop(const std::string& name, std::vector<std::unique_ptr<ServedDeployment>>& stopping);
    void release(std::unique_ptr<ServedDeployment>);
    void destroy_later(std::list<Stopped>::iterator);
    void prepare(Start);
    static Result<Prepared> prepared(const AppConfig&);
    void start(const Start&, Result<Prepared>);
    void finish_step();

    Parts parts_;
    ConfigRequest request_;
    std::vector<LoadedConfig> listed_;
    std::optional<DeploymentShare> file_budget_;
    std::optional<DeploymentShare> budget_;  // of the last reload
    Refusals failed_;                        // to start; tried again only when the file changes
    std::vector<std::string> problems_;
    std::vector<Start> starts_;  // they wait for the deployments that are stopping
    std::list<Stopped> stopped_;
    std::size_t steps_ = 0;  // of this reload, under way
    bool again_ = false;
    bool all_ = false;
    bool stopping_ = false;
    std::shared_ptr<void> watch_;
    boost::asio::steady_timer retry_;
    std::optional<traffic::Ticker> discovery_ticker_;
    boost::asio::thread_pool worker_{1};
};

}  // namespace dynaplan::app
