#include "app/models/model_version.hpp"

#include <algorithm>
#include <utility>

#include "app/config/config_pools.hpp"
#include "core/fields/config_field.hpp"
#include "core/fields/pool_fields.hpp"

namespace dynaplan::app {
namespace {

bool of_usage(std::string_view path) {
    return path == "price" || path == "prefill_price" || path == "gpu_price" || path == "gpu_prices" ||
           path == "prepaid" || path == "baseline";
}

void add_planner_changes(const PlannerConfig& before, const PlannerConfig& after, ChangedSettings& changed) {
    for (const auto& [name, value] : changes_between(before, after)) {
        if (name == "max_gpu_budget") continue;
        const Field* field = find_row(name).planner;
        const auto of_pool = pool_setting(name);
        const bool live = of_pool ? of_pool->field->while_running : field != nullptr && field->while_running;
        (live ? changed.while_running : changed.of_deployment).push_back(name);
    }
}

}  // namespace

bool ModelVersion::awaits_engine() const {
    return labelled && std::ranges::none_of(labelled->workloads, &wire::ManagedWorkload::has_engine);
}

VersionPtr make_version(LoadedConfig loaded, std::optional<LabelledModel> labelled, std::string restriction) {
    std::vector<ExclusivePlace> places = places_of(loaded);
    return std::make_shared<const ModelVersion>(
        ModelVersion{std::move(loaded), std::move(places), std::move(labelled), std::move(restriction)});
}

bool same_annotations(const VersionPtr& a, const VersionPtr& b) {
    return a == b || (a && b && a->labelled == b->labelled);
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
        (of_usage(path) ? changed.while_running : other).push_back(path);
    }
    for (const ListField& field : list_fields()) {
        if (field.is_pools ? was.pools == now.pools : list_text(field, was) == list_text(field, now))
            continue;
        auto& other = of_process(field.path) ? changed.of_process : changed.of_deployment;
        (field.schedules != nullptr || of_usage(field.path) ? changed.while_running : other)
            .emplace_back(field.path);
    }
    // The planner and the program both know the pools.
    std::ranges::sort(changed.of_deployment);
    changed.of_deployment.erase(std::unique(changed.of_deployment.begin(), changed.of_deployment.end()),
                                changed.of_deployment.end());
    return changed;
}

PlannerConfig with_changes_kept(const PlannerConfig& before, const PlannerConfig& in_force,
                                PlannerConfig edited) {
    const std::vector<NamedValue> edits = changes_between(before, edited);
    std::vector<NamedValue> kept = changes_between(before, in_force);
    std::erase_if(kept, [&edits](const NamedValue& change) {
        return std::ranges::count(edits, change.first, &NamedValue::first) > 0;
    });
    if (set_fields(edited, kept, true).empty()) return edited;
    // One change may fit only after another, as a minimum does after a budget.
    const auto fits = [&edited](const NamedValue& change) {
        return set_fields(edited, {&change, 1}, true).empty();
    };
    while (std::erase_if(kept, fits) > 0) {
    }
    return edited;
}

}  // namespace dynaplan::app
