#include "app/serve/deployment_changes.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <boost/algorithm/string/join.hpp>

#include "app/config/config_deployments.hpp"
#include "app/config/config_lists.hpp"
#include "core/fields/config_field.hpp"
#include "core/fields/pool_fields.hpp"

namespace dynaplan::app {
namespace {

void add_planner_changes(const PlannerConfig& before, const PlannerConfig& after, ChangedSettings& changed) {
    for (const auto& [name, value] : changes_between(before, after)) {
        if (name == "max_gpu_budget") continue;
        const Field* field = find_row(name).planner;
        const auto of_pool = pool_setting(name);
        const bool live = of_pool ? of_pool->field->while_running : field != nullptr && field->while_running;
        (live ? changed.while_running : changed.of_deployment).push_back(name);
    }
}

// The deployments that stay, with their previous configurations. A file that was cut short ends in a broken
// entry and lacks the later ones, which must not count as removed.
std::vector<LoadedConfig> still_listed(const std::vector<LoadedConfig>& running,
                                       const std::vector<LoadedConfig>& file) {
    std::vector<LoadedConfig> kept;
    bool past_end = false;
    for (const LoadedConfig& one : running) {
        if (past_end || find_deployment(file, name_of(one)) != nullptr) kept.push_back(one);
        past_end = past_end || (!file.back().ok() && name_of(one) == name_of(file.back()));
    }
    return kept;
}

// Takes the valid entries one by one.
void add_what_fits(const std::vector<LoadedConfig>& file, const DeploymentShare& budget,
                   AcceptedDeployments& accepted) {
    for (const LoadedConfig& entry : file) {
        if (!entry.ok()) continue;
        std::vector<LoadedConfig> trial = with_entry(accepted.list, entry);
        if (std::string conflict = conflict_under(trial, budget); conflict.empty()) {
            accepted.list = std::move(trial);
        } else {
            accepted.refused[name_of(entry)] = std::move(conflict);
        }
    }
}

}  // namespace

void set_budget(std::vector<LoadedConfig>& list, const DeploymentShare& from) {
    for (LoadedConfig& one : list) {
        if (!one.share) continue;
        one.share->most_gpus = from.most_gpus;
        one.share->least_gpus = from.least_gpus;
        one.share->quotas = from.quotas;
    }
}

std::vector<LoadedConfig> with_entry(std::vector<LoadedConfig> list, const LoadedConfig& entry) {
    const auto found = std::ranges::find(list, name_of(entry), name_of);
    if (found == list.end()) {
        list.push_back(entry);
    } else {
        *found = entry;
    }
    return list;
}

ChangedSettings changed_settings(const LoadedConfig& before, const LoadedConfig& after) {
    ChangedSettings changed;
    const AppConfig& was = before.config;
    const AppConfig& now = after.config;
    add_planner_changes(was.planner, now.planner, changed);
    const bool same_count = !before.share || !after.share || before.share->among == after.share->among;
    for (const AppField& field : app_fields()) {
        const std::string path = field.path();
        // The journals divide their space, so these two follow the number of deployments.
        const bool derived = !same_count && (path == "journal.kept_mb" || path == "journal.segment_mb");
        // This one grows with that number unless it is given.
        const bool same_origin = path != "kubernetes.lease_duration_s" ||
                                 before.origins.contains(path) == after.origins.contains(path);
        if (derived || (same_origin && field.get(was) == field.get(now))) continue;
        auto& other = of_process(path) ? changed.of_process : changed.of_deployment;
        (path == "price" || path == "prefill_price" || path == "prepaid" ? changed.while_running : other)
            .push_back(path);
    }
    for (const ListField& field : list_fields()) {
        if (field.is_pools ? was.pools == now.pools : list_text(field, was) == list_text(field, now))
            continue;
        auto& other = of_process(field.path) ? changed.of_process : changed.of_deployment;
        (field.schedules != nullptr ? changed.while_running : other).emplace_back(field.path);
    }
    // The planner and the program both know the pools.
    std::ranges::sort(changed.of_deployment);
    changed.of_deployment.erase(std::unique(changed.of_deployment.begin(), changed.of_deployment.end()),
                                changed.of_deployment.end());
    return changed;
}

const LoadedConfig* find_deployment(const std::vector<LoadedConfig>& list, std::string_view name) {
    const auto found = std::ranges::find(list, name, name_of);
    return found == list.end() ? nullptr : &*found;
}

std::string conflict_under(std::vector<LoadedConfig> list, const DeploymentShare& share) {
    set_budget(list, share);
    return list.empty() ? "" : boost::algorithm::join(deployment_conflicts(list), "; ");
}

AcceptedDeployments accept_deployments(const std::vector<LoadedConfig>& running,
                                       const std::vector<LoadedConfig>& file) {
    AcceptedDeployments accepted{running, {}, {}};
    for (const LoadedConfig& entry : file) {
        if (!entry.ok()) accepted.refused[name_of(entry)] = boost::algorithm::join(entry.problems, "; ");
    }
    const auto valid = std::ranges::find_if(file, &LoadedConfig::ok);
    if (valid == file.end()) return accepted;
    const DeploymentShare wanted = valid->share.value_or(DeploymentShare{});
    const DeploymentShare previous = running.empty() ? wanted : running.front().share.value_or(wanted);
    accepted.list = still_listed(running, file);
    // All at once first, because two entries may swap their workloads or their minimums.
    std::vector<LoadedConfig> all = accepted.list;
    for (const LoadedConfig& entry : file) {
        if (entry.ok()) all = with_entry(std::move(all), entry);
    }
    if (conflict_under(all, wanted).empty()) {
        accepted.list = std::move(all);
    } else {
        add_what_fits(file, conflict_under(accepted.list, wanted).empty() ? wanted : previous, accepted);
    }
    if (accepted.list.empty()) accepted.list = running;
    const std::string conflict = conflict_under(accepted.list, wanted);
    if (!conflict.empty()) accepted.problems.push_back(conflict + "; keeping previous budget");
    set_budget(accepted.list, conflict.empty() ? wanted : previous);
    return accepted;
}

}  // namespace dynaplan::app
