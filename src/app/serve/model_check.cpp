#include "app/serve/model_check.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include <boost/algorithm/string/join.hpp>

#include "app/adapters/live_store.hpp"
#include "app/serve/config_preflight.hpp"

namespace dynaplan::app {
namespace {

CheckResult check_workloads(LoadedConfig entry, const Environment& environment) {
    const Preflight found = preflight({{entry}, {}, {}}, environment, PreflightMode::strict);
    CheckResult result{.problem = boost::algorithm::join(found.problems, "; "),
                       .is_mistake = true,
                       .warnings = found.warnings};
    if (!result.problem.empty() || entry.config.deployment.environment != DeployedBy::kubernetes)
        return result;
    DeploymentRead read = read_deployment(entry, environment);
    if (read.facts) read.facts->give_to(entry);
    for (const std::string& remark : read.remarks)
        result.warnings.push_back(name_of(entry) + ": kubernetes: " + remark);
    result.problem = boost::algorithm::join(read.facts ? entry.problems : read.problems, "; ");
    result.is_mistake = !read.is_unread;
    result.is_outage = read.is_unread && !read.wrong;
    result.facts = std::move(read.facts);
    result.gpus = std::move(entry.workload_gpus);
    return result;
}

}  // namespace

CheckResult check_model(const LoadedConfig& loaded, const Environment& environment) {
    LoadedConfig impatient = loaded;
    impatient.config.kubernetes.start_timeout = Seconds{0.0};
    CheckResult result = check_workloads(impatient, environment);
    if (!result.problem.empty()) return result;
    const Result<std::string> denial = check_lease(impatient.config);
    if (!denial) return {denial.error().message, false, true};
    result.lease_denial = *denial;
    return result;
}

DroppedEntries drop_invalid_entries(LoadedDeployments& loaded, const Environment& environment) {
    if (std::ranges::any_of(loaded.list, [](const LoadedConfig& entry) { return !entry.share; })) return {};
    std::vector<CheckResult> checks;
    std::map<std::optional<std::string>, CheckResult>
        outages;  // by namespace, so that each is waited for once
    for (const LoadedConfig& entry : loaded.list) {
        const std::optional<std::string>& name_space = entry.config.kubernetes.name_space;
        if (!entry.ok()) {
            checks.push_back({boost::algorithm::join(entry.problems, "; "), true});
        } else if (outages.contains(name_space) &&
                   entry.config.deployment.environment == DeployedBy::kubernetes) {
            checks.push_back(outages.at(name_space));
        } else if (checks.emplace_back(check_model(entry, environment)).is_outage) {
            outages.emplace(name_space, checks.back());
        }
    }
    // If nothing else can run, `serve` waits for the API server, so that the budget knows what all hold.
    const bool waits = !loaded.defaults && std::ranges::none_of(checks, [](const CheckResult& check) {
        return check.problem.empty();
    });
    DroppedEntries dropped;
    std::vector<LoadedConfig> valid;
    for (std::size_t i = 0; i < checks.size(); ++i) {
        std::string problem = waits && checks[i].is_outage ? "" : checks[i].problem;
        if (problem.empty()) {
            valid.emplace_back(loaded.list[i]).workload_gpus = checks[i].gpus;
            problem = boost::algorithm::join(deployment_conflicts(valid), "; ");
            if (!problem.empty()) valid.pop_back();
        }
        if (problem.empty()) continue;
        dropped.causes[name_of(loaded.list[i])] = std::move(problem);
        dropped.file_is_wrong = dropped.file_is_wrong || !checks[i].is_outage;
    }
    if (loaded.defaults ? !loaded.defaults->loaded.ok() : valid.empty()) return {};
    loaded.list = std::move(valid);
    loaded.problems.clear();
    return dropped;
}

}  // namespace dynaplan::app
