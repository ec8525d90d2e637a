#include "app/models/desired_models.hpp"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>
#include <boost/algorithm/string/join.hpp>

#include "app/config/config_dynamo.hpp"
#include "app/config/config_workloads.hpp"
#include "app/models/lost_limits.hpp"

namespace dynaplan::app {
namespace {

// Enough for a tool to write the file again, or for an operator to see the warning.
constexpr std::chrono::minutes lost_limit_wait{10};

std::string object_of(const wire::ManagedWorkload& workload) {
    return workload.display_name() + " in the namespace " + workload.name_space;
}

// An annotation that a rollback has removed gives way to those that the workload has, as a minimum does to a
// lower maximum. These are the model without each one of them, and then without all.
std::vector<LabelledModel> with_fewer_kept(const LabelledModel& model) {
    std::vector<LabelledModel> models;
    const auto drop = [](wire::ManagedWorkload& workload, const std::string& name) {
        workload.annotations.erase(name);
        workload.dropped.erase(name);
    };
    std::vector<std::pair<std::size_t, std::string>> kept;
    for (std::size_t i = 0; i < model.workloads.size(); ++i) {
        for (const std::string& name : model.workloads[i].dropped) kept.emplace_back(i, name);
    }
    for (const auto& [i, name] : kept) drop(models.emplace_back(model).workloads[i], name);
    if (kept.size() < 2) return models;
    LabelledModel& bare = models.emplace_back(model);
    for (const auto& [i, name] : kept) drop(bare.workloads[i], name);
    return models;
}

// What the entries of the file keep from labelled models, also those that are refused.
struct Reserved {
    std::set<std::string> names;
    std::map<std::string, std::string> objects;  // with the name of their entry

