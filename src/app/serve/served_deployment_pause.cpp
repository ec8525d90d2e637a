// Where a deployment's pause is written, and how a pause and a broken configuration are made known.
#include <utility>

#include "app/serve/served_deployment.hpp"
#include "wire/base/json_nearest.hpp"

namespace dynaplan::app {

bool ServedDeployment::paused() {
    const plan::Planner& planner = service_->planner();
    return api_->pauses().current() || planner.paused(Role::prefill) || planner.paused(Role::decode);
}

Result<std::string> ServedDeployment::store_pause(const std::optional<wire::Pause>& pause) {
    runtime::Schedules& schedules = api_->schedules();
    if (!schedules.leads())
        return failure("this planner is not the leader, or is still starting; retry on the leader");
    schedules.set_pause(pause);
    api_->pauses().refresh();
    if (!pause && paused()) return "the setting pause_prefill or pause_decode is still true";
    return "";
}

// Without the right to annotate, an operator must still be able to stop the planner.
void ServedDeployment::set_pause(const std::optional<wire::Pause>& pause,
                                 const std::function<void(const Result<std::string>&)>& done) {
    if (!kubernetes_) return done(store_pause(pause));
    kubernetes_->write_pause(pause, [this, pause, done](const Result<void>& annotated) {
        if (stopping_) return done(failure("its planner is restarting; retry"));
        const bool stored = api_->schedules().pause().has_value();
        if (annotated) return done(stored || (!pause && paused()) ? store_pause(std::nullopt) : "");
        const std::string problem =
            "the annotation dynaplan/pause was not changed: " + annotated.error().message;
        if (!pause || (api_->pauses().current() && !stored))
            return done(failure(problem + "; use kubectl annotate"));
        const Result<std::string> kept = store_pause(pause);
        done(kept ? Result<std::string>{problem + "; the pause is in the decision store instead"}
                  : failure(problem + ", and " + kept.error().message));
    });
}

std::vector<std::string> ServedDeployment::own_warnings() {
    std::vector<std::string> warnings;
    if (const auto& pause = api_->pauses().current()) warnings.push_back(pause->message);
    if (const std::string problem = parts_.config_problem(name_); !problem.empty())
        warnings.push_back("The configuration file is not in force: " + problem);
    if (!meter_->trouble().empty()) warnings.push_back("Ledger: " + meter_->trouble());
    return warnings;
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
    if (!kubernetes_ || !kubernetes_->fleet().trouble().empty()) return;
    const std::string problem = parts_.config_problem(name_);
    if (std::exchange(told_config_problem_, problem) == problem || problem.empty()) return;
    kubernetes_->announce("ConfigInvalid", true,
                          "Dynaplan keeps its previous configuration: " +
                              wire::printable_ascii(problem.substr(0, longest_problem)));
}

}  // namespace dynaplan::app
