#include "runtime/findings.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "core/algorithm_choice.hpp"
#include "explain/batch_text.hpp"
#include "explain/explanation.hpp"

namespace dynaplan::runtime {

std::optional<std::string> unreachable_target(const Service& service, Role phase) {
    const auto& report = service.diagnostics();
    if (!report) return std::nullopt;
    const bool ttft = phase == Role::prefill;
    const std::optional<Millis>& best = ttft ? report->best_reachable_ttft : report->best_reachable_itl;
    const Millis target = ttft ? service.planner().config().ttft : service.planner().config().itl;
    if (!best) return std::nullopt;
    constexpr double implausible_factor = 20.0;  // nobody expects engines to be this much faster
    const std::string hint =
        implausible_factor * target < *best
            ? fmt::format(" A bare number is milliseconds; for seconds, write {:g}s.", target.count())
            : "";
    const char* code = uses_pipeline(service.planner().config()) ? "" : " (sla_unreachable)";
    return fmt::format(
        "Even an idle replica misses the {} target of {:g} ms: it takes {:.1f} ms{}. "
        "Raise {}, or use a faster engine.{}",
        ttft ? "TTFT" : "ITL", target.count(), best->count(), code, ttft ? "ttft" : "itl", hint);
}

std::vector<std::string> findings_of(const Service& service, Role role) {
    const auto& report = service.diagnostics();
    if (!report || !report->why.role[role]) return {};
    const auto& stages = report->why.role[role]->stages;
    std::vector<std::string> findings =
        stages ? explain::stage_findings(*stages, service.now()) : std::vector<std::string>{};
    for (const Role phase : all_roles) {
        if (phase != role && service.planner().config().mode != Mode::agg) continue;
        if (const auto sentence = unreachable_target(service, phase)) findings.push_back(*sentence);
    }
    return findings;
}

std::vector<std::string> warnings_of(const Service& service, const Surroundings& around) {
    std::vector<std::string> warnings = around.warnings ? around.warnings() : std::vector<std::string>{};
    const auto warn = [&warnings](const std::string& subject, const std::string& problem) {
        if (!problem.empty()) warnings.push_back(subject + ": " + problem);
    };
    if (around.discovery) {
        constexpr std::size_t max_remarks = 5;
        const DiscoveryView view = around.discovery();
        const std::string subject = view.backend == "scrape" ? "Scrape" : "Discovery";
        warn(subject, view.reason);
        constexpr std::string_view log_prefix = "discovery: ";
        for (std::size_t i = 0; i < std::min(view.remarks.size(), max_remarks); ++i)
            warn(subject,
                 view.remarks[i].substr(view.remarks[i].starts_with(log_prefix) ? log_prefix.size() : 0));
        if (view.remarks.size() > max_remarks)
            warn(subject, fmt::format("{} more in /v1/state", view.remarks.size() - max_remarks));
    }
    if (const auto& last = service.traffic().last) {
        if (last->answer.traffic.is_unknown()) warn("Traffic metrics unavailable", last->answer.reason);
        for (const std::string& remark : last->answer.remarks) warn("Traffic metrics", remark);
    }
    if (around.frontend) warn("Frontend metrics", around.frontend().reason);
    if (around.gateway) warn("Gateway metrics", around.gateway().reason);
    if (service.store_reason) warn("Decision store", service.store_reason());
    if (const auto& report = service.diagnostics(); report && report->batch) {
        for (std::string& warning : explain::batch_warnings(*report->batch))
            warnings.push_back(std::move(warning));
    }
    return warnings;
}

}  // namespace dynaplan::runtime
