// Watches the labelled workloads for DeploymentReloader, and answers their teams with Events.
//
// The loop's thread, except for the function that prepare_review() returns.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "app/serve/deployment_review.hpp"
#include "app/serve/model_review.hpp"
#include "app/serve/served_deployment.hpp"
#include "connector/kube/kube_events.hpp"
#include "connector/kube/managed_watch.hpp"

namespace dynaplan::app {

class ModelDiscovery {
public:
    using Deployments = std::vector<std::unique_ptr<ServedDeployment>>;
    static Result<std::unique_ptr<ModelDiscovery>> open(boost::asio::io_context&, const ModelDefaults&,
                                                        const Environment&);
    ModelDiscovery(boost::asio::io_context&, const ModelDefaults&, net::KubeClient, std::string home);

    // Call it a few times a second, between reviews. It sends Events, and returns whether a review is due.
    [[nodiscard]] bool poll(const Deployments&);
    // The result reviews the file and the workloads as they are now. It blocks. Run one at a time.
    [[nodiscard]] std::function<DeploymentReview(ReviewRequest)> prepare_review();
    void take(const DeploymentReview&);
    void failed_to_start(const std::string& name, const std::string& cause);

    // Of a running model. Without a name, of the watches and the models that do not run.
    [[nodiscard]] std::vector<std::string> warnings(const std::string& name) const;

private:
    using Clock = std::chrono::steady_clock;
    struct Reviewer;
    struct Told {
        std::string message;
        std::string version;     // of the workload
        std::int64_t count = 0;  // of Events at that version
        Clock::time_point at;
    };
    bool find_engines(const Deployments&);
    void announce(const std::string& name, const ModelVerdict&);

    net::KubeClient client_;
    connector::ManagedWatch watch_;
    connector::KubeEvents events_;
    std::shared_ptr<Reviewer> reviewer_;
    bool has_snapshot_ = false;
    ModelVerdicts verdicts_;
    std::set<std::string> running_;
    std::set<std::string> with_engine_;                   // UIDs of workloads
    std::map<std::string, Clock::time_point> searching_;  // by model: since when it has had no engine
    std::map<std::string, Told> told_;                    // by the key of the workload
    std::vector<std::string> logged_problems_;
    std::optional<Clock::time_point> retry_at_;
};

}  // namespace dynaplan::app
