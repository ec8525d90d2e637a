#include "app/models/model_record.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "app/models/model_verdict.hpp"
#include "core/text.hpp"

namespace dynaplan::app {
namespace {

constexpr Seconds first_retry_wait{1.0};
constexpr Seconds longest_retry_wait{60.0};
constexpr double retry_spread = 0.25;
// Enough to list the pods and scrape them a few times.
constexpr Seconds engine_search_time{8.0};
// Each new message is an Event, so a cause that flaps must not change it more often.
constexpr Seconds engine_problem_time{60.0};
// A restart of the planner that takes less is no stop of scaling.
constexpr Seconds usual_start_time{60.0};

bool needs_restart(const VersionPtr& from, const VersionPtr& to) {
    return from != to && !changed_settings(from->loaded, to->loaded).of_deployment.empty();
}

bool may_try(const ModelRecord& record, const ModelCandidate& candidate, TimePoint now) {
    if (!candidate.version) return false;
    if (!candidate.failure) return true;
    // Each new attempt would stop the version that runs in its place.
    if (record.running && candidate.failure->step == ModelStep::start) return false;
    return now >= candidate.failure->retry_at;
}

ModelStep step_toward(const ModelRecord& record, const ModelCandidate& candidate, TimePoint now) {
    if (!may_try(record, candidate, now)) return ModelStep::none;
    if (record.running && !needs_restart(record.running, candidate.version)) {
        const bool is_done =
            record.running == candidate.version && !record.must_reapply && !candidate.failure;
        return is_done ? ModelStep::none : ModelStep::update;
    }
    if (!candidate.checked) return candidate.checking ? ModelStep::none : ModelStep::check;
    return record.running ? ModelStep::stop : ModelStep::start;
}

// A workload that has lost its label, or has got another autoscaler, must not wait for a check.
bool scales_too_much(const ModelRecord& record) {
    if (record.source != ModelSource::label) return false;
    const auto is_allowed = [&record](const ExclusivePlace& place) {
        const auto has_it = [&place](const VersionPtr& version) {
            return version && std::ranges::count(version->places, place) > 0;
        };
        return !place.is_workload || has_it(record.newest.version) || has_it(record.fallback.version);
    };
    return !std::ranges::all_of(record.running->places, is_allowed);
}

void want(ModelCandidate& candidate, const VersionPtr& version) {
    const VersionPtr before = std::exchange(candidate.version, version);
    if (before == version) return;
    if (!before || !version) {
        candidate = {version};
        return;
    }
    const ChangedSettings changed = changed_settings(before->loaded, version->loaded);
    if (!changed.of_deployment.empty()) {
        candidate.checking.reset();
        candidate.checked.reset();
    }
    const bool is_edited = !changed.of_deployment.empty() || !changed.while_running.empty() ||
                           before->labelled != version->labelled;
    if (is_edited && candidate.failure)
        candidate.failure = {candidate.failure->cause, candidate.failure->is_mistake};
}

ModelState state_under(const PlannerConfig& planner) {
    if (planner.measure_only) return ModelState::measuring;
    return planner.advisory ? ModelState::advising : ModelState::scaling;
}

ModelState state_of(const ModelRecord& record, TimePoint now) {
    if (record.removal) return ModelState::removed;
    if (record.running) {
        if (record.changed_over_http) return *record.changed_over_http;
        if (record.running->awaits_engine())
            return now < record.running_since + engine_search_time ? ModelState::starting
                                                                   : ModelState::no_engine;
        return state_under(record.running->loaded.config.planner);
    }
    if (planned_version(record) || problem_of(record).empty()) return ModelState::starting;
    const std::optional<ModelFailure>& failure = record.newest.failure;
    return record.is_admitted && failure && !failure->is_mistake ? ModelState::failed : ModelState::refused;
}

bool scaling_has_stopped(const ModelRecord& record, TimePoint now) {
    return record.stopped_at &&
           (record.state != ModelState::starting || now >= *record.stopped_at + usual_start_time);
}

bool is_released(const ModelRecord& record) {
    if (record.removal) return record.removal->is_intended;
    if (!record.running) return false;
    const auto asks_for_advice = [](const wire::ManagedWorkload& workload) {
        const auto found = workload.annotations.find("dynaplan/advisory");
        return found != workload.annotations.end() && found->second == "true";
    };
    // Without a restriction, only its own settings can keep a running model from being scaled.
    const std::optional<LabelledModel>& labelled = record.running->labelled;
    return record.running->restriction.empty() ||
           (labelled && std::ranges::any_of(labelled->workloads, asks_for_advice));
}

}  // namespace

std::string_view to_string(ModelState state) {
    return enum_name(
        state, {"starting", "scaling", "advising", "measuring", "no_engine", "refused", "failed", "removed"});
}

std::string_view to_string(ModelSource source) { return enum_name(source, {"file", "label"}); }

NextStep next_step(const ModelRecord& record, TimePoint now) {
    if (record.in_transit) return {};
    if (!is_wanted(record)) {
        if (record.running) return {ModelStep::stop};
        const bool is_over =
            record.removal && (!record.has_run || now >= record.removal->at + ModelRecord::kept_for);
        return {is_over ? ModelStep::forget : ModelStep::none};
    }
    NextStep next{record.is_admitted ? step_toward(record, record.newest, now) : ModelStep::none};
    if (next.step == ModelStep::none && (!record.is_admitted || record.newest.failure))
        next = {step_toward(record, record.fallback, now), true};
    if (record.running && next.step != ModelStep::update && scales_too_much(record)) return {ModelStep::stop};
    return next.step == ModelStep::none ? NextStep{} : next;
}

ModelCandidate& candidate_of(ModelRecord& record, NextStep next) {
    return next.of_fallback ? record.fallback : record.newest;
}

bool is_due(const ModelRecord& record, TimePoint now) {
    const auto retries = [&](const ModelCandidate& candidate) {
        return candidate.failure && !candidate.checking && may_try(record, candidate, now);
    };
    const auto is_old = [now](TimePoint at) { return now >= at + ModelRecord::kept_for; };
    return retries(record.newest) || retries(record.fallback) || record.state != state_of(record, now) ||
           record.scaling_stopped != scaling_has_stopped(record, now) ||
           (record.removal && is_old(record.removal->at)) ||
           (record.stopped_at && is_old(*record.stopped_at));
}

void note_desired(ModelRecord& record, const DesiredModel& desired) {
    const VersionPtr before = record.newest.version;
    want(record.newest, desired.newest);
    // An entry of the file falls back to the version that ran last.
    if (desired.source == ModelSource::label || record.source != desired.source)
        want(record.fallback, desired.fallback);
    record.is_admitted =
        record.is_admitted && before && desired.newest && before->places == desired.newest->places &&
        minimum_gpus(before->loaded, record.gpus) == minimum_gpus(desired.newest->loaded, record.gpus);
    if (!record.running) record.name_space = desired.name_space;
    record.source = desired.source;
    record.workloads = desired.workloads;
    record.objects = desired.objects;
    record.refusal = desired.refusal;
    record.last_stored = desired.last_run;
    record.conflict.clear();
    record.removal.reset();
}

void note_removed(ModelRecord& record, ModelRemoval removal) {
    note_desired(record, {record.name, record.source, record.name_space, record.workloads, record.objects});
    record.fallback = {};
    record.last_run.reset();
    record.handover.reset();
    record.gpus.clear();
    record.order = 0;
    record.removal = std::move(removal);
}

ModelCandidate* end_check(ModelRecord& record, const VersionPtr& version) {
    for (ModelCandidate* candidate : {&record.newest, &record.fallback}) {
        if (candidate->checking != version) continue;
        candidate->checking.reset();
        return candidate;
    }
    return nullptr;
}

void note_checked(ModelCandidate& candidate, std::shared_ptr<const CheckResult> result) {
    candidate.checked = std::move(result);
    // Only a start shows that a failed start is over. Until then, the model stays out of the budget.
    if (candidate.failure && candidate.failure->step != ModelStep::start) candidate.failure.reset();
}

void note_running(ModelRecord& record, const VersionPtr& version, TimePoint now) {
    if (!record.running || record.running->awaits_engine() != version->awaits_engine()) {
        record.running_since = now;
        record.engine_problem.clear();
    }
    record.running = record.last_run = version;
    record.changed_over_http.reset();
    record.handover.reset();
    record.has_run = true;
    record.must_reapply = false;
    const bool is_newest = record.newest.version && !needs_restart(version, record.newest.version) &&
                           (version == record.newest.version || version != record.fallback.version);
    if (is_newest) record.newest = {record.newest.version};
    const bool stays_wanted = record.source == ModelSource::file ? !record.removal && !version->labelled
                                                                 : version == record.newest.version;
    record.fallback = {stays_wanted ? version : record.fallback.version};
}

bool note_in_force(ModelRecord& record, const PlannerConfig& planner) {
    std::optional<ModelState> changed = state_under(planner);
    if (changed == state_under(record.running->loaded.config.planner)) changed.reset();
    return std::exchange(record.changed_over_http, changed) != changed;
}

bool note_engine_problems(ModelRecord& record, const std::vector<std::string>& problems, TimePoint now) {
    const bool is_recent = record.state == ModelState::no_engine && !record.engine_problem.empty() &&
                           now < record.engine_problem_at + engine_problem_time;
    if (is_recent || std::ranges::count(problems, record.engine_problem) > 0) return false;
    record.engine_problem_at = now;
    const std::string first = problems.empty() ? "" : problems.front();
    return std::exchange(record.engine_problem, first) != first;
}

void note_failure(ModelCandidate& candidate, ModelFailure failure, TimePoint now, double jitter) {
    failure.count = candidate.failure ? candidate.failure->count + 1 : 1;
    constexpr int most_doublings = 16;
    const Seconds wait = std::min(
        first_retry_wait * std::ldexp(1.0, std::min(failure.count - 1, most_doublings)), longest_retry_wait);
    failure.retry_at = now + wait * (1.0 - retry_spread * jitter);
    candidate.failure = std::move(failure);
    candidate.checked.reset();
}

void conclude(ModelRecord& record, TimePoint now) {
    const ModelState state = state_of(record, now);
    if (std::exchange(record.state, state) != state) record.since = now;
    const bool is_old = record.stopped_at && now >= *record.stopped_at + ModelRecord::kept_for;
    record.was_scaled =
        state == ModelState::scaling || (record.was_scaled && !is_released(record) && !is_old);
    const bool has_stopped = record.was_scaled && state != ModelState::scaling;
    record.stopped_at = has_stopped ? std::optional{record.stopped_at.value_or(now)} : std::nullopt;
    record.scaling_stopped = scaling_has_stopped(record, now);
    record.verdict = verdict_on(record);
    record.verdict.is_final = !record.in_transit && record.running == planned_version(record) &&
                              same_annotations(record.last_stored, record.last_run) &&
                              (state != ModelState::starting || !problem_of(record).empty());
}

bool is_wanted(const ModelRecord& record) { return record.newest.version || record.fallback.version; }

const VersionPtr& planned_version(const ModelRecord& record) {
    if (record.is_admitted && !record.newest.failure) return record.newest.version;
    if (record.fallback.version && !record.fallback.failure) return record.fallback.version;
    return record.running;
}

const std::string& problem_of(const ModelRecord& record) {
    if (!record.newest.version) return record.refusal;
    return record.is_admitted && record.newest.failure ? record.newest.failure->cause : record.conflict;
}

}  // namespace dynaplan::app
