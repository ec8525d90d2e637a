#include "app/serve/deployment_review.hpp"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "app/serve/config_copy.hpp"
#include "app/serve/config_preflight.hpp"

namespace dynaplan::app {

CheckedEntry check_entry(LoadedConfig& entry, const Environment& environment, bool at_start) {
    const Preflight found = preflight({{entry}, {}, {}}, environment, PreflightMode::strict);
    CheckedEntry checked{{}, found.warnings};
    entry.problems = found.problems;
    if (!entry.ok() || entry.config.deployment.environment != DeployedBy::kubernetes) return checked;
    LoadedConfig completed = entry;
    if (!at_start) completed.config.kubernetes.start_timeout = Seconds{0.0};
    DeploymentRead read = read_deployment(completed, environment);
    if (read.facts) read.facts->give_to(completed);
    entry.workload_gpus = completed.workload_gpus;
    if (read.facts || read.wrong || !at_start)
        entry.problems = read.facts ? completed.problems : read.problems;
    for (const std::string& remark : read.remarks)
        checked.warnings.push_back(name_of(entry) + ": kubernetes: " + remark);
    checked.answered = read.facts || read.wrong;
    checked.facts = std::move(read.facts);
    return checked;
}

namespace {

void keep_budget_in_force(const ReviewRequest& request, LoadedConfig& entry) {
    if (!request.previous_budget || !request.budget || !entry.share) return;
    DeploymentShare& share = *entry.share;
    if (share.most_gpus == request.previous_budget->most_gpus) share.most_gpus = request.budget->most_gpus;
    if (share.least_gpus == request.previous_budget->least_gpus)
        share.least_gpus = request.budget->least_gpus;
}

}  // namespace

DeploymentReview review_deployments(const ReviewRequest& request) {
    const ConfigCopy copy{request.config, request.last_good};
    LoadedDeployments file = load_deployments(request.config);
    DeploymentReview review{{request.running, {}, file.problems}, {}, request.previous_budget};
    const auto named = [](const LoadedConfig& entry) { return entry.share.has_value(); };
    review.budget = request.budget;
    const bool has_defaults = request.discovers && file.defaults && file.defaults->loaded.ok();
    if ((file.list.empty() && !has_defaults) || !std::ranges::all_of(file.list, named)) {
        if (file.ok()) review.accepted.problems.emplace_back("removing `deployments` requires a restart");
        review.accepted.problems.emplace_back("reload failed; keeping previous config");
        review.unreadable = true;
        return review;
    }
    const std::optional<DeploymentShare> file_budget = file.first().share;
    for (LoadedConfig& entry : file.list) keep_budget_in_force(request, entry);
    const bool at_start = request.at_start;
    std::map<std::string, CheckedEntry> checked;
    for (LoadedConfig& entry : file.list) {
        const std::string name = name_of(entry);
        if (const auto known = request.known.find(name); known != request.known.end())
            entry.problems.push_back(known->second);
        const LoadedConfig* before = find_deployment(request.running, name);
        if (before != nullptr) entry.workload_gpus = before->workload_gpus;
        if (entry.ok() && (before == nullptr || !changed_settings(*before, entry).of_deployment.empty()))
            checked[name] = check_entry(entry, request.config.environment, at_start);
    }
    review.accepted =
        file.list.empty() ? AcceptedDeployments{} : accept_deployments(request.running, file.list);
    review.file = file.list;
    if (has_defaults) {
        review.defaults = file.defaults;
        keep_budget_in_force(request, review.defaults->loaded);
        review.budget = review.defaults->loaded.share;
    } else if (request.discovers && file.defaults) {
        review.accepted.problems.push_back(file.defaults->loaded.problems.front() +
                                           "; keeping previous defaults");
    }
    if (!review.accepted.list.empty()) review.budget = review.accepted.list.front().share;
    if (review.accepted.problems.empty() &&
        (has_defaults || std::ranges::any_of(file.list, &LoadedConfig::ok)))
        review.file_budget = file_budget;
    // One that starts later is reviewed again when it runs.
    if (review.accepted.problems.empty() && review.accepted.refused.empty() && checked.empty()) copy.keep();
    for (auto& [name, entry] : checked) {
        if (review.accepted.refused.contains(name)) continue;
        review.to_start[name] = std::move(entry.facts);
        if (at_start) continue;  // `serve` logs them
        for (const std::string& line : find_deployment(file.list, name)->warnings) spdlog::warn("{}", line);
        for (const std::string& line : entry.warnings) spdlog::warn("{}", line);
    }
    return review;
}

}  // namespace dynaplan::app
