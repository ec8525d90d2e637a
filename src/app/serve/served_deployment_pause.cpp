// Where a deployment's pause is written, and how a pause and a broken configuration are made known.
#include <algorithm>
#include <iterator>
#include <utility>

#include <boost/algorithm/string/join.hpp>

#include "app/adapters/kube_pauses.hpp"
#include "app/adapters/kube_pools.hpp"
#include "app/serve/served_deployment.hpp"
#include "core/printable.hpp"

namespace dynaplan::app {

void ServedDeployment::start_pauses() {
    if (!kubernetes_ || !facts_) return api_->pauses().start(config_.planner, std::nullopt);
    KubePauses::Planner planner;
    planner.leads = [this] { return api_->schedules().leads(); };
    planner.advisory = [this] { return service_->planner().config().advisory; };
    planner.settled_wall = [this] { return api_->schedules().settled_wall(); };
    planner.stored_record = [this] { return api_->schedules().order_record(); };
    planner.store_record = [this](const std::string& record) { api_->schedules().set_order_record(record); };
    planner.on_pause = [this](const std::optional<wire::Pause>& pause) { api_->pauses().annotate(pause); };
    planner.on_notice = [this](const cluster::PauseNotice& notice) {
        say(notice.doubt ? spdlog::level::warn : spdlog::level::info, notice.text);
        kubernetes_->announce(notice.doubt ? "PauseInDoubt" : "LastOrderKept", notice.doubt, notice.text);
    };
    planner.on_trouble = [this](const std::string& trouble) { say(spdlog::level::warn, trouble); };
    std::vector<std::string> workloads;
    for (const connector::WorkloadName& workload : workload_names(config_))
        workloads.push_back(workload.name);
    kubernetes_->pauses().start(std::move(planner), workloads, facts_->graph);
    api_->pauses().start(config_.planner, kubernetes_->pauses().in_force());
}

void ServedDeployment::refresh_pauses() {
    if (kubernetes_) kubernetes_->pauses().refresh();
    api_->pauses().refresh();
}

bool ServedDeployment::paused() {
    const plan::Planner& planner = service_->planner();
    return api_->pauses().current() || planner.paused(Role::prefill) || planner.paused(Role::decode);
}

Result<void> ServedDeployment::store_pause(const std::optional<wire::Pause>& pause) {
    runtime::Schedules& schedules = api_->schedules();
    if (!schedules.leads())
        return failure("this planner is not the leader, or is still starting; retry on the leader");
    schedules.set_pause(pause);
    api_->pauses().refresh();
    return {};
}

// The warning for an operator who has ended a pause.
std::string ServedDeployment::remaining_pause() {
    const PerRole<bool> paused = api_->pauses().configured().paused;
    return paused.prefill || paused.decode ? "the setting pause_prefill or pause_decode is still true" : "";
}

// The call succeeds if what was asked for is in force, whichever writes have failed.
Result<std::string> ServedDeployment::settle_pause(const std::optional<wire::Pause>& pause,
                                                   const Result<void>& annotated) {
    std::vector<std::string> warnings;
    const std::optional<wire::Pause>& found = api_->pauses().annotated();
    const bool in_force = pause ? found && wire::pause_text(*found) == wire::pause_text(*pause) : !found;
    const std::string problem = annotated ? "a workload is missing" : annotated.error().message;
    if (pause && !found) {  // without the right to annotate, an operator must still be able to pause
        if (const auto kept = store_pause(pause); !kept)
            return failure(problem + ", and " + kept.error().message);
        return problem + "; the pause is in force, and will be kept in the decision store instead";
    }
    if (!in_force && !annotated) return failure(problem + "; use kubectl annotate");
    if (!in_force && !api_->schedules().leads())
        return failure("the earlier pause is still in force; retry on the leader");
    if (!annotated)
        warnings.push_back(problem + (pause ? "; the pause is in force nevertheless"
                                            : "; the pause has ended nevertheless"));
    if (const auto removed = api_->schedules().pause() ? store_pause(std::nullopt) : Result<void>{};
        !removed) {
        warnings.push_back("an earlier pause stays in the decision store: " + removed.error().message);
        if (!pause) return failure(warnings.back());
    }
    if (pause && pause->pins() && service_->planner().config().measure_only)
        warnings.emplace_back(
            "the count does not change, because the model is only measured; see dynaplan status");
    return pause ? boost::algorithm::join(warnings, "; ") : remaining_pause();
}

void ServedDeployment::set_pause(const std::optional<wire::Pause>& pause, PauseDone done) {
    if (!kubernetes_) return done(store_pause(pause).map([&] { return pause ? "" : remaining_pause(); }));
    const auto call = pause_calls_.insert(pause_calls_.end(), std::move(done));
    if (stopping_) return fail_pause_calls();
    kubernetes_->pauses().write(pause, [this, pause, call](const Result<void>& annotated) {
        if (stopping_) return;
        const PauseDone answer = std::move(*call);
        pause_calls_.erase(call);
        answer(settle_pause(pause, annotated));
    });
}

void ServedDeployment::add_pause(const wire::Pause& pause, PauseDone done) {
    const std::optional<wire::Pause> earlier = api_->pauses().current();
    if (!earlier) return set_pause(pause, std::move(done));
    const std::string kept = "its earlier pause stays; to replace that, name the model";
    if (!earlier->until || (pause.until && *pause.until <= *earlier->until)) return done(kept);
    if (!api_->schedules().leads())
        return done(failure("its earlier pause ends sooner, and only the leader can extend it; retry there"));
    api_->schedules().set_next_pause(pause.until);
    done(kept + ". After it ends, scaling stays paused with the other models");
}

// The API server may answer after this object is gone.
void ServedDeployment::fail_pause_calls() {
    for (const PauseDone& done : std::exchange(pause_calls_, {}))
        done(failure("its planner is stopping or restarting; check dynaplan status, and retry"));
}

// A standby says it when it becomes the leader.
void ServedDeployment::announce_changes() {
    constexpr std::size_t longest_problem = 800;  // an Event's message has at most 1 KiB
    if (!service_->leading()) return;
    const std::optional<wire::Pause>& pause = api_->pauses().current();
    if (told_pause_ != pause) {
        told_pause_ = pause;
        const std::string message = pause ? pause->message : "Scaling is no longer paused.";
        const bool warning = pause && pause->unreadable;
        say(warning ? spdlog::level::warn : spdlog::level::info, message);
        if (kubernetes_)
            kubernetes_->announce(pause ? "Paused" : "Resumed", warning, message.substr(0, longest_problem));
    }
}

}  // namespace dynaplan::app
