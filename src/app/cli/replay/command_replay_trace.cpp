// FPM traces, with lines of the step protocol among them or beside them.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "app/cli/replay/command_replay_job.hpp"
#include "app/cli/replay/command_replay_verdict.hpp"
#include "app/config/config_describe.hpp"
#include "app/input/request_files.hpp"
#include "app/input/temporary_spool.hpp"
#include "core/algorithm_choice.hpp"
#include "core/role_name.hpp"
#include "plan/engine_limit.hpp"
#include "plan/planner_state.hpp"
#include "replay/recording.hpp"
#include "replay/timeline.hpp"
#include "replay/trace_feed.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/trace/fpm_trace_reader.hpp"

namespace dynaplan::app {

namespace {

using Clock = std::chrono::steady_clock;

void read_file(ReplayJob& job, InputFile& input, replay::Recording& recording, Progress& progress) {
    recording.begin_file(input.path());
    using Step = wire::TraceReader::Step;
    wire::TraceReader reader;
    for (Step step = reader.next(); step != Step::end; step = reader.next()) {
        if (step == Step::record) recording.take(reader.record(), reader.line_number());
        if (step == Step::other) recording.take_line(reader.text(), reader.line_number());
        if (step == Step::refused)
            recording.refuse(wire::describe(reader.error()), reader.line_number(),
                             wire::explain_trace_line(reader.error(), reader.text()));
        if (step != Step::need_more) continue;
        if (interrupted()) break;
        if (const auto fed = input.feed(reader); !fed) {
            job.problem(fed.error().message);
            break;
        }
        progress.show("reading " + input.path(), input.done(), input.size());
    }
    input.close();
    job.damaged(input.path(), reader.damage(), reader.counts().damages);
}

std::string no_fpms_message(ReplayJob& job, const replay::Recording& recording) {
    for (const InputFile& input : job.inputs) {
        if (input.size() == 0) continue;  // a pipe cannot be read twice
        if (const auto trace = scan_request_files({input.path()}); trace || trace.error().recognized)
            return input.path() + ": is a request trace, not an FPM trace; run: dynaplan simulate " +
                   input.path();
    }
    job.refusals = recording.refusals();  // those of a request trace would only mislead
    return "nothing to replay: no valid FPMs; for a request trace, use dynaplan simulate";
}

// What a configuration would say, as the value of --config: flags and environment keep their precedence.
std::string inferred_config(Mode mode) {
    std::string text;
    wire::JsonWriter w{text};
    w.begin_object().member("mode", to_string(mode)).member("max_gpu_budget", std::int64_t{-1});
    w.member("prefill_engine_num_gpu", std::int64_t{1}).member("decode_engine_num_gpu", std::int64_t{1});
    w.end_object();
    return text;
}

// The largest KV use in a recording is only a lower bound of the cache size. The pipeline would take it for a
// full cache.
void leave_kv_limit_open(ReplayJob& job, const PlannerConfig& config, replay::TraceFacts& facts) {
    facts.role.prefill.kv_tokens_max = 0;
    const std::int64_t seen = std::exchange(facts.role.decode.kv_tokens_max, 0);
    if (seen == 0 || !has_decode(config.mode) || config.capabilities.decode.max_kv_tokens) return;
    job.notes.push_back(RoleName{config.mode, Role::decode}.prefix() + "no KV cache limit (" +
                        std::to_string(seen) +
                        " tokens seen); set capabilities.decode.max_kv_tokens to apply one");
}

// The configuration with all that the recording tells; empty when there is none to be had.
std::optional<LoadedConfig> settle(ReplayJob& job, const replay::Recording& recording) {
    auto loaded = load_for(job, request_for(job, recording.has_traffic()));
    if (!loaded) return std::nullopt;
    const bool given = loaded->origins.contains("mode");
    if (given) job.roles.set_mode(loaded->config.planner.mode);
    replay::TraceFacts facts = facts_of(recording, job.roles);
    if (!facts.unknown_components.empty()) {
        const std::string unknown = fmt::format("unknown role for component '{}': use --role COMPONENT=ROLE",
                                                fmt::join(facts.unknown_components, "', '"));
        if (facts.role.prefill.engines + facts.role.decode.engines == 0) {
            job.refuse(unknown);
            return std::nullopt;
        }
        job.warnings.push_back(unknown);
    }
    const Mode mode = given ? loaded->config.planner.mode : mode_of(facts);
    const std::string inferred = "mode " + std::string{to_string(mode)} + ", from the engines seen";
    ConfigRequest request = request_for(job, recording.has_traffic());
    if (!job.options.flags.has_config()) {
        request.config = inferred_config(mode);
        loaded = load_for(job, request);
        if (!loaded) return std::nullopt;
        if (!given) job.notes.push_back(inferred);
        if (loaded->config.planner.max_gpu_budget < 0) job.notes.emplace_back("unlimited GPU budget");
        if (!recording.has_inventory())
            job.notes.emplace_back("ready replicas, from the workers that send FPMs");
    } else if (mode != loaded->config.planner.mode) {
        request.overrides.push_back({"the recording", "mode", std::string{to_string(mode)}});
        if (LoadedConfig followed = load_config(request); followed.ok()) {
            loaded = std::move(followed);
            job.mode = mode;
            job.notes.push_back(inferred);
        } else {
            job.warnings.push_back(inferred + ", is not used: " + followed.problems.front());
        }
    }
    // The engines of a bare trace never follow a decision, and no start-up can be measured: the guard's long
    // default would hide all that comes after the first one. Where the recording tells of its inventory, that
    // is what the guard looks at.
    Policy& policy = loaded->config.planner.policy;
    if (job.assume == replay::Assume::acknowledged && policy.guard_deadline == Seconds{0.0} &&
        !recording.has_inventory()) {
        policy.guard_deadline = loaded->config.planner.throughput_adjustment_interval;
        job.notes.emplace_back(
            "policy.guard_deadline_s is the throughput interval: a recorded fleet does not follow decisions");
    }
    if (uses_pipeline(loaded->config.planner)) leave_kv_limit_open(job, loaded->config.planner, facts);
    for (std::string& note : complete(loaded->config.planner, facts)) job.notes.push_back(std::move(note));
    if (!job.accept(problems_of(loaded->config.planner))) return std::nullopt;
    for (const Role role : all_roles) job.engines[role] = facts.role[role].engines;
    return loaded;
}

void run(ReplayJob& job, const replay::Timeline& timeline, replay::Session& session, JournalOut& journal) {
    Progress progress;
    replay::TraceFeed feed{session};
    constexpr std::size_t between_looks = 4096;
    Event event;
    for (std::size_t i = 0; i < timeline.size(); ++i) {
        if (i % between_looks == 0) {
            if (interrupted()) return;
            progress.show("replaying", i, timeline.size());
            journal.flush();
        }
        timeline.event(i, event);
        if (!job.is_baseline) job.score.take(session.planner(), event);
        if (const auto fed = feed.feed(event); !fed)
            job.refusals.add(plan::refusal_cause(session.planner(), event, "step_line"), "", 0,
                             fed.error().message);
    }
    // What is due at the very end belongs to the recording.
    if (const auto fed = feed.finish(); !fed) job.refusals.add("step_line", "", 0, fed.error().message);
}

void play_timeline(ReplayJob& job, const LoadedConfig& loaded, const replay::Timeline& timeline,
                   JournalOut& journal) {
    const auto past = warm_up_for(job, loaded);
    if (!past) return job.refuse(past.error().message);
    replay::Session session{loaded.config.planner, job.assume, loaded.config.decisions.coordinator()};
    follow_schedules(session, loaded.config, {{}, Millis{static_cast<double>(timeline.origin_ms())}});
    if (const auto given = past->give_to(session.planner()); !given) return job.refuse(given.error().message);
    Event first;
    timeline.event(0, first);
    journal.begin(session, header_config(loaded), first.at, timeline.origin_ms());
    session.report_to(job.report);
    run(job, timeline, session, journal);
    job.policy = plan::StoredState::policy_name(session.planner());
    if (job.is_baseline) return;
    const auto source = [&timeline](std::size_t i, Event& event) {
        if (i < timeline.size()) timeline.event(i, event);
        return i < timeline.size();
    };
    add_sizing(job, session.planner(), source, timeline.size());
}

// The load of reports that were skipped is missing from the sizing. Those of another role are not wanted.
void note_skipped_reports(ReplayJob& job) {
    constexpr double tolerated_share = 0.01;  // within the error of the sizing
    std::uint64_t skipped = 0;
    for (const auto& [name, cause] : job.refusals.causes()) {
        if (!name.starts_with("other_role") && name != "step_line") skipped += cause.count;
    }
    if (static_cast<double>(skipped) <= tolerated_share * static_cast<double>(job.report.passes())) return;
    job.omissions.push_back(fmt::format("{} lines were skipped, and {} used; the summary lists the causes",
                                        skipped, job.report.passes()));
}

}  // namespace

void replay_traces(ReplayJob& job, JournalOut& journal) {
    const auto began = Clock::now();
    Progress progress;
    replay::Recording recording{temporary_spool()};
    for (InputFile& input : job.inputs) read_file(job, input, recording, progress);
    job.read_time = Clock::now() - began;

    if (recording.engines().empty()) return job.problem(no_fpms_message(job, recording));
    const auto loaded = settle(job, recording);
    if (!loaded) return;
    const PlannerConfig& config = loaded->config.planner;
    replay::Timeline timeline{recording, job.roles, config.mode, temporary_spool()};
    job.late = timeline.late();
    if (const auto warning = timeline.unit_warning()) job.warnings.push_back(*warning);
    job.origin_unix_ms = timeline.origin_ms();
    job.report.set_origin(timeline.origin_ms());
    job.refusals = recording.refusals();
    if (timeline.size() == 0) {
        return job.problem(
            "nothing to replay: no FPMs match the roles of the configured mode; check mode and --role");
    }
    play_timeline(job, *loaded, timeline, journal);
    note_skipped_reports(job);
    if (!job.options.with_changes || job.usage_error != 0) return;

    ReplayJob baseline = job.baseline(job.options);
    JournalOut no_journal{baseline};
    if (const auto plain = settle(baseline, recording)) play_timeline(baseline, *plain, timeline, no_journal);
    job.compare_with(baseline);
}

}  // namespace dynaplan::app
