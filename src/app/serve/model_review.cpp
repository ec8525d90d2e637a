#include "app/serve/model_review.hpp"

#include <algorithm>
#include <utility>

#include <boost/algorithm/string/join.hpp>

#include "app/config/config_dynamo.hpp"
#include "app/config/config_workloads.hpp"
#include "app/serve/deployment_changes.hpp"

namespace dynaplan::app {
namespace {

// A model with one set of annotations, ready to run.
struct ModelVersion {
    LabelledModel model;
    LoadedConfig loaded;
    std::string restriction;
};

bool engine_was_found(const LabelledModel& model) {
    return std::ranges::any_of(model.workloads, &wire::ManagedWorkload::has_engine);
}

std::string settings_text(const ModelVersion& version) {
    const PlannerConfig& planner = version.loaded.config.planner;
    std::set<std::string> parts;
    for (const wire::ManagedWorkload& workload : version.model.workloads) {
        for (const auto& [name, value] : workload.annotations) {
            const std::string field = name.substr(wire::annotation_prefix.size());
            if (field != "ttft" && field != "itl" && field != "model" && !value.empty())
                parts.insert(", " + field + (field == "schedules" ? "" : ' ' + value));
        }
    }
    return "ttft " + text_of(planner.ttft.count()) + " ms, itl " + text_of(planner.itl.count()) + " ms" +
           boost::algorithm::join(parts, "");
}

ModelVerdict verdict_on(const ModelVersion& version) {
    const PlannerConfig& planner = version.loaded.config.planner;
    const std::string model = "the model " + version.model.name;
    const std::string why = version.restriction.empty() ? "." : ". " + version.restriction;
    if (!engine_was_found(version.model))
        return {{}, "NoEngine", "Dynaplan does not scale " + model + why, true};
    if (planner.measure_only) return {{}, "Measuring", "Dynaplan only measures " + model + why};
    std::string rest = model + " with " + settings_text(version) + why;
    for (const std::string& warning : version.loaded.warnings) {
        if (warning.starts_with("annotations")) rest.append(" Note on the ").append(warning) += '.';
    }
    if (planner.advisory)
        return {{}, "Advising", "Dynaplan only advises on " + rest, false, !version.restriction.empty()};
    return {{}, "Accepted", "Dynaplan scales " + rest};
}

}  // namespace

class ModelReview::Round {
public:
    Round(ModelReview& state, const Input& input) : state_{state}, input_{input}, request_{input.request} {
        outcome_.list = input.listed;
        for (const char* target : {"ttft", "itl"}) {
            if (is_given(input.defaults.loaded, target)) targets_.insert(target);
        }
        for (const auto* entries : {&input.listed, &input.also_listed}) {
            for (const LoadedConfig& entry : *entries) reserve(entry);
        }
    }

    Outcome run() {
        std::vector<wire::ManagedWorkload> now;
        std::vector<wire::ManagedWorkload> before;
        for (const wire::ManagedWorkload& workload : input_.workloads) take(workload, now, before);
        std::vector<LabelledModel> previous = models_of(std::move(before), input_.home);
        std::vector<LabelledModel> wanted = admit(models_of(std::move(now), input_.home), previous);
        std::erase_if(previous, [&](const LabelledModel& model) {
            return std::ranges::count(wanted, model.name, &LabelledModel::name) == 0;
        });
        request_.other_deployments = std::ssize(input_.listed) + std::ssize(wanted) - 1;
        const auto runs_first = [this](const LabelledModel& model) { return is_scaled(model.name); };
        std::stable_partition(previous.begin(), previous.end(), runs_first);
        seat(versions_of(previous));
        std::erase_if(wanted,
                      [&](const LabelledModel& model) { return std::ranges::count(previous, model) > 0; });
        for (const LabelledModel& model : wanted) refusals_.erase(model.name);
        seat(versions_of(wanted));
        conclude();
        return std::move(outcome_);
    }

private:
    void reserve(const LoadedConfig& entry) {
        AppConfig config = entry.config;
        if (!config.kubernetes.name_space) config.kubernetes.name_space = input_.home;
        listed_names_.insert(name_of(entry));
        for (const std::string& object : scaled_objects(config)) {
            listed_objects_[object] = name_of(entry);
            listed_names_.insert(object.substr(object.find('/') + 1));  // its Lease is named after it
        }
    }