    void add(const std::string& name, const std::vector<std::string>& scaled) {
        names.insert(name);
        for (const std::string& object : scaled) {
            objects[object] = name;
            names.insert(object.substr(object.find('/') + 1));  // its Lease is named after it
        }
    }
};

}  // namespace

DesiredModel desired_model_of(const LabelledModel& model) {
    DesiredModel desired{model.name, ModelSource::label, model.name_space()};
    for (const wire::ManagedWorkload& workload : model.workloads) {
        desired.workloads.push_back(workload.key());
        desired.objects.push_back(object_of(workload));
    }
    return desired;
}

struct DesiredModelReader::Labelled {
    DesiredModel desired;
    LabelledModel model;
    std::optional<LabelledModel> previous{};  // with the annotations that were last accepted
};

DesiredModelReader::DesiredModelReader(Start start)
    : request_{std::move(start.request)},
      home_{std::move(start.home)},
      defaults_{std::move(start.defaults)},
      document_{std::move(start.document)} {
    if (!start.listed.empty()) process_ = start.listed.front();
    for (LoadedConfig& entry : start.listed) entries_.push_back(entry_of(std::move(entry)));
    for (const auto& [name, cause] : start.refused) {
        LoadedConfig refused = load_listed(request_, document_, name);
        refused.problems = {cause};
        entries_.push_back(entry_of(std::move(refused)));
    }
}

std::vector<std::string> DesiredModelReader::objects_of(const LoadedConfig& loaded) const {
    AppConfig config = loaded.config;
    if (!config.kubernetes.name_space) config.kubernetes.name_space = home_;
    return scaled_objects(config);
}

DesiredModel DesiredModelReader::entry_of(LoadedConfig loaded) const {
    DesiredModel entry{.name = name_of(loaded),
                       .name_space = loaded.config.kubernetes.name_space.value_or(home_),
                       .objects = objects_of(loaded),
                       .refusal = boost::algorithm::join(loaded.problems, "; ")};
    if (loaded.ok()) entry.newest = make_version(std::move(loaded));
    return entry;
}

std::string DesiredModelReader::lost_limit_of(const LoadedDeployments& file) const {
    std::map<std::string, const LoadedConfig*> before;
    if (defaults_) before[""] = &defaults_->loaded;
    for (const DesiredModel& entry : entries_) {
        if (entry.newest) before[entry.name] = &entry.newest->loaded;
    }
    const auto lost_by = [&](const LoadedConfig& after, const std::string& name) -> std::string {
        if (before.empty() || !after.ok()) return {};
        const LoadedConfig* same = before.contains(name) ? before.at(name) : before.begin()->second;
        return lost_limit({document_, *same}, {file.document, after});
    };
    for (const LoadedConfig& entry : file.list) {
        if (std::string lost = lost_by(entry, name_of(entry)); !lost.empty()) return lost;
    }
    return file.defaults ? lost_by(file.defaults->loaded, "") : "";
}

void DesiredModelReader::read_file(TimePoint now) {
    const TimePoint due = std::exchange(file_due_, std::nullopt).value_or(now + lost_limit_wait);
    LoadedDeployments file = load_deployments(request_);
    const bool has_defaults = defaults_ && file.defaults && file.defaults->loaded.ok();
    const auto is_named = [](const LoadedConfig& entry) { return entry.share.has_value(); };
    made_.clear();
    budget_.reset();
    problems_.clear();
    // A file of one model has other routes and folders than a list, and no entry that could be refused alone.
    const bool was_one = process_ && !process_->share && !defaults_;
    if (was_one ? !file.ok() || file.several()
                : (file.list.empty() && !has_defaults) || !std::ranges::all_of(file.list, is_named)) {
        problems_ = file.problems;
        if (file.ok())
            problems_.emplace_back(std::string{was_one ? "adding" : "removing"} +
                                   " `deployments` requires a restart");
        problems_.emplace_back("reload failed; keeping previous config");
        return;
    }
    if (const std::string lost = lost_limit_of(file); !lost.empty() && now < due) {
        file_due_ = due;
        return problems_.push_back("it no longer sets " + lost + ". In case it is incomplete, it waits " +
                                   std::to_string(lost_limit_wait.count()) +
                                   " minutes; to apply it now, set that limit in the file");
    }
    document_ = std::move(file.document);
    if (has_defaults) {
        take_defaults(*file.defaults);
    } else if (defaults_ && file.defaults) {
        problems_.push_back(file.defaults->loaded.problems.front() + "; keeping previous defaults");
    }
    if (const auto valid = std::ranges::find_if(file.list, &LoadedConfig::ok); valid != file.list.end()) {
        budget_ = valid->share;
        const std::vector<std::string> changed =
            changed_settings(process_.value_or(*valid), *valid).of_process;
        if (!changed.empty() && !defaults_)
            problems_.push_back("changing " + boost::algorithm::join(changed, ", ") +
                                " requires a restart; the other changes apply");
        if (!process_) process_ = *valid;
    }
    const std::vector<DesiredModel> before = std::exchange(entries_, {});
    for (LoadedConfig& entry : file.list) entries_.push_back(entry_of(std::move(entry)));
    if (entries_.empty() || entries_.back().newest) return;
    // A file that was cut short ends in a broken entry and lacks the later ones, which are not removed.
    bool is_past_end = !budget_;
    const std::string last = entries_.back().name;
    for (const DesiredModel& entry : before) {
        if (is_past_end && std::ranges::count(entries_, entry.name, &DesiredModel::name) == 0)
            entries_.push_back(entry);
        is_past_end = is_past_end || entry.name == last;
    }
}

// All models share the room for journals, so every version depends on the number of labelled models.
void DesiredModelReader::share_room(std::int64_t labelled_models) {
    if (std::exchange(request_.other_deployments, labelled_models) == labelled_models) return;
    made_.clear();
    for (DesiredModel& entry : entries_) {
        if (entry.newest && std::ranges::count(document_.entries, entry.name, &DeploymentEntry::name) > 0)
            entry = entry_of(load_listed(request_, document_, entry.name));
    }
}

void DesiredModelReader::take_defaults(const ModelDefaults& next) {
    budget_ = next.loaded.share;
    const std::vector<std::string> changed =
        changed_settings(defaults_.value_or(next).loaded, next.loaded).of_process;
    if (!changed.empty()) return problems_.push_back("changing " + changed.front() + " requires a restart");
    defaults_ = next;
}

void DesiredModelReader::accept(const Input& input) {
    for (const auto& [name, version] : input.last_run) {
        if (!version->labelled) continue;
        for (const wire::ManagedWorkload& workload : version->labelled->workloads)
            accepted_[workload.key()] = workload;
    }
    std::set<std::string> present;
    for (const wire::ManagedWorkload& workload : input.workloads) present.insert(workload.key());
    std::erase_if(accepted_, [&](const auto& entry) {
        return !present.contains(entry.first) && !input.namespaces.awaits(entry.second.name_space);
    });
}

std::vector<DesiredModelReader::Labelled> DesiredModelReader::labelled_models(const Input& input,
                                                                              DesiredModels& result) const {
    Reserved reserved;
    for (const DesiredModel& entry : entries_) {
        reserved.add(entry.name, entry.objects);
        const auto ran = input.last_run.find(entry.name);
        if (ran != input.last_run.end() && !ran->second->labelled)
            reserved.add(entry.name, objects_of(ran->second->loaded));
    }
    std::vector<wire::ManagedWorkload> now;
    std::vector<wire::ManagedWorkload> before;
    for (wire::ManagedWorkload workload : input.workloads) {
        if (const auto entry = reserved.objects.find(object_of(workload)); entry != reserved.objects.end()) {
            result.listed[workload.key()] = entry->second;
            continue;
        }
        if (const auto accepted = accepted_.find(workload.key()); accepted != accepted_.end()) {
            wire::carry_over(accepted->second, workload);
            drop_renamed_bounds(workload);
            wire::ManagedWorkload kept = workload;
            kept.label = "true";
            kept.annotations = accepted->second.annotations;
            if (models_of({kept}, home_).front().name == models_of({workload}, home_).front().name)
                before.push_back(std::move(kept));
        }
        now.push_back(std::move(workload));
    }
    std::map<std::string, LabelledModel> previous;
    for (const LabelledModel& model : models_of(std::move(before), home_)) previous[model.name] = model;
    std::vector<Labelled> models;
    for (const LabelledModel& model : models_of(std::move(now), home_)) {
        Labelled& one = models.emplace_back(Labelled{desired_model_of(model), model});
        if (auto found = previous.extract(model.name)) one.previous = std::move(found.mapped());
        if (!reserved.names.contains(model.name) &&
            !reserved.names.contains(model.local_name + " in the namespace " + model.name_space()))
            continue;
        one.desired.refusal =
            "Dynaplan's configuration already uses this name; set dynaplan/model to another";
        if (reserved.names.contains(model.name))
            one.desired.name = model.name_space() + '/' + model.local_name;
    }
    return models;
}

// Models with wrong annotations count too, so that the work of a round is bounded.
void DesiredModelReader::limit(std::vector<Labelled>& models) const {
    if (!defaults_) return;
    const KubernetesConfig& limits = defaults_->loaded.config.kubernetes;
    std::stable_partition(models.begin(), models.end(),
                          [](const Labelled& one) { return one.previous.has_value(); });
    std::map<std::string, std::int64_t> counts;
    std::int64_t total = 0;
    for (Labelled& one : models) {
        const auto refuse_beyond = [&one](std::int64_t most, const char* setting) {
            one.desired.refusal = "the limit of " + std::to_string(most) +
                                  " models is reached; remove a label, or raise " + setting;
        };
        if (!one.desired.refusal.empty()) continue;
        if (++counts[one.desired.name_space] > limits.max_models_per_namespace) {
            refuse_beyond(limits.max_models_per_namespace, "kubernetes.max_models_per_namespace");
        } else if (++total > limits.max_models) {
            refuse_beyond(limits.max_models, "kubernetes.max_models");
        }
    }
}

Result<VersionPtr> DesiredModelReader::version_of(const LabelledModel& model,
                                                  std::multimap<std::string, Made>& used) {
    const auto make = [&]() -> Result<VersionPtr> {
        const ModelDefaults& defaults = defaults_.value();
        std::set<std::string> targets;
        for (const char* target : {"ttft", "itl"}) {
            if (is_given(defaults.loaded, target)) targets.insert(target);
        }
        auto entry = entry_of_model(model, targets);
        if (!entry) return tl::unexpected{entry.error()};
        ConfigRequest request = request_;
        request.other_deployments += std::ssize(entries_) - 1;
        LoadedConfig loaded = load_discovered(request, defaults.common, entry->entry);
        if (!loaded.ok()) return failure(as_annotated(loaded.problems.front(), model, *entry));
        for (std::string& warning : loaded.warnings) warning = as_annotated(warning, model, *entry);
        return make_version(std::move(loaded), model, std::move(entry->restriction));
    };
    const auto [first, last] = made_.equal_range(model.name);
    const auto same = std::find_if(first, last, [&](const auto& made) { return made.second.model == model; });
    return used.emplace(model.name, same != last ? same->second : Made{model, make()})->second.version;
}

DesiredModels DesiredModelReader::read(Input input) {
    if (input.reads_file) read_file(input.now);
    accept(input);
    DesiredModels result;
    std::vector<Labelled> labelled = labelled_models(input, result);
    limit(labelled);
    share_room(
        std::ranges::count_if(labelled, [](const Labelled& one) { return one.desired.refusal.empty(); }));
    result.models = entries_;
    std::multimap<std::string, Made> used;
    for (auto& [desired, model, previous] : labelled) {
        if (desired.refusal.empty()) {
            Result<VersionPtr> newest = version_of(model, used);
            for (const LabelledModel& fewer : with_fewer_kept(model)) {
                if (newest) break;
                if (Result<VersionPtr> version = version_of(fewer, used)) newest = std::move(version);
            }
            desired.newest = newest.value_or(nullptr);
            if (!newest) desired.refusal = newest.error().message;
            if (previous && *previous != model)
                desired.fallback = version_of(*previous, used).value_or(nullptr);
        }
        result.models.push_back(std::move(desired));
    }
    made_ = std::move(used);
    for (DesiredModel& model : result.models) {
        if (const auto ran = input.last_run.find(model.name); ran != input.last_run.end())
            model.last_run = ran->second;
    }
    result.budget = budget_;
    result.problems = problems_;
    result.file_due = file_due_;
    result.namespaces = std::move(input.namespaces);
    return result;
}

std::vector<wire::ManagedWorkload> DesiredModelReader::accepted() const {
    std::vector<wire::ManagedWorkload> workloads;
    workloads.reserve(accepted_.size());
    for (const auto& [key, workload] : accepted_) workloads.push_back(workload);
    return workloads;
}

void DesiredModelReader::restore(const std::vector<wire::ManagedWorkload>& accepted) {
    for (const wire::ManagedWorkload& workload : accepted) accepted_[workload.key()] = workload;
}

}  // namespace dynaplan::app
