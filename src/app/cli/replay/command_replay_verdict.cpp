#include "app/cli/replay/command_replay_verdict.hpp"

#include <fmt/format.h>

#include "core/text.hpp"
#include "explain/model_conditions.hpp"
#include "wire/base/json_units.hpp"

namespace dynaplan::app {

namespace {

// In the words of `status`.
std::string missing_metrics_text(const Stages& stages) {
    for (const explain::Condition& c : explain::stage_conditions(stages, std::nullopt)) {
        if (c.type == explain::ConditionType::metrics_missing) return c.text();
    }
    return {};
}

}  // namespace

std::string read_allowed_replicas(const std::vector<std::string>& given, replay::AllowedReplicas& allowed) {
    for (const std::string& text : given) {
        const auto equals = text.find('=');
        const bool named = equals != std::string::npos;
        const auto role = named ? role_from(text.substr(0, equals)) : std::nullopt;
        const auto count = parse_exact<std::int64_t>(named ? text.substr(equals + 1) : text);
        if (named != role.has_value() || !count || *count < 1)
            return "--max-replicas " + text + ": expected N, prefill=N or decode=N, with N at least 1";
        std::optional<Replicas>& limit = role ? allowed.role[*role] : allowed.total;
        if (limit) return "--max-replicas " + text + ": this limit is given twice";
        limit = Replicas{*count};
    }
    return {};
}

void add_sizing(ReplayJob& job, const plan::Planner& trained, const replay::EventSource& source,
                std::size_t total) {
    Progress progress;
    const auto with_progress = [&](std::size_t i, Event& event) {
        constexpr std::size_t progress_interval = 4096;
        if (i % progress_interval == 0) {
            if (interrupted()) return false;
            progress.show("sizing", i, total);
        }
        return source(i, event);
    };
    const replay::Sizing sizing = replay::size_fleet(trained, job.score, with_progress, missing_metrics_text);
    if (!interrupted()) job.sizing = std::make_shared<const replay::Sizing>(sizing);
}

void add_verdict(ReplayJob& job) {
    for (const Role role : all_roles) {
        if (!job.allowed.role[role] || !job.mode || has_role(*job.mode, role)) continue;
        return job.refuse(
            fmt::format("--max-replicas: mode {} has no role {}; remove that limit, or set mode",
                        to_string(*job.mode), to_string(role)));
    }
    std::vector<std::string> faults = job.problems;
    faults.insert(faults.end(), job.omissions.begin(), job.omissions.end());
    if (!job.differences.empty()) faults.emplace_back("the replay ended at the first difference");
    if (job.stopped) faults.emplace_back("the replay was interrupted");
    job.verdict = replay::judge(job.sizing.get(), faults, job.allowed);
    // What engines served unheard can only add to the count.
    constexpr double tolerated_share = 0.1;
    if (!job.verdict->ok() || job.report.unheard_share() <= tolerated_share) return;
    faults.push_back(
        fmt::format("engines are not heard for {:.0f}% of it; check their addresses, and record again, or "
                    "name only the files in which they report",
                    100.0 * job.report.unheard_share()));
    job.verdict = replay::judge(job.sizing.get(), faults, job.allowed);
}

void write_verdict(wire::JsonWriter& w, const ReplayJob& job) {
    w.key("verdict");
    if (!job.verdict) {
        w.null();
        return;
    }
    const replay::Verdict& verdict = *job.verdict;
    w.begin_object().member("ok", verdict.ok()).member("result", to_string(verdict.kind));
    w.member("message", std::string_view{verdict.message}).key("replicas");
    if (verdict.replicas.prefill || verdict.replicas.decode) {
        const Replicas total =
            verdict.replicas.prefill.value_or(Replicas{0}) + verdict.replicas.decode.value_or(Replicas{0});
        w.begin_object().member("total", total.count());
        for (const Role role : all_roles)
            w.member_or_null(to_string(role), wire::count_of(verdict.replicas[role]));
        w.end_object();
    } else {
        w.null();
    }
    w.end_object();
}

}  // namespace dynaplan::app
