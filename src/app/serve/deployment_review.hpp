// Reads the configuration of a process with `deployments`, and checks each new or changed entry as `serve`
// does at its start. This reads files and asks the API server, so it must not run on the loop's thread.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "app/adapters/kube/kube_start.hpp"
#include "app/serve/deployment_changes.hpp"
#include "app/serve/model_review.hpp"

namespace dynaplan::app {

struct ReviewRequest {
    ConfigRequest config;
    std::vector<LoadedConfig> running;  // as the file gave them, but with the budget in force
    // The file's previous budget. If it has not changed, the one in force stays.
    std::optional<DeploymentShare> previous_budget;
    Refusals known;  // entries that failed to start, and are not tried again
    bool at_start = false;
    std::optional<std::string> last_good{};   // gets a copy of a file that is accepted as a whole
    std::optional<DeploymentShare> budget{};  // in force
    bool discovers = false;                   // the file then needs no entries
};

struct DeploymentReview {
    AcceptedDeployments accepted;
    std::map<std::string, GraphFacts, std::less<>> to_start;  // the new deployments, and those to restart
    std::optional<DeploymentShare> file_budget;
    bool unreadable = false;                  // nothing is known of its entries
    std::optional<DeploymentShare> budget{};  // in force from now on, also if the list is empty

    // Where models are discovered.
    std::optional<ModelDefaults> defaults{};  // if they are valid
    std::vector<LoadedConfig> file{};         // all of its entries
    ModelVerdicts verdicts{};
    std::optional<std::chrono::seconds> retry_after{};
};

struct CheckedEntry {
    GraphFacts facts;
    std::vector<std::string> warnings;
    bool answered = true;  // by the API server
};
// Adds to the entry's problems. At the start, an API server that does not answer is no fault of the entry:
// `serve` waits for it, because the budget needs to know what the deployment holds.
CheckedEntry check_entry(LoadedConfig& entry, const Environment&, bool at_start);

[[nodiscard]] DeploymentReview review_deployments(const ReviewRequest&);

}  // namespace dynaplan::app
