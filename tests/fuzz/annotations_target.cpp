// Each line is a labelled workload. Whatever they say, a model stays in its namespace, has a safe name, and
// sets nothing that belongs to the platform.
#include <algorithm>
#include <sstream>
#include <string>

#include "app/config/annotations.hpp"
#include "fuzz/targets.hpp"

namespace dynaplan::fuzz {
namespace {

std::string labelled_model_problem(const app::LabelledModel& model) {
    for (const wire::ManagedWorkload& workload : model.workloads) {
        if (workload.name_space != model.name_space()) return "a model spans namespaces";
    }
    const auto entry = app::entry_of_model(model, {});
    if (!entry) return entry.error().message.empty() ? "a refusal without a message" : "";
    if (model.name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != std::string::npos ||
        model.name.starts_with('.'))
        return "unsafe name: " + model.name;
    const app::LoadedConfig loaded = app::load_discovered({}, {}, entry->entry);
    if (!loaded.ok()) return "";
    if (loaded.config.kubernetes.name_space != model.name_space()) return "another namespace";
    if (!loaded.share || loaded.share->weight != 1.0 || loaded.share->own_most_gpus)
        return "a weight or a budget";
    const auto is_own = [](const app::ScrapeEntry& target) {
        return target.workload && target.path.value_or("/").starts_with('/');
    };
    return std::ranges::all_of(loaded.config.scrape.targets, is_own) ? "" : "a foreign scrape target";
}

}  // namespace

std::string try_annotations(std::string_view bytes) {
    std::vector<wire::ManagedWorkload> workloads = wire::parse_accepted_workloads(bytes);
    std::istringstream lines{std::string{bytes}};
    for (std::string line; std::getline(lines, line);) {
        (void)wire::autoscaler_target(line);
        if (const auto workload = wire::parse_managed_workload("Deployment", line))
            workloads.push_back(*workload);
    }
    if (wire::parse_accepted_workloads(wire::accepted_workloads_json(workloads)).size() != workloads.size())
        return "the stored workloads do not read back";
    for (const app::LabelledModel& model : app::models_of(workloads, "home")) {
        if (std::string problem = labelled_model_problem(model); !problem.empty()) return problem;
    }
    return "";
}

}  // namespace dynaplan::fuzz
