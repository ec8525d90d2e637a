// What the parts of `dynaplan replay` share: the job with its inputs, and all that is told at its end.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "app/cli/commands.hpp"
#include "app/cli/replay/command_replay.hpp"
#include "app/config/config_load.hpp"
#include "app/input/files.hpp"
#include "app/input/warm_up.hpp"
#include "replay/decision_differences.hpp"
#include "replay/refusals.hpp"
#include "replay/run_report.hpp"
#include "replay/scenario_player.hpp"
#include "replay/session.hpp"
#include "replay/shadow_run.hpp"
#include "replay/trace_roles.hpp"
#include "replay/verdict.hpp"

namespace dynaplan::app {

// Both sides of a difference, ready to be shown.
struct Difference {
    std::string where;  // "run.journal: offset 1234, t 5"
    std::string event;  // may be empty
    std::string recorded;
    std::string replayed;
};

struct ReplayJob {
    explicit ReplayJob(const ReplayOptions& o) : options{o} {}

    const ReplayOptions& options;
    std::vector<InputFile> inputs;
    replay::RoleTable roles;
    replay::Assume assume = replay::Assume::acknowledged;
    replay::AllowedReplicas allowed;
    bool is_baseline = false;  // see baseline()

    // Results.
    std::string kind;
    replay::RunReport report;
    replay::Refusals refusals;
    std::vector<std::string> notes;      // inferred values and the like
    std::vector<std::string> warnings;   // exit code stays 0
    std::vector<std::string> problems;   // exit code 1
    std::vector<std::string> omissions;  // what else is missing from the recording; it rules out a verdict
    std::vector<Difference> differences;
    // What the given settings change, if there is a baseline. These do not change the exit code.
    std::optional<std::vector<replay::DecisionDifference>> decision_differences;
    // Set if a journal has another policy revision. These do not change the exit code.
    std::optional<std::vector<replay::ChangedDecision>> changed_decisions;
    replay::ModelScore score;
    // Of traces and journals.
    std::shared_ptr<const replay::Sizing> sizing;
    std::optional<replay::Verdict> verdict;
    std::optional<std::string> policy;
    std::optional<Mode> mode;
    std::optional<std::string> preset;
    PerRole<std::int64_t> engines;
    std::uint64_t late = 0;
    std::optional<std::int64_t> origin_unix_ms;
    std::optional<std::uint64_t> effects_verified;
    std::optional<std::int64_t> expectations;
    std::chrono::duration<double> read_time{0.0};
    std::chrono::duration<double> run_time{0.0};
    bool stopped = false;  // by Ctrl-C
    int usage_error = 0;   // an exit code: nothing was run, and nothing is to be printed

    void problem(std::string text) { problems.push_back(std::move(text)); }
    // A job for the same run without --set and --preset. It prints and writes nothing. The mode stays,
    // because it says what was recorded.
    [[nodiscard]] ReplayJob baseline(const ReplayOptions&) const;
    // Adds what this run decided differently, from its decision with the index `own_from` on.
    void compare_with(const ReplayJob& baseline, std::size_t own_from = 0);
    // `first` lists some of `count`.
    void damaged(const std::string& path, const std::vector<wire::TraceDamage>& first, std::uint64_t count);
    // Tells why nothing is run.
    void refuse(const std::string& why);
    // False if a configuration has problems; they are told, and nothing is run.
    bool accept(const std::vector<std::string>& config_problems);
    void runs_with(const PlannerConfig&);  // sets the mode and the preset
    [[nodiscard]] std::int64_t published() const;
    [[nodiscard]] double fpms_per_second() const;
    [[nodiscard]] int code() const;
};

// Loads the configuration that the flags ask for; prints its problems and sets usage_error when it is wrong.
std::optional<LoadedConfig> load_for(ReplayJob&, const ConfigRequest&);
ConfigRequest request_for(const ReplayJob&, bool traffic_source);
// For flags that must fit the budget of a journal, and not the default one.
ConfigRequest request_without_budget(const ReplayJob&, bool traffic_source);
// Whether the inputs are the journal of the arbiter that shares a budget.
bool is_budget_journal(const ReplayJob&);
// Applies the configured schedules, and the one-off events and clock offset of `first`.
void follow_schedules(replay::Session&, const AppConfig&, ScheduleSet first = {});
// What a new planner begins with. An error is one of the configuration.
Result<WarmUp> warm_up_for(ReplayJob&, const LoadedConfig&);

// The journal that --journal asks for, begun when the run begins.
class JournalOut {
public:
    explicit JournalOut(ReplayJob& job) : job_{job} {}
    // False when the file cannot be written.
    bool create();
    void begin(replay::Session&, std::string config_json, TimePoint first, std::int64_t unix_ms);
    void flush(bool all = false);
    void finish();

private:
    ReplayJob& job_;
    std::optional<OutputFile> file_;
    std::string bytes_;
};

void replay_traces(ReplayJob&, JournalOut&);
void replay_journals(ReplayJob&);
void replay_journals_with_policy(ReplayJob&, JournalOut&);
void replay_steps(ReplayJob&, JournalOut&);

std::string fleet_text(Mode, const replay::DecidedFleet&);
std::string render_text(const ReplayJob&);
std::string render_json(const ReplayJob&);

}  // namespace dynaplan::app
