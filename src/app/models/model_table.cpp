#include "app/models/model_table.hpp"

#include <algorithm>
#include <utility>

#include <boost/algorithm/string/join.hpp>

namespace dynaplan::app {
namespace {

// Labels can come and go without end.
constexpr std::size_t removed_records_max = 1000;

const ExclusivePlace* shared_place(const ModelVersion& version, const VersionPtr& other) {
    if (!other) return nullptr;
    const auto found = std::ranges::find_first_of(version.places, other->places, {}, &ExclusivePlace::key,
                                                  &ExclusivePlace::key);
    return found == version.places.end() ? nullptr : &*found;
}

ModelRemoval removal_of(const ModelRecord& record, const DesiredModels& desired, TimePoint now) {
    for (const DesiredModel& other : desired.models) {
        const auto object = std::ranges::find_first_of(record.objects, other.objects);
        if (object != record.objects.end())
            return {now, *object + " now belongs to the model " + other.name, true, true, other.name};
    }
    if (record.source == ModelSource::file) return {now, "the configuration no longer lists it"};
    if (!desired.namespaces.has(record.name_space))
        return {now, "kubernetes.discover_namespaces no longer has its namespace, " + record.name_space};
    return {now, "no workload with the label dynaplan/managed=true serves it", false, false};
}

}  // namespace

void ModelTable::begin(const std::vector<DesiredModel>& entries, std::vector<ModelRecord> stored,
                       TimePoint now) {
    for (ModelRecord& record : stored) {
        const std::string name = record.name;
        records_.emplace(name, std::move(record));
    }
    for (const DesiredModel& entry : entries) {
        ModelRecord& record = records_.try_emplace(entry.name, ModelRecord{entry.name}).first->second;
        note_desired(record, entry);
        if (!entry.newest) continue;
        record.is_admitted = true;
        record.order = ++last_order_;
        record.gpus = entry.newest->loaded.workload_gpus;
        note_running(record, entry.newest, now);
    }
    for (auto& [name, record] : records_) {
        conclude(record, now);
        record.since = record.removal ? record.removal->at : now;
    }
}

void ModelTable::take(const DesiredModels& desired, TimePoint now) {
    problems_ = desired.problems;
    unread_ = desired.namespaces.unread;
    has_skipped_ = false;
    std::vector<ModelRecord*> pending;
    for (const DesiredModel& model : desired.models) {
        ModelRecord& record =
            records_.try_emplace(model.name, ModelRecord{.name = model.name, .since = now}).first->second;
        // Its fallback would have annotations that are older than those in force.
        if (model.source == ModelSource::label && !same_annotations(model.last_run, record.last_run)) {
            has_skipped_ = true;
            continue;
        }
        note_desired(record, model);
        if (record.newest.version && !record.is_admitted) pending.push_back(&record);
        if (!must_reapply_ || !record.newest.version) continue;
        record.must_reapply = record.running || record.handover;
        if (auto& failure = record.newest.failure) failure = {failure->cause, failure->is_mistake};
    }
    remove_absent(desired, now);
    admit(pending, desired.budget);
    must_reapply_ = false;
}

void ModelTable::remove_absent(const DesiredModels& desired, TimePoint now) {
    std::set<std::string_view> present;
    for (const DesiredModel& model : desired.models) present.insert(model.name);
    std::vector<std::pair<TimePoint, std::string>> removed;
    for (auto& [name, record] : records_) {
        const bool is_unread =
            record.source == ModelSource::label && desired.namespaces.awaits(record.name_space);
        if (!record.removal && !present.contains(name) && !is_unread)
            note_removed(record, removal_of(record, desired, now));
        if (record.removal && !record.running && !record.in_transit)
            removed.emplace_back(record.removal->at, name);
    }
    std::ranges::sort(removed, std::greater{});
    for (std::size_t i = removed_records_max; i < removed.size(); ++i) forget(removed[i].second);
}

void ModelTable::admit(const std::vector<ModelRecord*>& pending,
                       const std::optional<DeploymentShare>& of_file) {
    DeploymentShare wanted = of_file.value_or(budget_);
    if (!must_reapply_ && wanted.most_gpus == file_budget_.most_gpus) wanted.most_gpus = budget_.most_gpus;
    if (!must_reapply_ && wanted.least_gpus == file_budget_.least_gpus)
        wanted.least_gpus = budget_.least_gpus;
    const auto enter = [this](ModelRecord* record) {
        record->is_admitted = true;
        if (record->order == 0) record->order = ++last_order_;
    };
    // All at once first, because two entries may swap their workloads or their minimums.
    std::vector<std::int64_t> orders;
    for (ModelRecord* record : pending) {
        orders.push_back(record->order);
        enter(record);
    }
    if (!conflict_of(wanted).empty()) {
        for (ModelRecord* record : pending) record->is_admitted = false;
        const DeploymentShare& fitting = conflict_of(wanted).empty() ? wanted : budget_;
        for (std::size_t i = 0; i < pending.size(); ++i) {
            ModelRecord& record = *pending[i];
            record.conflict = conflict_of(fitting, &record, record.newest.version.get());
            record.is_admitted = record.conflict.empty();
            if (!record.is_admitted) record.order = orders[i];
        }
        if (const std::string conflict = conflict_of(wanted); !conflict.empty())
            return problems_.push_back(conflict + "; keeping previous budget");
    }
    budget_ = std::move(wanted);
    if (of_file) file_budget_ = *of_file;
}

std::string ModelTable::conflict_of(const DeploymentShare& budget, const ModelRecord* changed,
                                    const ModelVersion* version) const {
    std::vector<DeploymentNeeds> needs;
    const auto add = [&needs](const ModelRecord& record, const ModelVersion& one) {
        if (one.loaded.share)
            needs.push_back({one.loaded, one.places, minimum_gpus(one.loaded, record.gpus)});
    };
    for (const ModelRecord* record : seated()) {
        if (record != changed && is_wanted(*record)) add(*record, *planned_version(*record));
    }
    if (changed != nullptr) add(*changed, *version);
    return boost::algorithm::join(deployment_conflicts(needs, budget), "; ");
}

std::string ModelTable::learn_gpus(ModelRecord& record, const ModelVersion& version, WorkloadGpus gpus) {
    const bool is_counted = planned_version(record).get() == &version &&
                            minimum_gpus(version.loaded, gpus) <= minimum_gpus(version.loaded, record.gpus);
    std::swap(record.gpus, gpus);
    // The version that ran before may return even if its minimum no longer fits.
    if (is_counted || record.fallback.version.get() == &version) return {};
    std::string conflict = conflict_of(budget_, &record, &version);
    if (!conflict.empty()) record.gpus = std::move(gpus);
    return conflict;
}

ModelTable::Turn ModelTable::turn_of(ModelRecord& record, TimePoint now) {
    const NextStep next = next_step(record, now);
    if (next.step == ModelStep::none || next.step == ModelStep::stop || next.step == ModelStep::forget)
        return {next};
    ModelCandidate& candidate = candidate_of(record, next);
    if (next.step == ModelStep::update && record.running->places == candidate.version->places) return {next};
    bool waits = false;
    for (const auto& [name, other] : records_) {
        if (&other == &record) continue;
        // Two models that swap places must both get past their checks.
        const VersionPtr& aim =
            next.step == ModelStep::check && other.is_admitted && !next.of_fallback && other.running
                ? other.newest.version
                : planned_version(other);
        const ExclusivePlace* kept = is_wanted(other) ? shared_place(*candidate.version, aim) : nullptr;
        if (kept != nullptr) {
            note_failure(candidate, {place_conflict(name, record.name, *kept), true, next.step}, now, 0.0);
            return turn_of(record, now);
        }
        waits = waits || shared_place(*candidate.version, other.running) != nullptr ||
                shared_place(*candidate.version, other.in_transit) != nullptr;
    }
    return waits && next.step != ModelStep::check ? Turn{{}, true} : Turn{next};
}

bool ModelTable::note_budget(std::int64_t least, std::int64_t most) {
    const auto differs = [](std::int64_t a, std::int64_t b) { return a != b && (a >= 0 || b >= 0); };
    if (!differs(budget_.least_gpus, least) && !differs(budget_.most_gpus, most)) return false;
    budget_.least_gpus = least;
    budget_.most_gpus = most;
    return true;
}

std::vector<const ModelRecord*> ModelTable::seated() const {
    std::vector<const ModelRecord*> list;
    for (const auto& [name, record] : records_) {
        if (planned_version(record)) list.push_back(&record);
    }
    std::ranges::stable_sort(list, {}, [](const ModelRecord* record) {
        return std::pair{record->source, record->source == ModelSource::file ? record->order : 0};
    });
    return list;
}

ModelRecord* ModelTable::find(std::string_view name) {
    const auto found = records_.find(name);
    return found == records_.end() ? nullptr : &found->second;
}

const ModelRecord* ModelTable::find(std::string_view name) const {
    const auto found = records_.find(name);
    return found == records_.end() ? nullptr : &found->second;
}

Refusals ModelTable::refused_entries() const {
    Refusals refused;
    for (const auto& [name, record] : records_) {
        if (record.source == ModelSource::file && !problem_of(record).empty())
            refused[name] = problem_of(record);
    }
    return refused;
}

std::string ModelTable::config_problem(const std::string& name) const {
    std::vector<std::string> lines = problems_;
    const auto [first, last] =
        name.empty() ? std::pair{records_.begin(), records_.end()} : records_.equal_range(name);
    for (auto at = first; at != last; ++at) {
        if (at->second.source == ModelSource::file && !problem_of(at->second).empty())
            lines.push_back((at->first.empty() ? "" : "refused " + at->first + ": ") +
                            problem_of(at->second));
    }
    return boost::algorithm::join(lines, "; ");
}

bool ModelTable::file_is_in_force() const {
    return problems_.empty() && std::ranges::all_of(records_, [](const auto& entry) {
               const ModelRecord& record = entry.second;
               return record.source != ModelSource::file || record.removal ||
                      (record.running && record.running == record.newest.version);
           });
}

}  // namespace dynaplan::app
