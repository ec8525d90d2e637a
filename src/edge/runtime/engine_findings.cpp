#include "runtime/engine_findings.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "plan/fleet/roster.hpp"

namespace dynaplan::runtime {

EngineLengths engine_lengths(const std::optional<DiagnosticsReport>& report) {
    EngineLengths lengths;
    if (!report) return lengths;
    for (const Role role : all_roles) {
        const auto& why = report->why.role[role];
        if (!why || !why->stages) continue;
        if (!lengths.isl) lengths.isl = why->stages->demand.isl;
        if (role == Role::decode) lengths.osl = why->stages->demand.osl;
    }
    return lengths;
}

std::vector<explain::StuckEngine> stuck_engines(const plan::Planner& planner, Role role, TimePoint now) {
    const Policy& policy = planner.config().policy;
    const auto reports = planner.engines().reported(role);
    // A heartbeat does not show a queue, so the requests may have been cancelled. But an engine that is well
    // gets new ones while the others do.
    const bool has_requests =
        std::ranges::any_of(reports,
                            [&](const auto& one) { return now - one.advanced_at < policy.engine_stuck; }) ||
        std::ranges::any_of(planner.holds(now), [role](const Hold& hold) {
            return hold.role == role && hold.reason == Reason::engines_stuck;
        });
    std::vector<explain::StuckEngine> stuck;
    for (std::size_t i = 0; i < reports.size(); ++i) {
        const EngineObservation& report = reports[i];
        const std::optional<TimePoint> since = planner.engines().stalled_since(role, report.engine);
        if (since && report.heard_at - *since >= policy.engine_silent &&
            now - report.heard_at < policy.engine_silent &&
            (has_requests || plan::has_queued_work(report.pass)))
            stuck.push_back({role, planner.engines().key_of(role, i).worker_id, now - *since});
    }
    return stuck;
}

void WrongLimitLog::update(RoleName role, const CapacityResult& capacity, std::vector<NewsLine>& lines) {
    for (const auto& [name, wrong] : {std::pair{"max_num_seqs", capacity.wrong_max_num_seqs},
                                      {"max_num_batched_tokens", capacity.wrong_max_num_batched_tokens}}) {
        if (!wrong) continue;
        const auto whole = [](double n) { return std::to_string(std::llround(n)); };
        const std::string given = role.prefix() + name + " is given as " + whole(wrong->given);
        if (!logged_.insert(given).second) continue;
        std::string text = given;
        text += wrong->seen > wrong->given ? ", but an engine has run at least "
                                           : ", but requests wait beside batches of ";
        text += whole(wrong->seen) + ", so the planner goes by the engines. Correct or remove capabilities." +
                std::string{to_string(role.role)} + "." + name;
        lines.push_back({true, std::move(text)});
    }
}

}  // namespace dynaplan::runtime