    [[nodiscard]] bool is_scaled(const std::string& name) const {
        const LoadedConfig* running = find_deployment(input_.running, name);
        return running != nullptr && !running->config.planner.measure_only;
    }

    // Adds the workload as it is, and with its last accepted annotations.
    void take(wire::ManagedWorkload workload, std::vector<wire::ManagedWorkload>& now,
              std::vector<wire::ManagedWorkload>& before) {
        const auto listed =
            listed_objects_.find(workload.display_name() + " in the namespace " + workload.name_space);
        if (listed != listed_objects_.end()) {
            outcome_.verdicts[workload.key()] = {
                {workload.key()},
                "Listed",
                "Dynaplan's configuration lists this workload as " + listed->second +
                    ", so its label and the settings in its annotations have no effect."};
            return;
        }
        const auto accepted = state_.accepted_.find(workload.key());
        if (accepted == state_.accepted_.end()) return now.push_back(std::move(workload));
        wire::carry_over(accepted->second, workload);
        wire::ManagedWorkload kept = workload;
        kept.label = "true";
        kept.annotations = accepted->second.annotations;
        kept.dropped = {};
        dropped_[workload.key()] = workload.dropped;
        const auto model_of = [this](const wire::ManagedWorkload& one) {
            return models_of({one}, input_.home).front().name;
        };
        if (model_of(kept) == model_of(workload)) before.push_back(std::move(kept));
        now.push_back(std::move(workload));
    }

    // Models with wrong annotations count too, so that the work of a review is bounded.
    std::vector<LabelledModel> admit(std::vector<LabelledModel> models,
                                     const std::vector<LabelledModel>& previous) {
        const KubernetesConfig& limits = input_.defaults.loaded.config.kubernetes;
        std::stable_partition(models.begin(), models.end(), [&previous](const LabelledModel& model) {
            return std::ranges::count(previous, model.name, &LabelledModel::name) > 0;
        });
        std::map<std::string, std::int64_t> counts;
        std::vector<LabelledModel> admitted;
        for (LabelledModel& model : models) {
            for (const wire::ManagedWorkload& workload : model.workloads)
                outcome_.verdicts[model.name].workloads.push_back(workload.key());
            const auto refuse_beyond = [&](std::int64_t limit, const char* setting) {
                refusals_[model.name] = "the limit of " + std::to_string(limit) +
                                        " models is reached; remove a label, or raise " + setting;
            };
            if (listed_names_.contains(model.name) ||
                listed_names_.contains(model.local_name + " in the namespace " + model.name_space())) {
                refusals_[model.name] =
                    "Dynaplan's configuration already uses this name; set dynaplan/model to another";
            } else if (++counts[model.name_space()] > limits.max_models_per_namespace) {
                refuse_beyond(limits.max_models_per_namespace, "kubernetes.max_models_per_namespace");
            } else if (std::ssize(admitted) >= limits.max_models) {
                refuse_beyond(limits.max_models, "kubernetes.max_models");
            } else {
                admitted.push_back(std::move(model));
            }
        }
        return admitted;
    }

    Result<ModelVersion> version_of(const LabelledModel& model) {
        const auto failed = state_.failures_.find(model.name);
        if (failed != state_.failures_.end() && failed->second.model == model)
            return failure(failed->second.cause);
        const auto entry = entry_of_model(model, targets_);
        if (!entry) return tl::unexpected{entry.error()};
        LoadedConfig loaded = load_discovered(request_, input_.defaults.common, entry->entry);
        if (!loaded.ok()) return failure(loaded.problems.front());
        const LoadedConfig* running = find_deployment(input_.running, model.name);
        if (running != nullptr) loaded.workload_gpus = running->workload_gpus;
        if (running != nullptr && changed_settings(*running, loaded).of_deployment.empty())
            return ModelVersion{model, std::move(loaded), entry->restriction};
        const bool answered = input_.check(loaded);
        if (loaded.ok()) return ModelVersion{model, std::move(loaded), entry->restriction};
        if (answered) state_.failures_[model.name] = {model, loaded.problems.front()};
        outcome_.needs_retry = outcome_.needs_retry || !answered;
        // An outage delays the restart that new defaults need. It does not stop the model.
        if (!answered && running != nullptr && !seated_.contains(model.name) &&
            scaled_objects(running->config) == scaled_objects(loaded.config) &&
            running->config.planner.advisory == loaded.config.planner.advisory)
            return ModelVersion{model, *running, entry->restriction};
        return failure(loaded.problems.front());
    }

