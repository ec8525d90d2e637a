// The desired models, the budget and the queue. model_steps.cpp has the steps.
#include "app/serve/model_reconciler.hpp"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>
#include <boost/asio/post.hpp>

#include "app/adapters/watched_file.hpp"
#include "app/models/stored_models.hpp"
#include "app/retention/removed_models.hpp"
#include "app/serve/serve_folders.hpp"

namespace dynaplan::app {
namespace {

// Changes within this time share one list of desired models.
constexpr std::chrono::milliseconds tick_interval{250};
// The budget waits for every model that has a part of it, so a check that hangs counts as failed until it
// ends.
constexpr std::chrono::seconds check_patience{8};
// After this much work on models, the loop serves ticks, Lease renewals and HTTP requests.
constexpr std::chrono::milliseconds work_slice{5};
constexpr Seconds write_retry_wait{5.0};

}  // namespace

ModelReconciler::ModelReconciler(Parts parts, const DesiredModelReader::Start& start)
    : parts_{std::move(parts)},
      environment_{start.request.environment},
      process_{start.defaults ? start.defaults->loaded : start.listed.front()},
      reader_{parts_.io, start, parts_.table.budget().journal_dir, parts_.last_good},
      workers_{parts_.io} {
    parts_.table.begin(reader_.entries(), reader_.take_stored_records(), now());
    if (parts_.labels != nullptr) parts_.table.await(parts_.labels->namespaces().all);
    for (const auto& deployment : parts_.deployments)
        parts_.table.find(deployment->name())->name_space = budget_namespace(*deployment);
    reader_.store_records(stored_models_json(parts_.table.records()));
    logged_refusals_.insert(start.refused.begin(), start.refused.end());
    ticker_.emplace(parts_.io, tick_interval, [this] { tick(); });
    const std::optional<std::string>& path = start.request.config;
    // Inline JSON and a pipe cannot change.
    if (!parts_.watches_file || !path || !read_watched_file(*path)) {
        reads_file_ = false;
        return;
    }
    file_watch_ = watch_file(parts_.io, *path, [this](const Result<std::string>&) {
        reads_file_ = round_is_due_ = true;
        read_desired();
    });
}

void ModelReconciler::reload_all() {
    reads_file_ = reapplies_all_ = round_is_due_ = true;
    logged_problems_.clear();
    logged_refusals_.clear();
    read_desired();
}

void ModelReconciler::quiet() {
    stopping_ = true;
    file_watch_.reset();
    ticker_.reset();
    workers_.stop();
    reader_.store_records(stored_models_json(parts_.table.records()));
}

// Unix time, which does not follow a jump of the system's clock.
TimePoint ModelReconciler::now() const {
    return TimePoint{Seconds{begun_wall_.time_since_epoch()} +
                     Seconds{std::chrono::steady_clock::now() - begun_}};
}

// Returns whether the budget has been changed over HTTP.
bool ModelReconciler::follow_budget() {
    if (parts_.budget == nullptr) return false;
    const runtime::GpuBudgets budgets = parts_.budget->budgets();
    return parts_.table.note_budget(budgets.min, budgets.max);
}

void ModelReconciler::tick() {
    ModelTable& table = parts_.table;
    if (follow_budget()) round_is_due_ = true;
    const TimePoint at = now();
    if (file_due_ && at >= *file_due_) {
        file_due_.reset();
        reads_file_ = round_is_due_ = true;
    }
    for (auto& [name, record] : table.records()) {
        if (is_due(record, at) || waiting_.contains(name)) enqueue(name);
        for (ModelCandidate* candidate : {&record.newest, &record.fallback}) {
            if (candidate->checking && !candidate->failure &&
                workers_.stalled_for(record.name_space) > check_patience)
                fail(record, *candidate,
                     {"the API server does not answer for the namespace " + record.name_space});
        }
    }
    for (const auto& deployment : parts_.deployments) {
        if (note_in_force(*table.find(deployment->name()), deployment->service().planner().config()))
            enqueue(deployment->name());
    }
    if (parts_.labels != nullptr) watch_labels(*parts_.labels);
    note_held_gpus();
    if (std::exchange(records_changed_, false)) reader_.store_records(stored_models_json(table.records()));
    if (!file_is_kept_ && !in_round_ && table.file_is_in_force()) {
        file_is_kept_ = true;
        reader_.keep_file();
    }
    if (parts_.budget != nullptr && unplanned_.update(table)) seat_models(false);
    if (at >= writes_due_) {
        writes_due_ = at + write_retry_wait;
        reader_.retry_writes();
        regain_journals();
    }
    if (parts_.budget != nullptr && at >= retention_due_ && !round_is_due_ && !in_round_) delete_old_data();
    read_desired();
}

// A model that began without its journal restarts once it can have one, unless that would lose a pause or an
// event.
void ModelReconciler::regain_journals() {
    const auto missed_folder = [this](const std::string& name) -> std::optional<std::string> {
        const ModelRecord* record = parts_.table.find(name);
        if (record == nullptr || !record->running || record->in_transit) return std::nullopt;
        ServedDeployment& deployment = deployment_of(*record);
        if (deployment.config().journal.dir || !deployment.api().schedules().is_stored()) return std::nullopt;
        return record->running->loaded.config.journal.dir;
    };
    std::map<std::string, std::string> missed;
    for (const auto& deployment : parts_.deployments) {
        if (const auto folder = missed_folder(deployment->name())) missed[deployment->name()] = *folder;
    }
    if (missed.empty() || std::exchange(tries_journals_, true)) return;
    workers_.run(disk_lane, [this, missed_folder, missed]() mutable {
        std::erase_if(missed, [](const auto& one) { return !takes_journal(one.second); });
        return [this, missed_folder, missed] {
            tries_journals_ = false;
            for (const auto& [name, folder] : missed) {
                if (stopping_ || missed_folder(name) != folder) continue;
                spdlog::info("{}{}restarting its planner, because {} can now be written", name,
                             name.empty() ? "" : ": ", folder);
                stop(*parts_.table.find(name));
                enqueue(name);
            }
        };
    });
}

void ModelReconciler::delete_old_data() {
    const ModelTable& table = parts_.table;
    if (!table.unread_namespaces().empty() || !table.problems().empty()) return;  // a model may be unknown
    const TimePoint last_call =
        std::exchange(retention_due_, now() + retention_interval) - retention_interval;
    const TimePoint begun_at{Seconds{begun_wall_.time_since_epoch()}};
    std::vector<std::string> known;
    for (const auto& [name, record] : table.records()) {
        // Data is deleted only if a call has had the model's name.
        if (!record.removal || record.removal->at > std::max(last_call, begun_at)) known.push_back(name);
    }
    workers_.run(disk_lane, [loaded = process_, known] {
        delete_removed_models(loaded, known, std::chrono::system_clock::now());
        return [] {};
    });
}

void ModelReconciler::watch_labels(LabelWatch& labels) {
    for (auto& [name, record] : parts_.table.records()) {
        if (record.running && record.running->awaits_engine()) watch_engine_search(record, labels);
        if (!record.removal || record.removal->is_certain) continue;
        if (auto explained = labels.explain(record); explained && explained->cause != record.removal->cause) {
            record.removal = std::move(explained);
            enqueue(name);
        }
    }
    if (labels.take_change()) round_is_due_ = true;
    labels.announce(parts_.table, listed_workloads_);
}

void ModelReconciler::watch_engine_search(ModelRecord& record, LabelWatch& labels) {
    const MetricSources sources = deployment_of(record).metric_sources();
    if (sources.bus.connected) return labels.note_engine(record.running->labelled.value());
    if (note_engine_problems(record, sources.discovery.remarks, now())) enqueue(record.name);
}

void ModelReconciler::read_desired() {
    if (!round_is_due_ || in_round_ || stopping_) return;
    round_is_due_ = false;
    in_round_ = true;
    DesiredModelReader::Input input{std::exchange(reads_file_, false)};
    input.now = now();
    if (input.reads_file) file_is_kept_ = false;
    if (parts_.labels != nullptr) {
        input.workloads = parts_.labels->workloads();
        input.namespaces = parts_.labels->namespaces();
    }
    for (const auto& [name, record] : parts_.table.records()) {
        if (record.last_run) input.last_run[name] = record.last_run;
    }
    reader_.read(std::move(input),
                 [this, all = std::exchange(reapplies_all_, false)](const DesiredModels& desired) {
                     if (stopping_) return;
                     in_round_ = false;
                     if (all) parts_.table.reapply_all();
                     take(desired);
                 });
}

void ModelReconciler::take(const DesiredModels& desired) {
    ModelTable& table = parts_.table;
    const TimePoint at = now();
    (void)follow_budget();
    table.take(desired, at);
    round_is_due_ = round_is_due_ || table.has_skipped();
    listed_workloads_ = desired.listed;
    file_due_ = desired.file_due;
    // The budget must see a removal together with the model that takes over, in case that is a new name.
    for (auto& [name, record] : table.records()) {
        const bool is_newly_removed = record.removal && record.state != ModelState::removed;
        conclude(record, at);
        if (is_newly_removed && record.has_run) report_removal(record);
        if (record.removal && record.running) stop(record);
        enqueue(name);
    }
    seat_models(true);
    if (std::exchange(logged_problems_, table.problems()) == table.problems()) return;
    for (const std::string& problem : table.problems()) spdlog::error("configuration: {}", problem);
}

void ModelReconciler::report_removal(const ModelRecord& record) const {
    const ModelRemoval& removal = record.removal.value();
    spdlog::warn("{}: removed; it keeps its replicas, and leaves the shared budget: {}", record.name,
                 removal.cause);
    const ModelRecord* successor = parts_.table.find(removal.successor);
    if (successor == nullptr || !successor->newest.version || !record.running) return;
    const std::optional<std::string>& journal = record.running->loaded.config.journal.dir;
    const auto object = std::ranges::find_first_of(record.objects, successor->objects);
    if (!journal || journal == successor->newest.version->loaded.config.journal.dir) return;
    spdlog::warn(
        "{}: takes over {} from {} with its replicas, but not with what was learned; if it was renamed, "
        "set its journal.dir to {}",
        successor->name, object->substr(0, object->rfind(" in the namespace ")), record.name, *journal);
}

// The team of a labelled model gets an Event instead, which is logged too.
void ModelReconciler::report_problem(const ModelRecord& record) {
    if (record.source != ModelSource::file || problem_of(record).empty()) {
        logged_refusals_.erase(record.name);
        return;
    }
    const std::optional<ModelFailure>& previous = record.fallback.failure;
    const std::string stopped = previous && !record.running ? previous->cause : "";
    if (std::exchange(logged_refusals_[record.name], problem_of(record) + stopped) ==
        problem_of(record) + stopped)
        return;
    spdlog::error("configuration: refused {}: {}{}", record.name.empty() ? "the edit" : record.name,
                  problem_of(record), record.running ? "; keeping its previous config" : "");
    if (!stopped.empty())
        spdlog::error("{}: stopped, because its previous config cannot run either: {}",
                      record.name.empty() ? "the planner" : record.name, stopped);
}

void ModelReconciler::note_held_gpus() {
    if (parts_.budget == nullptr) return;
    const budget::Arbiter& arbiter = parts_.budget->shared().arbiter();
    if (!arbiter.settled()) return;
    const std::vector<std::string>& names = arbiter.config().names;
    for (std::size_t seat = 0; seat < names.size(); ++seat) {
        ModelRecord* record = parts_.table.find(names[seat]);
        if (record == nullptr || !record->running || !record->objects.empty()) continue;
        const Gpus held = arbiter.held(static_cast<std::int64_t>(seat));
        if (std::exchange(record->last_held, held) != held) records_changed_ = true;
    }
}

void ModelReconciler::seat_models(bool with_minimums) {
    seats_changed_ = false;
    if (parts_.budget == nullptr) return;
    (void)unplanned_.update(parts_.table);
    std::vector<ServeBudget::Seat> seats;
    for (const ModelRecord* record : parts_.table.seated()) {
        const LoadedConfig& loaded = planned_version(*record)->loaded;
        seats.push_back(ServeBudget::seat_for(loaded, minimum_gpus(loaded, record->gpus)));
        seats.back().unplanned = record->unplanned;
        seats.back().name_space = record->name_space;
    }

    for (const auto& [name, record] : parts_.table.records()) {
        if (record.unplanned && !planned_version(record))
            seats.push_back({.name = name, .unplanned = record.unplanned, .name_space = record.name_space});
    }
    if (with_minimums) return parts_.budget->reconfigure(seats, parts_.table.budget());
    parts_.budget->follow(seats);
}

void ModelReconciler::enqueue(const std::string& name) {
    if (!queued_.insert(name).second) return;
    queue_.emplace_back([this, name] {
        queued_.erase(name);
        reconcile(name);
    });
    work_soon();
}

void ModelReconciler::work_soon() {
    if (!std::exchange(is_working_, true)) boost::asio::post(parts_.io, [this] { work(); });
}

void ModelReconciler::work() {
    const auto until = std::chrono::steady_clock::now() + work_slice;
    while (!stopping_ && !queue_.empty() && std::chrono::steady_clock::now() < until) {
        const std::function<void()> task = std::move(queue_.front());
        queue_.pop_front();
        task();
    }
    is_working_ = false;
    if (stopping_) return;
    if (seats_changed_) seat_models(false);
    if (!queue_.empty()) work_soon();
}

}  // namespace dynaplan::app
