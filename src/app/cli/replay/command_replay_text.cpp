// The result of a replay for people: decisions, holds, summary.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <tuple>

#include "app/cli/replay/command_replay_job.hpp"
#include "app/cli/replay/command_replay_sizing.hpp"
#include "core/plural.hpp"
#include "core/role_name.hpp"
#include "explain/explanation.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/pool_counts.hpp"

namespace dynaplan::app {

namespace {

using replay::DecisionRow;
using replay::live_from_s;
using replay::RunReport;

// Hours, minutes, seconds since the start, or of the day (UTC) in the journal of a live planner; what lies
// before the start has a sign.
std::string clock_text(TimePoint t) {
    constexpr double day = 86'400.0;
    const double s = seconds_of(t) >= live_from_s ? std::fmod(seconds_of(t), day) : seconds_of(t);
    const double magnitude = std::abs(s);
    const auto whole = static_cast<std::int64_t>(magnitude);
    const double rest = magnitude - static_cast<double>(whole);
    constexpr std::int64_t hour = 3600;
    constexpr std::int64_t minute = 60;
    return fmt::format("{}{:02}:{:02}:{:04.1f}", s < 0 ? "-" : "", whole / hour, whole / minute % minute,
                       static_cast<double>(whole % minute) + std::floor(rest * 10.0) / 10.0);
}

std::string date_text(std::int64_t unix_ms) {
    std::string text = wire::utc_text(unix_ms / 1000);
    std::ranges::replace(text, 'T', ' ');
    return text.substr(0, text.size() - 1) + " UTC";
}

// From what was wanted before, or else from what is ready, to what is wanted now.
std::optional<Replicas> before(const DecisionRow& row, Role role) {
    return row.expected[role] ? row.expected[role] : row.ready[role];
}

std::string change_text(const DecisionRow& row, Role role) {
    const std::optional<Replicas> from = before(row, role);
    const auto& target = role == Role::prefill ? row.scale.prefill : row.scale.decode;
    if (!target) return from ? std::to_string(from->count()) : "-";
    if (from == target) return std::to_string(from->count());
    return (from ? std::to_string(from->count()) : "?") + " -> " + std::to_string(target->count());
}

// The estimate that decided and what it was compared with, of each role that changes.
std::string estimate_text(Mode mode, const DecisionRow& row) {
    std::string text;
    for (const Role role : all_roles) {
        const auto& target = role == Role::prefill ? row.scale.prefill : row.scale.decode;
        const auto& why = row.scale.why.role[role];
        if (!target || !why || target == before(row, role)) continue;
        if (!text.empty()) text += "; ";
        text += RoleName{mode, role}.prefix() + explain::change_detail(role, *why, *target);
    }
    return text;
}

std::string fate_text(const DecisionRow& row) {
    if (row.advised) return "advised";
    if (row.fate.refused) return "refused: " + std::string{to_string(*row.fate.refused)};
    if (!row.fate.decision_id) return fmt::format("proposal {}", row.scale.proposal);
    std::string text = fmt::format("#{}", *row.fate.decision_id);
    if (row.outcome) text += " " + std::string{to_string(*row.outcome)};
    return text;
}

// Proposals that repeat and are refused alike are one line of the table.
bool repeats(const DecisionRow& a, const DecisionRow& b) {
    return a.fate.refused && a.fate.refused == b.fate.refused && a.scale.prefill == b.scale.prefill &&
           a.scale.decode == b.scale.decode && a.scale.pools == b.scale.pools &&
           a.scale.reason == b.scale.reason;
}

// The mode can change within a journal.
Mode shown_mode(const ReplayJob& job) {
    const auto scales_prefill = [](const DecisionRow& row) { return row.scale.prefill.has_value(); };
    if (std::ranges::any_of(job.report.decisions(), scales_prefill)) return Mode::disagg;
    return job.mode.value_or(Mode::disagg);
}

std::string count_columns(Mode mode, const std::string& prefill, const std::string& decode) {
    return mode == Mode::agg ? fmt::format("{:>9}", decode) : fmt::format("{:>9}  {:>9}", prefill, decode);
}

void append_decisions(std::string& out, Mode mode, const RunReport& report) {
    const auto& rows = report.decisions();
    if (rows.empty()) {
        out += "no decisions\n";
        return;
    }
    out += fmt::format("{:>11}  {}  {:<22} {:<24} {}\n", "time",
                       count_columns(mode, "prefill", RoleName{mode, Role::decode}.replicas()), "reason",
                       "decision", "details");
    PoolCounts published;  // a journal does not record the observed counts
    for (std::size_t i = 0; i < rows.size();) {
        std::size_t end = i + 1;
        while (end < rows.size() && repeats(rows[i], rows[end])) ++end;
        const DecisionRow& row = rows[i];
        std::string fate = fate_text(row);
        if (end - i > 1) fate += fmt::format(" (x{})", end - i);
        const PoolCounts& observed = row.scale.observed_pools;
        std::string details = wire::pools_text(row.scale.pools, observed.empty() ? published : observed);
        if (const std::string estimate = estimate_text(mode, row); !estimate.empty())
            details += (details.empty() ? "" : "; ") + estimate;
        if (row.fate.decision_id) published = row.scale.pools;
        out +=
            fmt::format("{:>11}  {}  {:<22} {:<24} {}\n", clock_text(row.at),
                        count_columns(mode, change_text(row, Role::prefill), change_text(row, Role::decode)),
                        to_string(row.scale.reason), fate, details);
        i = end;
    }
}

void append_holds(std::string& out, Mode mode, const RunReport& report) {
    struct Sum {
        std::int64_t spans = 0;
        std::int64_t ticks = 0;
        TimePoint first{};
        TimePoint last{};
    };
    std::map<std::pair<Role, Reason>, Sum> sums;
    for (const replay::HoldRow& hold : report.holds()) {
        Sum& s = sums[{hold.role, hold.reason}];
        if (s.spans++ == 0) s.first = hold.since;
        s.last = hold.last_seen;
        s.ticks += hold.ticks;
    }
    if (sums.empty()) return;
    out += "\nholds\n";
    for (const auto& [key, s] : sums) {
        const std::string role = mode == Mode::agg ? "" : fmt::format("{:<8} ", to_string(key.first));
        out += fmt::format("  {}{:<22} {}, {}, {} to {}\n", role, to_string(key.second),
                           pluralized(s.spans, "time"), pluralized(s.ticks, "tick"), clock_text(s.first),
                           clock_text(s.last));
    }
}

std::string counts_text(const RunReport::Counts& counts) {
    std::string text;
    for (int i = 0; i < reason_count; ++i) {
        const auto n = counts[static_cast<std::size_t>(i)];
        if (n > 0)
            text += fmt::format("{}{} {}", text.empty() ? "" : ", ", to_string(static_cast<Reason>(i)), n);
    }
    return text.empty() ? "none" : text;
}

void append_refusals(std::string& out, const replay::Refusals& refusals) {
    if (refusals.total() == 0) return;
    out += fmt::format("  skipped     {}\n", refusals.total());
    for (const auto& [name, cause] : refusals.causes()) {
        out += fmt::format("    {:>8}  {}\n", cause.count, name);
        for (const replay::RefusedPlace& p : cause.places) {
            const std::string place = p.file.empty() ? "" : fmt::format("{}:{}: ", p.file, p.line);
            out += fmt::format("              {}{}\n", place, p.message);
        }
    }
}

std::string engines_text(const ReplayJob& job) {
    if (job.mode == Mode::agg && job.engines.prefill == 0) return std::to_string(job.engines.decode);
    return fmt::format("{} prefill, {} decode", job.engines.prefill, job.engines.decode);
}

void append_summary(std::string& out, const ReplayJob& job) {
    const RunReport& r = job.report;
    out += "\nsummary\n";
    std::string what = job.kind;
    if (job.mode) what += fmt::format(", mode {}", to_string(*job.mode));
    if (job.preset) what += ", preset " + *job.preset;
    out += fmt::format("  input       {}\n", what);
    if (job.policy) out += fmt::format("  policy      {}\n", *job.policy);
    for (const std::string& note : job.notes) out += fmt::format("  inferred    {}\n", note);
    out += fmt::format("  span        {} to {}", clock_text(r.first()), clock_text(r.last()));
    constexpr double ms_per_second = 1000.0;
    if (seconds_of(r.first()) >= live_from_s) {
        out += ", UTC; the run starts at " +
               date_text(static_cast<std::int64_t>(seconds_of(r.first()) * ms_per_second));
    }
    if (job.origin_unix_ms) out += fmt::format(", time 0 is {}", date_text(*job.origin_unix_ms));
    out += fmt::format("\n  ticks       {} ({} load, {} throughput)\n", r.ticks(), r.load_ticks(),
                       r.throughput_ticks());
    out += fmt::format("  decisions   {} proposed, {} published: {}\n", r.decisions().size(), job.published(),
                       counts_text(r.decision_reasons()));
    out += fmt::format("  load        {}\n", counts_text(r.load_reasons()));
    if (r.throughput_ticks() > 0)
        out += fmt::format("  throughput  {}\n", counts_text(r.throughput_reasons()));
    out += fmt::format("  FPMs        {} accepted", r.passes());
    if (r.last_diagnostics()) {
        const DiagnosticsReport& d = *r.last_diagnostics();
        out +=
            fmt::format(", {} repeated, {} excluded", d.fpm_repeated, pluralized(d.fpm_outliers, "outlier"));
    }
    if (job.late > 0) out += fmt::format(", {} more than 2 s late", job.late);
    out += "\n";
    if (job.engines.prefill + job.engines.decode > 0) out += "  engines     " + engines_text(job) + '\n';
    append_refusals(out, job.refusals);
    if (job.effects_verified && (*job.effects_verified > 0 || !job.changed_decisions)) {
        out += fmt::format("  verified    {}{}\n", pluralized(*job.effects_verified, "effect"),
                           job.differences.empty() ? ", all identical" : " before the first difference");
    }
    if (job.expectations)
        out += fmt::format("  expected    {}, {} failed\n", pluralized(*job.expectations, "expectation"),
                           job.differences.size());
    const double total = job.read_time.count() + job.run_time.count();
    out += fmt::format("  elapsed     {:.3f} s ({:.3f} s reading), {:.0f} FPM/s replayed\n", total,
                       job.read_time.count(), job.fpms_per_second());
    if (job.stopped) out += "  interrupted: the rest was not replayed\n";
}

void append_block(std::string& out, std::string_view label, std::string_view text) {
    bool first = true;
    while (!text.empty()) {
        const std::size_t end = std::min(text.find('\n'), text.size());
        out += fmt::format("  {:<9} {}\n", first ? label : "", text.substr(0, end));
        text.remove_prefix(std::min(end + 1, text.size()));
        first = false;
    }
}

std::string target_text(Mode mode, const ScalingTarget& target) {
    std::string text;
    for (const Role role : all_roles) {
        if (const auto& count = target[role])
            text += fmt::format("{}{} {}", text.empty() ? "" : ", ", RoleName{mode, role}.replicas(),
                                count->count());
    }
    return text.empty() ? "no change" : text;
}

void append_changed_decisions(std::string& out, Mode mode,
                              const std::vector<replay::ChangedDecision>& changes) {
    out += fmt::format("\nThe journal has another policy revision. Decisions that would now differ: {}\n",
                       changes.size());
    for (const replay::ChangedDecision& c : changes) {
        out += fmt::format("{:>11}  recorded: {}; now: {}", clock_text(c.first),
                           target_text(mode, c.recorded), target_text(mode, c.replayed));
        out += c.ticks > 1 ? fmt::format(" ({} ticks, until {})\n", c.ticks, clock_text(c.last)) : "\n";
    }
}

void append_decision_differences(std::string& out, Mode mode,
                                 const std::vector<replay::DecisionDifference>& differences) {
    if (differences.empty()) {
        out += "\nThe given settings change no decision.\n";
        return;
    }
    out += fmt::format("\nThe given settings change the decisions in {}:\n",
                       pluralized(differences.size(), "period"));
    for (const replay::DecisionDifference& d : differences) {
        out += fmt::format("{:>11} to {}  without them: {}; with them: {}\n", clock_text(d.from),
                           clock_text(d.until), fleet_text(mode, d.before), fleet_text(mode, d.after));
    }
}

void append_sizing(std::string& out, const replay::Sizing& sizing, const RunReport& report) {
    out += sizing_text(sizing, seconds_of(report.first()) >= live_from_s ? report.first() : TimePoint{});
    for (const Role role : all_roles) {
        std::optional<Replicas> most;
        for (const DecisionRow& row : report.decisions())
            most = std::max(most, role == Role::prefill ? row.scale.prefill : row.scale.decode);
        const auto& recommended = sizing.role[role].recommended;
        if (!most || !recommended || static_cast<double>(most->count()) == recommended->peak) continue;
        out +=
            "\nSize the fleet by the recommended count: the decisions in the table differ from it because "
            "they also\n"
            "react to the warm-up, to short bursts and to the state of the recorded fleet.\n";
        return;
    }
}

void append_explanation(std::string& out, Mode mode, const ReplayJob& job) {
    if (!job.options.explain) return;
    const auto& explained = job.report.explained();
    if (!explained) {
        out += fmt::format("\nno tick at or before {}\n", *job.options.explain);
        return;
    }
    out += fmt::format("\nExplanation of the tick at {}:\n", clock_text(explained->at));
    for (const Role role : all_roles) {
        const std::string text = explain::explanation_of(role, explained->report, explained->at);
        if (!text.empty()) out += fmt::format("  {}{}\n", RoleName{mode, role}.prefix(), text);
    }
}

}  // namespace

std::string fleet_text(Mode mode, const replay::DecidedFleet& fleet) {
    return target_text(mode, fleet.roles) + (fleet.pools.empty() ? "" : ", " + wire::pools_text(fleet.pools));
}

std::string render_text(const ReplayJob& job) {
    std::string out;
    const Mode mode = shown_mode(job);
    append_decisions(out, mode, job.report);
    append_holds(out, mode, job.report);
    append_summary(out, job);
    if (job.decision_differences) append_decision_differences(out, mode, *job.decision_differences);
    if (job.sizing && job.sizing->has_targets) append_sizing(out, *job.sizing, job.report);
    if (job.changed_decisions) append_changed_decisions(out, mode, *job.changed_decisions);
    append_explanation(out, mode, job);
    for (const Difference& d : job.differences) {
        out += fmt::format("\n{}\n", d.where);
        append_block(out, job.expectations ? "why" : "event", d.event);
        append_block(out, job.expectations ? "expected" : "recorded",
                     d.recorded.empty() ? "(nothing)" : d.recorded);
        append_block(out, job.expectations ? "got" : "replayed",
                     d.replayed.empty() ? "(nothing)" : d.replayed);
    }
    if (job.verdict)
        out += fmt::format("\nverdict ({}): {}\n", to_string(job.verdict->kind), job.verdict->message);
    return out;
}

}  // namespace dynaplan::app