    std::vector<ModelVersion> versions_of(const std::vector<LabelledModel>& models) {
        std::vector<ModelVersion> versions;
        for (const LabelledModel& model : models) {
            if (auto version = version_of(model)) {
                versions.push_back(std::move(*version));
            } else {
                refusals_[model.name] = version.error().message;
            }
        }
        return versions;
    }

    // Takes each version that fits beside the earlier ones. Conflicts are rare, so it tries many at once.
    void seat(std::span<const ModelVersion> versions) {
        if (versions.empty()) return;
        std::vector<LoadedConfig> trial = outcome_.list;
        for (const ModelVersion& version : versions) trial = with_entry(std::move(trial), version.loaded);
        std::string conflict = conflict_under(trial, input_.defaults.share());
        if (conflict.empty()) {
            outcome_.list = std::move(trial);
            for (const ModelVersion& version : versions)
                seated_.insert_or_assign(version.model.name, version);
        } else if (versions.size() == 1) {
            refusals_[versions.front().model.name] = std::move(conflict);
        } else {
            seat(versions.first(versions.size() / 2));
            seat(versions.subspan(versions.size() / 2));
        }
    }

    void conclude() {
        if (input_.has_read_all)
            std::erase_if(state_.accepted_,
                          [this](const auto& entry) { return !dropped_.contains(entry.first); });
        for (const auto& [name, version] : seated_) {
            ModelVerdict verdict = verdict_on(version);
            verdict.workloads = std::move(outcome_.verdicts[name].workloads);
            outcome_.verdicts[name] = std::move(verdict);
            for (const wire::ManagedWorkload& workload : version.model.workloads)
                (state_.accepted_[workload.key()] = workload).dropped = dropped_[workload.key()];
        }
        for (const auto& [name, cause] : refusals_) {
            ModelVerdict& verdict = outcome_.verdicts[name];
            verdict.reason = "Refused";
            verdict.message = cause + (cause.ends_with('?') ? " " : ". ") +
                              (seated_.contains(name) ? "The previous settings stay. " + verdict.message
                                                      : "Dynaplan does not scale the model " + name + '.');
        }
        std::ranges::sort(outcome_.list.begin() + std::ssize(input_.listed), outcome_.list.end(), {},
                          name_of);
        set_budget(outcome_.list, input_.defaults.share());
    }

    ModelReview& state_;
    const Input& input_;
    ConfigRequest request_;
    std::set<std::string> targets_;  // that the platform has set
    std::set<std::string> listed_names_;
    std::map<std::string, std::string> listed_objects_;  // with the name of their entry
    std::map<std::string, std::set<std::string>>
        dropped_;  // for each accepted workload that is still labelled
    std::map<std::string, ModelVersion> seated_;
    Refusals refusals_;
    Outcome outcome_;
};

ModelReview::ModelReview(const std::vector<wire::ManagedWorkload>& accepted) {
    for (const wire::ManagedWorkload& workload : accepted) accepted_[workload.key()] = workload;
}

ModelReview::Outcome ModelReview::review(const Input& input) { return Round{*this, input}.run(); }

std::vector<wire::ManagedWorkload> ModelReview::accepted() const {
    std::vector<wire::ManagedWorkload> workloads;
    workloads.reserve(accepted_.size());
    for (const auto& [key, workload] : accepted_) workloads.push_back(workload);
    return workloads;
}

}  // namespace dynaplan::app
