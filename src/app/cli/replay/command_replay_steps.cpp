// Step-protocol and scenario files.
#include <fmt/format.h>

#include <string>

#include "app/cli/replay/command_replay_job.hpp"
#include "app/config/config_describe.hpp"
#include "app/input/temporary_spool.hpp"
#include "wire/step/json_event.hpp"
#include "wire/trace/trace_lines.hpp"

namespace dynaplan::app {

namespace {

// The run of one file for one job.
class StepRun {
public:
    StepRun(ReplayJob& job, const std::string& path, JournalOut& journal)
        : job_{job},
          journal_{journal},
          player_{path,
                  job.assume,
                  job.report,
                  job.refusals,
                  [this](std::string_view text) { return configure(text); },
                  [this](replay::Session& session, TimePoint first) { begin(session, first); },
                  temporary_spool()} {}
    StepRun(const StepRun&) = delete;
    StepRun& operator=(const StepRun&) = delete;

    // False once the configuration has turned out wrong.
    bool take(std::string_view line, std::uint64_t number) {
        if (job_.usage_error != 0) return false;
        const auto taken = player_.take_line(line, number);
        return taken || job_.accept({taken.error().message});
    }
    [[nodiscard]] const replay::ScenarioPlayer& player() const { return player_; }

private:
    Result<replay::ScenarioConfig> configure(std::string_view text) {
        ConfigRequest request = request_for(job_, true);
        if (!text.empty()) request.config = std::string{text};
        loaded_ = load_config(request);
        if (!loaded_.ok()) return failure(fmt::format("{}", fmt::join(loaded_.problems, "; ")));
        job_.runs_with(loaded_.config.planner);
        auto warm_up = warm_up_for(job_, loaded_);
        if (!warm_up) return tl::unexpected{warm_up.error()};
        past_ = std::move(*warm_up);
        return replay::ScenarioConfig{loaded_.config.planner, loaded_.config.decisions.coordinator()};
    }
    void begin(replay::Session& session, TimePoint first) {
        if (const auto given = past_.give_to(session.planner()); !given) job_.problem(given.error().message);
        follow_schedules(session, loaded_.config);
        journal_.begin(session, header_config(loaded_), first, 0);
    }

    ReplayJob& job_;
    JournalOut& journal_;
    LoadedConfig loaded_;
    WarmUp past_;
    replay::ScenarioPlayer player_;
};

// One file; false when its configuration is wrong.
bool play(ReplayJob& job, InputFile& input, JournalOut& journal, Progress& progress) {
    const std::size_t decided_before = job.report.decisions().size();
    StepRun given{job, input.path(), journal};
    ReplayJob baseline = job.baseline(job.options);
    JournalOut no_journal{baseline};
    StepRun plain{baseline, input.path(), no_journal};

    // A file of the protocol is read line by line; a line that is longer than the reader's limit is refused.
    using Got = wire::TraceLines::Got;
    wire::TraceLines lines{{.line_bytes_max = wire::step_line_bytes_max}};
    for (Got got = lines.next(); got != Got::end && !interrupted(); got = lines.next()) {
        if (got == Got::need_more) {
            if (const auto fed = input.feed(lines); !fed) {
                job.problem(fed.error().message);
                break;
            }
            progress.show("replaying " + input.path(), input.done(), input.size());
        } else if (got == Got::too_long) {
            job.refusals.add("too_long", input.path(), lines.number(), "longer than 1 MiB");
        } else if (!given.take(lines.text(), lines.number())) {
            return false;
        } else if (job.options.with_changes) {
            plain.take(lines.text(), lines.number());
        }
        journal.flush();
    }
    input.close();
    job.damaged(input.path(), lines.damage(), lines.damages());
    for (const replay::Miss& miss : given.player().misses()) {
        job.differences.push_back({input.path() + ":" + std::to_string(miss.line) + ": expectation failed",
                                   miss.why, miss.expected, miss.found});
    }
    job.expectations = job.expectations.value_or(0) + given.player().expectations();
    if (job.options.with_changes) job.compare_with(baseline, decided_before);
    return true;
}

}  // namespace

void replay_steps(ReplayJob& job, JournalOut& journal) {
    Progress progress;
    if (job.options.journal && job.inputs.size() > 1)
        return job.refuse("--journal requires a single step-protocol file");
    for (InputFile& input : job.inputs) {
        if (interrupted() || !play(job, input, journal, progress)) break;
    }
    if (job.report.passes() + job.report.other_events() + job.report.ticks() == 0 && job.refusals.total() > 0)
        job.problem("nothing to replay: no valid lines");
}

}  // namespace dynaplan::app
