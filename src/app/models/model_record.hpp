// The life of one model, from the moment that the file or a label names it until a day after it is removed.
//
//     named -> check -> start -> running -> stop -> removed -> forgotten
//                ^        |       |    ^
//                |        |       update          new settings that apply while it runs
//                +--------+-------+               new settings that need a restart: check, stop, start
//              retry, with a wait that grows
//
// A record has what is desired, what runs, and the last failure. next_step() tells what to do about the
// difference, and the note_ functions take the outcome. Nothing here does I/O or reads a clock.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "app/models/model_version.hpp"
#include "core/units.hpp"

namespace dynaplan::app {

enum class ModelState : std::uint8_t {
    starting,
    scaling,
    advising,
    measuring,
    no_engine,  // it runs, but no pod has answered with an engine's metrics
    refused,    // its settings are wrong, so it does not run
    failed,     // it cannot start, and is retried
    removed,
};
std::string_view to_string(ModelState);

enum class ModelSource : std::uint8_t { file, label };
std::string_view to_string(ModelSource);

enum class ModelStep : std::uint8_t {
    none,
    check,   // ask the cluster whether a version can start; what runs goes on meanwhile
    update,  // apply a version to the running planner
    stop,
    start,
    forget,
};

// What the file or the labels ask of one model.
struct DesiredModel {
    std::string name;
    ModelSource source = ModelSource::file;
    std::string name_space{};
    std::vector<std::string> workloads{};  // the keys of the labelled ones
    std::vector<std::string> objects{};    // what it would scale, as scaled_objects() spells it
    VersionPtr newest{};                   // null if its settings are wrong
    std::string refusal{};                 // why they are
    VersionPtr fallback{};                 // with the last accepted annotations, if those differ
    VersionPtr last_run{};                 // of the record, when this was made
};

struct ModelFailure {
    std::string cause;
    bool is_mistake = false;  // in the settings or the workload, so waiting will hardly help
    ModelStep step = ModelStep::check;
    int count = 0;  // in a row
    TimePoint retry_at{};
};

struct CheckResult;  // what a start needs from the cluster
struct Handover;     // what a planner that has stopped leaves to the next one

// A version on its way to running.
struct ModelCandidate {
    VersionPtr version{};
    VersionPtr checking{};  // while its check is under way
    std::shared_ptr<const CheckResult> checked{};
    std::optional<ModelFailure> failure{};
};

struct ModelRemoval {
    TimePoint at{};
    std::string cause;
    bool is_intended = false;  // so that nobody needs an alert
    bool is_certain = true;    // false while its workloads are still looked up
    std::string successor{};   // the model that has taken over its workload
};

// What a model's team is told.
struct ModelVerdict {
    std::string reason{};  // of the Event
    std::string message{};
    bool is_warning = false;
    bool in_status = false;  // the message is also among the warnings of the running model
    bool is_final = false;   // false while a step may soon change it
};

// What the pods of a model hold while it has no planner.
struct UnplannedGpus {
    Gpus gpus{};
    Gpus stuck{};  // as in cluster::Holding. They cost money, but count against no budget.
    std::string gpu_type{};
    bool is_known = true;  // false until its pods have been listed

    bool operator==(const UnplannedGpus&) const = default;
};

struct ModelRecord {
    static constexpr Seconds kept_for{86'400.0};

    std::string name;
    ModelSource source = ModelSource::file;
    std::string name_space{};
    std::vector<std::string> workloads{};
    std::vector<std::string> objects{};

    // What is desired.
    ModelCandidate newest{};
    ModelCandidate fallback{};  // runs while `newest` cannot
    std::string refusal{};      // why there is no `newest`
    bool is_admitted = false;   // `newest` fits beside the other models
    std::string conflict{};     // why it does not
    bool must_reapply = false;  // also if nothing has changed, to undo changes that were made over HTTP
    std::optional<ModelRemoval> removal{};

    // What runs.
    VersionPtr running{};
    VersionPtr last_run{};
    VersionPtr last_stored{};  // the one whose annotations are stored as accepted
    TimePoint running_since{};
    std::string engine_problem{};  // why a pod has not answered as an engine, with the URLs that were tried
    TimePoint engine_problem_at{};
    std::optional<ModelState> changed_over_http{};  // if that has set `advisory` or `measure_only` otherwise
    VersionPtr in_transit{};                        // while it starts or stops, and holds its places
    std::shared_ptr<const Handover> handover{};     // from a stop until the next start
    WorkloadGpus gpus{};
    std::optional<UnplannedGpus> unplanned{};
    Gpus last_held{};  // of the shared budget, when its planner last ran. Only if it scales no Kubernetes
                       // object.
    std::int64_t order = 0;  // among the entries of the file; 0 until it is first admitted

    // What is shown. conclude() sets these.
    ModelState state = ModelState::starting;
    TimePoint since{};
    bool has_run = false;
    bool was_scaled = false;                // and has not been released on purpose
    std::optional<TimePoint> stopped_at{};  // since when it is not, although it was
    bool scaling_stopped = false;           // the same, unless it is only restarting
    ModelVerdict verdict{};
};

struct NextStep {
    ModelStep step = ModelStep::none;
    bool of_fallback = false;
    bool operator==(const NextStep&) const = default;
};
[[nodiscard]] NextStep next_step(const ModelRecord&, TimePoint now);
[[nodiscard]] ModelCandidate& candidate_of(ModelRecord&, NextStep);
// Whether time alone has made a step or a new state due.
[[nodiscard]] bool is_due(const ModelRecord&, TimePoint now);

void note_desired(ModelRecord&, const DesiredModel&);
void note_removed(ModelRecord&, ModelRemoval);
// The candidate that waits for the check of this version, or null if none does any more.
[[nodiscard]] ModelCandidate* end_check(ModelRecord&, const VersionPtr&);
void note_checked(ModelCandidate&, std::shared_ptr<const CheckResult>);
// After a start or an update.
void note_running(ModelRecord&, const VersionPtr&, TimePoint now);
// Takes the settings that the running planner really has. Returns whether they change the state.
bool note_in_force(ModelRecord&, const PlannerConfig&);
// Takes the present problems of the search for an engine. Returns whether another one is shown now.
bool note_engine_problems(ModelRecord&, const std::vector<std::string>&, TimePoint now);
// `jitter` is from 0 to 1, and spreads the retries of models that failed together.
void note_failure(ModelCandidate&, ModelFailure, TimePoint now, double jitter);
// Sets what is shown, after any change.
void conclude(ModelRecord&, TimePoint now);

// It has a version to run. Otherwise, it is about to stop.
[[nodiscard]] bool is_wanted(const ModelRecord&);
// The version that runs, or that will if nothing fails. It counts against the budget. May be null.
[[nodiscard]] const VersionPtr& planned_version(const ModelRecord&);
// Why its newest settings are not in force; empty if they are, or are about to be.
[[nodiscard]] const std::string& problem_of(const ModelRecord&);

}  // namespace dynaplan::app
