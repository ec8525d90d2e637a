#include "app/models/lost_limits.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>

namespace dynaplan::app {
namespace {

using Limit = std::optional<std::int64_t>;  // empty: there is none

Limit limit_of(std::int64_t budget) { return budget < 0 ? std::nullopt : Limit{budget}; }

template <class Count>
Limit limit_of(const std::optional<Count>& most) {
    return most ? Limit{most->count()} : std::nullopt;
}

std::string fall_of(const std::string& field, Limit before, Limit after) {
    if (!after || (before && *before <= *after)) return {};
    return field + ", which would fall from " + (before ? std::to_string(*before) : "unlimited") + " to " +
           std::to_string(*after);
}

bool states(const Document& document, const std::string& field) {
    return std::ranges::count(document.root.keys, field) > 0;
}

bool entry_states(const StatedConfig& config, const std::string& field) {
    const auto entry = std::ranges::find(config.file.entries, name_of(config.loaded), &DeploymentEntry::name);
    return entry != config.file.entries.end() && states(entry->own, field);
}

std::string lost_quota(const std::string& field, const std::vector<budget::Quota>& before,
                       const std::vector<budget::Quota>& after) {
    for (const budget::Quota& quota : before) {
        if (std::ranges::count(after, quota.name, &budget::Quota::name) > 0) continue;
        const Limit instead = limit_of(budget::quota_of(after, quota.name).most);
        if (std::string fall = fall_of(field + '.' + quota.name, limit_of(quota.most), instead);
            !fall.empty())
            return fall;
    }
    return {};
}

Limit whole_budget(const LoadedConfig& loaded) {
    return limit_of(loaded.share ? loaded.share->most_gpus : loaded.config.planner.max_gpu_budget);
}

}  // namespace

std::string lost_limit(const StatedConfig& before, const StatedConfig& after) {
    const auto top_lacks = [&](const std::string& field) {
        return states(before.file.common, field) && !states(after.file.common, field);
    };
    std::vector<std::string> falls{
        lost_quota("gpu_budgets", before.file.quotas.types, after.file.quotas.types),
        lost_quota("namespace_budgets", before.file.quotas.namespaces, after.file.quotas.namespaces)};
    if (top_lacks("max_gpu_budget"))
        falls.push_back(fall_of("max_gpu_budget", whole_budget(before.loaded), whole_budget(after.loaded)));
    for (const Role role : all_roles) {
        if (name_of(before.loaded) != name_of(after.loaded)) break;
        for (const std::string& field :
             {std::string{"max_endpoint"}, std::string{to_string(role)} + "_max_endpoint"}) {
            if (!top_lacks(field) && (!entry_states(before, field) || entry_states(after, field))) continue;
            falls.push_back(fall_of(field, limit_of(before.loaded.config.planner.maximum(role)),
                                    limit_of(after.loaded.config.planner.maximum(role))));
        }
    }
    const auto first = std::ranges::find_if_not(falls, [](const std::string& fall) { return fall.empty(); });
    return first == falls.end() ? "" : *first;
}

}  // namespace dynaplan::app
