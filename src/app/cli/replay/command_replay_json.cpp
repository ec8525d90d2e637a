// The result of a replay for programs: the same as the text, as one JSON object.
#include <fmt/format.h>

#include "app/cli/replay/command_replay_job.hpp"
#include "app/cli/replay/command_replay_sizing.hpp"
#include "app/cli/replay/command_replay_verdict.hpp"
#include "app/version.hpp"
#include "explain/explanation.hpp"
#include "wire/base/json_units.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/base/pool_counts.hpp"
#include "wire/step/json_effect.hpp"

namespace dynaplan::app {

namespace {

using replay::DecisionRow;
using replay::RunReport;
using wire::count_of;
using wire::JsonWriter;

std::int64_t whole(std::uint64_t n) { return static_cast<std::int64_t>(n); }

template <class Enum>
std::optional<std::string_view> name_of(const std::optional<Enum>& value) {
    return value ? std::optional{to_string(*value)} : std::nullopt;
}

void write_decisions(JsonWriter& w, const RunReport& report) {
    w.key("decisions").begin_array();
    for (const DecisionRow& row : report.decisions()) {
        w.begin_object().member("t", seconds_of(row.at));
        if (row.advised) {
            w.member("advised", true);
        } else {
            w.member("proposal", row.scale.proposal);
            w.member_or_null("decision_id", row.fate.decision_id);
            w.member_or_null("refused", name_of(row.fate.refused));
            w.member_or_null("outcome", name_of(row.outcome));
        }
        w.member_or_null("ready_prefill", count_of(row.ready.prefill));
        w.member_or_null("ready_decode", count_of(row.ready.decode));
        w.member_or_null("expected_prefill", count_of(row.expected.prefill));
        w.member_or_null("expected_decode", count_of(row.expected.decode));
        w.member_or_null("prefill", count_of(row.scale.prefill));
        w.member_or_null("decode", count_of(row.scale.decode));
        wire::write_pools(w, row.scale.pools);
        w.member("reason", to_string(row.scale.reason));
        std::string why;
        wire::append_why_json(why, row.scale.why);
        w.key("why").raw(why).end_object();
    }
    w.end_array();
}

void write_holds(JsonWriter& w, const RunReport& report) {
    w.key("holds").begin_array();
    for (const replay::HoldRow& h : report.holds()) {
        w.begin_object().member("role", to_string(h.role)).member("reason", to_string(h.reason));
        w.member("since", seconds_of(h.since)).member("last_seen", seconds_of(h.last_seen));
        w.member_or_null("deadline", h.deadline ? std::optional{seconds_of(*h.deadline)} : std::nullopt);
        w.member("ticks", h.ticks).end_object();
    }
    w.end_array();
}

void write_counts(JsonWriter& w, std::string_view name, const RunReport::Counts& counts) {
    w.key(name).begin_object();
    for (int i = 0; i < reason_count; ++i) {
        const auto n = counts[static_cast<std::size_t>(i)];
        if (n > 0) w.member(to_string(static_cast<Reason>(i)), n);
    }
    w.end_object();
}

void write_fpms(JsonWriter& w, const ReplayJob& job) {
    w.key("fpm").begin_object().member("taken", job.report.passes());
    const auto& last = job.report.last_diagnostics();
    w.member("repeated", last ? last->fpm_repeated : std::int64_t{0});
    w.member("outliers", last ? last->fpm_outliers : std::int64_t{0});
    w.member("late", whole(job.late)).end_object();
    w.member("refused", whole(job.refusals.total()));
    w.key("refused_by_cause").begin_object();
    for (const auto& [name, cause] : job.refusals.causes()) {
        w.key(name).begin_object().member("count", whole(cause.count)).key("places").begin_array();
        for (const replay::RefusedPlace& p : cause.places) {
            w.begin_object().member("file", std::string_view{p.file}).member("line", whole(p.line));
            w.member("message", std::string_view{p.message}).end_object();
        }
        w.end_array().end_object();
    }
    w.end_object();
}

void write_summary(JsonWriter& w, const ReplayJob& job) {
    const RunReport& r = job.report;
    w.key("summary").begin_object().member("ticks", r.ticks());
    w.member("load_ticks", r.load_ticks()).member("throughput_ticks", r.throughput_ticks());
    w.member("decisions", whole(r.decisions().size())).member("published", job.published());
    write_counts(w, "decisions_by_reason", r.decision_reasons());
    write_counts(w, "load_reasons", r.load_reasons());
    write_counts(w, "throughput_reasons", r.throughput_reasons());
    write_fpms(w, job);
    w.key("engines").begin_object().member("prefill", job.engines.prefill);
    w.member("decode", job.engines.decode).end_object();
    w.member("first_t", seconds_of(r.first())).member("last_t", seconds_of(r.last()));
    w.member("span_s", seconds_of(r.last()) - seconds_of(r.first()));
    w.member_or_null("origin_unix_ms", job.origin_unix_ms);
    w.member("read_s", job.read_time.count()).member("run_s", job.run_time.count());
    w.member("fpm_per_s", job.fpms_per_second());
    w.key("effects_verified");
    job.effects_verified ? w.value(whole(*job.effects_verified)) : w.null();
    w.member_or_null("expectations", job.expectations);
    w.member("interrupted", job.stopped).end_object();
}

void write_changed_decisions(JsonWriter& w, const std::vector<replay::ChangedDecision>& changes) {
    const auto write_target = [&w](std::string_view name, const ScalingTarget& target) {
        w.key(name).begin_object().member_or_null("prefill", count_of(target.prefill));
        w.member_or_null("decode", count_of(target.decode)).end_object();
    };
    w.key("changed_decisions").begin_array();
    for (const replay::ChangedDecision& c : changes) {
        w.begin_object().member("t", seconds_of(c.first)).member("last_t", seconds_of(c.last));
        w.member("ticks", c.ticks);
        write_target("recorded", c.recorded);
        write_target("replayed", c.replayed);
        w.end_object();
    }
    w.end_array();
}

// An entry of `differences`, with the members that all of them have.
void write_decision_difference(JsonWriter& w, Mode mode, const replay::DecisionDifference& d) {
    const auto write_fleet = [&w](std::string_view name, const replay::DecidedFleet& fleet) {
        w.key(name).begin_object().member_or_null("prefill", count_of(fleet.roles.prefill));
        w.member_or_null("decode", count_of(fleet.roles.decode));
        wire::write_pools(w, fleet.pools);
        w.end_object();
    };
    w.begin_object()
        .member("where", fmt::format("t {:.3f}", seconds_of(d.from)))
        .member("event", std::string_view{});
    w.member("recorded", fleet_text(mode, d.before)).member("replayed", fleet_text(mode, d.after));
    w.member("from_t", seconds_of(d.from)).member("to_t", seconds_of(d.until));
    write_fleet("before", d.before);
    write_fleet("after", d.after);
    w.end_object();
}

void write_texts(JsonWriter& w, std::string_view name, const std::vector<std::string>& texts) {
    w.key(name).begin_array();
    for (const std::string& text : texts) w.value(std::string_view{text});
    w.end_array();
}

}  // namespace

std::string render_json(const ReplayJob& job) {
    std::string out;
    JsonWriter w{out};
    w.begin_object().member("version", program_version).member("kind", std::string_view{job.kind});
    w.key("files").begin_array();
    for (const InputFile& input : job.inputs) w.value(std::string_view{input.path()});
    w.end_array();
    w.member_or_null("mode", name_of(job.mode)).member_or_null("preset", job.preset);
    w.member_if("policy", job.policy);
    write_texts(w, "inferred", job.notes);
    write_decisions(w, job.report);
    if (const auto& explained = job.report.explained()) {
        std::string text;
        explain::append_explanation_json(text, explained->at, explained->report);
        w.key("explained").raw(text);
    }
    write_holds(w, job.report);
    write_summary(w, job);
    if (job.sizing && job.sizing->has_targets) write_sizing(w, *job.sizing);
    write_verdict(w, job);
    if (job.changed_decisions) write_changed_decisions(w, *job.changed_decisions);
    w.key("differences").begin_array();
    for (const Difference& d : job.differences) {
        w.begin_object().member("where", d.where).member("event", d.event);
        w.member("recorded", d.recorded).member("replayed", d.replayed).end_object();
    }
    if (job.decision_differences) {
        for (const replay::DecisionDifference& d : *job.decision_differences)
            write_decision_difference(w, job.mode.value_or(Mode::disagg), d);
    }
    w.end_array();
    write_texts(w, "warnings", job.warnings);
    write_texts(w, "problems", job.problems);
    w.member("exit_code", std::int64_t{job.code()}).end_object();
    out += '\n';
    return out;
}

}  // namespace dynaplan::app
