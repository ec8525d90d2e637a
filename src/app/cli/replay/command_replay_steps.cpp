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

// One file; false when its configuration is wrong.
bool play(ReplayJob& job, InputFile& input, JournalOut& journal, Progress& progress) {
    std::optional<LoadedConfig> loaded;
    WarmUp past;
    const auto configure = [&](std::string_view text) -> Result<replay::ScenarioConfig> {
        ConfigRequest request = request_for(job, true);
        if (!text.empty()) request.config = std::string{text};
        loaded = load_config(request);
        if (!loaded->ok()) return failure(fmt::format("{}", fmt::join(loaded->problems, "; ")));
        job.runs_with(loaded->config.planner);
        auto warm_up = warm_up_for(job, *loaded);
        if (!warm_up) return tl::unexpected{warm_up.error()};
        past = std::move(*warm_up);
        return replay::ScenarioConfig{loaded->config.planner, loaded->config.decisions.coordinator()};
    };
    const auto begin = [&](replay::Session& session, TimePoint first) {
        if (const auto given = past.give_to(session.planner()); !given) job.problem(given.error().message);
        follow_schedules(session, loaded->config);
        journal.begin(session, header_config(*loaded), first, 0);
    };
    replay::ScenarioPlayer player{input.path(), job.assume, job.report,       job.refusals,
                                  configure,    begin,      temporary_spool()};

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
        } else if (const auto taken = player.take_line(lines.text(), lines.number()); !taken) {
            return job.accept({taken.error().message});
        }
        journal.flush();
    }
    input.close();
    job.damaged(input.path(), lines.damage(), lines.damages());
    for (const replay::Miss& miss : player.misses()) {
        job.differences.push_back({input.path() + ":" + std::to_string(miss.line) + ": expectation failed",
                                   miss.why, miss.expected, miss.found});
    }
    job.expectations = job.expectations.value_or(0) + player.expectations();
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
