// The steps of ModelReconciler. Each is short, or hands its work to another thread.
#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>
#include <boost/algorithm/string/join.hpp>

#include "app/adapters/jitter.hpp"
#include "app/serve/model_reconciler.hpp"
#include "app/serve/serve_folders.hpp"

namespace dynaplan::app {
namespace {

// A stopped deployment writes its last report meanwhile.
constexpr std::chrono::seconds linger_time{2};

void say(const ModelRecord& record, const std::string& text) {
    spdlog::info("{}{}", record.name.empty() ? "" : record.name + ": ", text);
}

}  // namespace

void ModelReconciler::reconcile(const std::string& name) {
    waiting_.erase(name);
    ModelRecord* record = parts_.table.find(name);
    if (record == nullptr) return;
    const bool was_seated = planned_version(*record) != nullptr;
    const auto [next, waits] = parts_.table.turn_of(*record, now());
    if (waits) waiting_.insert(name);
    ModelCandidate& candidate = candidate_of(*record, next);
    switch (next.step) {
        case ModelStep::none: break;
        case ModelStep::check: check(*record, candidate); break;
        case ModelStep::update: update(*record, candidate); break;
        case ModelStep::stop: stop(*record); break;
        case ModelStep::start: prepare(*record, candidate); break;
        case ModelStep::forget:
            records_changed_ = true;
            logged_refusals_.erase(name);
            return parts_.table.forget(name);
    }
    if (next.step != ModelStep::none) enqueue(name);
    if (was_seated && !planned_version(*record)) round_is_due_ = true;
    records_changed_ = records_changed_ || record->has_run;
    conclude(*record, now());
    report_problem(*record);
}

ServedDeployment& ModelReconciler::deployment_of(const ModelRecord& record) const {
    return **std::ranges::find(parts_.deployments, record.name, &ServedDeployment::name);
}

LoadedConfig ModelReconciler::with_budget(const ModelVersion& version) const {
    LoadedConfig loaded = version.loaded;
    if (!loaded.share) return loaded;
    DeploymentShare& share = *loaded.share;
    share.most_gpus = parts_.table.budget().most_gpus;
    share.least_gpus = parts_.table.budget().least_gpus;
    share.quotas = parts_.table.budget().quotas;
    return loaded;
}

void ModelReconciler::fail(ModelRecord& record, ModelCandidate& candidate, ModelFailure failure) {
    // It gives up its part of the budget, together with the others that fail now. A retry changes nothing.
    if (!candidate.failure) round_is_due_ = true;
    note_failure(candidate, std::move(failure), now(), random_part());
    conclude(record, now());
    report_problem(record);
}

void ModelReconciler::check(const ModelRecord& record, ModelCandidate& candidate) {
    const VersionPtr version = candidate.checking = candidate.version;
    WorkerLanes::Job job = [this, name = record.name, version] {
        const auto result = std::make_shared<const CheckResult>(check_model(version->loaded, environment_));
        return [this, name, version, result] { take_check(name, version, result); };
    };
    // An edit is a first attempt again.
    if (candidate.failure && candidate.failure->count > 0)
        return workers_.retry(record.name_space, std::move(job));
    workers_.run(record.name_space, std::move(job));
}

void ModelReconciler::take_check(const std::string& name, const VersionPtr& version,
                                 const std::shared_ptr<const CheckResult>& result) {
    ModelRecord* record = parts_.table.find(name);
    ModelCandidate* candidate = record != nullptr ? end_check(*record, version) : nullptr;
    if (candidate == nullptr) return;
    enqueue(name);
    if (!result->problem.empty()) return fail(*record, *candidate, {result->problem, result->is_mistake});
    const std::string conflict = parts_.table.learn_gpus(*record, *candidate->version, result->gpus);
    if (!conflict.empty()) return fail(*record, *candidate, {conflict, true});
    note_checked(*candidate, result);
    if (version->labelled || candidate != &record->newest || candidate->failure) return;
    for (const std::string& line : version->loaded.warnings) spdlog::warn("{}", line);
    for (const std::string& line : result->warnings) spdlog::warn("{}", line);
}

void ModelReconciler::update(ModelRecord& record, ModelCandidate& candidate) {
    const VersionPtr version = candidate.version;
    ServedDeployment& deployment = deployment_of(record);
    deployment.resize_journal(version->loaded.config.journal);

    const auto own_budget = [](const LoadedConfig& loaded) {
        return loaded.share ? 0 : loaded.config.planner.max_gpu_budget;
    };
    if (record.must_reapply || own_budget(record.running->loaded) != own_budget(version->loaded) ||
        !changed_settings(record.running->loaded, version->loaded).while_running.empty()) {
        if (const auto taken =
                deployment.reload(with_budget(*version),
                                  record.must_reapply ? std::nullopt : std::optional{record.running->loaded});
            !taken)
            return fail(record, candidate, {taken.error().message, true, ModelStep::update});
    }
    if (candidate.failure || !same_annotations(version, record.running)) round_is_due_ = true;
    note_running(record, version, now());
    note_in_force(record, deployment.service().planner().config());
}

void ModelReconciler::prepare(ModelRecord& record, const ModelCandidate& candidate) {
    record.in_transit = candidate.version;
    workers_.run(
        disk_lane, [this, &record, checked = candidate.checked, handover = record.handover,
                    reapplies = record.must_reapply, loaded = with_budget(*candidate.version)]() mutable {
            if (checked->facts) checked->facts->give_to(loaded);
            if (PlannerConfig& planner = loaded.config.planner; handover && !reapplies)
                planner = with_changes_kept(handover->given, handover->in_force, planner);
            drop_unwritable_defaults(loaded);
            const auto prepared =
                std::make_shared<Prepared>(Prepared{loaded, prepare_planner(loaded.config), reapplies});
            // A record is not forgotten while it is in transit.
            return [this, &record, checked, prepared] {
                queue_.emplace_back(
                    [this, &record, checked, prepared] { start(record, *checked, std::move(*prepared)); });
                work_soon();
            };
        });
}

void ModelReconciler::start(ModelRecord& record, const CheckResult& checked, Prepared prepared) {
    const VersionPtr version = std::exchange(record.in_transit, nullptr);
    enqueue(record.name);
    const NextStep next = next_step(record, now());
    ModelCandidate& candidate = candidate_of(record, next);
    if (next.step != ModelStep::start || candidate.checked.get() != &checked) return;  // no longer desired
    if (prepared.reapplies != record.must_reapply) return;
    auto opened = prepared.planner ? parts_.open(prepared.loaded, std::move(*prepared.planner), checked.facts,
                                                 checked.lease_denial)
                                   : tl::unexpected{prepared.planner.error()};
    if (!opened) return fail(record, candidate, {opened.error().message, false, ModelStep::start});
    ServedDeployment& deployment = *parts_.deployments.emplace_back(std::move(*opened));
    deployment.added_late = true;
    if (record.handover) deployment.meter().continue_from(record.handover->ledger);
    record.name_space = budget_namespace(deployment);
    candidate.failure.reset();
    candidate.checked.reset();
    note_running(record, version, now());
    if (version->labelled) round_is_due_ = true;  // which stores its annotations
    seat_models(next.of_fallback);
    say(record, "started");
    deployment.start();
    conclude(record, now());
}

void ModelReconciler::stop(ModelRecord& record) {
    if (const VersionPtr next = planned_version(record); next != record.running)
        say(record, "restarting its planner for " +
                        boost::algorithm::join(
                            changed_settings(record.running->loaded, next->loaded).of_deployment, ", "));
    const auto found = std::ranges::find(parts_.deployments, record.name, &ServedDeployment::name);
    const auto stopped =
        stopped_.insert(stopped_.end(), {std::move(*found), boost::asio::steady_timer{parts_.io}});
    parts_.deployments.erase(found);
    if (!record.removal)
        record.handover =
            std::make_shared<const Handover>(stopped->deployment->handover(record.running->loaded));
    record.in_transit = std::exchange(record.running, nullptr);
    seats_changed_ = true;
    ServedDeployment& deployment = *stopped->deployment;
    deployment.on_change = nullptr;
    deployment.end_sources_in_the_background();
    deployment.quiet();
    // The budget lets go of it first.
    boost::asio::post(parts_.io, [this, &record, stopped] {
        stopped->deployment->stop_store([this, &record, stopped] {
            queue_.emplace_back([this, &record, stopped] {
                stopped->deployment->begin_to_finish();
                stopped->deployment->release_journal();
                destroy_later(stopped);
                record.in_transit.reset();
                enqueue(record.name);
                for (const std::string& name : waiting_) enqueue(name);
            });
            work_soon();
        });
    });
}

void ModelReconciler::destroy_later(std::list<Stopped>::iterator stopped) {
    stopped->linger.expires_after(linger_time);
    stopped->linger.async_wait([this, stopped](const boost::system::error_code& error) {
        if (error) return;
        if (stopped->deployment->store_hangs()) return destroy_later(stopped);
        stopped->deployment->finish_report(std::chrono::steady_clock::now());
        stopped_.erase(stopped);
    });
}

}  // namespace dynaplan::app
