// What the parts of a deployment add to its conditions, and the Events that tell of them.
#include <iterator>

#include "app/adapters/kube_pauses.hpp"
#include "app/serve/served_deployment.hpp"

namespace dynaplan::app {

explain::Conditions ServedDeployment::conditions() {
    using explain::ConditionType;
    explain::Conditions found = parts_.record_conditions(name_);
    if (const auto& pause = api_->pauses().current()) {
        found.push_back({ConditionType::paused, pause->message});
        if (pause->unreadable) found.back().severity = explain::Severity::warning;
    } else if (paused()) {
        found.push_back({ConditionType::paused, "Scaling is paused by pause_prefill or pause_decode.",
                         "To resume, unset them."});
    }
    if (kubernetes_) {
        for (std::string& text : kubernetes_->pauses().warnings())
            found.push_back(explain::remark(std::move(text)));
        std::ranges::move(kubernetes_->fleet().conditions(), std::back_inserter(found));
    }
    if (budget_conditions) std::ranges::move(budget_conditions(), std::back_inserter(found));
    if (traffic_.async && !traffic_.async->problem().empty())
        found.push_back({ConditionType::dispatcher, traffic_.async->problem()});
    if (loaded_.unwritable_journal)
        found.push_back(
            explain::remark("There is no journal, because " + *loaded_.unwritable_journal +
                            " cannot be written. A restart loses the ledger and what was learned."));
    if (!meter_->trouble().empty()) found.push_back(explain::remark("Ledger: " + meter_->trouble()));
    return condition_watch_->look(std::move(found), budget_conditions != nullptr);
}

// A standby tells them when it becomes the leader.
void ServedDeployment::announce_conditions() {
    conditions_ = conditions();
    if (!service_->leading() || (kubernetes_ && !kubernetes_->fleet().trouble().empty())) return;
    for (const explain::Condition& one : told_conditions_.update(conditions_, service_->now())) {
        // The parts that find the others log them.
        if (explain::kind_of(one.type).event == "GpuBudget" ||
            one.type == explain::ConditionType::engines_stuck ||
            one.type == explain::ConditionType::slow_engine)
            say(spdlog::level::warn, one.text());
        if (kubernetes_) kubernetes_->announce(one);
    }
}

}  // namespace dynaplan::app
