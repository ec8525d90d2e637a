// `dynaplan replay`: what the planner decides on a recording, or whether a journal still says the same.

#include "app/cli/replay/command_replay.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <filesystem>
#include <utility>

#include "app/cli/replay/command_replay_job.hpp"
#include "app/cli/replay/command_replay_verdict.hpp"
#include "app/cli/replay/report_files.hpp"
#include "app/config/config_describe.hpp"
#include "app/input/journal_files.hpp"
#include "app/input/warm_up.hpp"
#include "app/version.hpp"
#include "core/plural.hpp"
#include "core/text.hpp"
#include "replay/budget_player.hpp"
#include "schedule/calendar.hpp"
#include "wire/base/date_time.hpp"

namespace dynaplan::app {

namespace {

namespace fs = std::filesystem;

int usage(const std::string& message) { return tell_failure("replay", message, exit_code::usage); }

// Empty when all is well.
std::string read_roles(const std::vector<std::string>& given, replay::RoleTable& table) {
    for (const std::string& text : given) {
        const auto equals = text.rfind('=');
        if (equals == std::string::npos) return "--role " + text + ": expected COMPONENT=ROLE";
        const auto role = role_from(text.substr(equals + 1));
        if (!role) {
            return "--role " + text + ": unknown role '" + text.substr(equals + 1) +
                   "'; must be one of prefill, decode, agg";
        }
        table.set(text.substr(0, equals), *role);
    }
    return {};
}

// An output that is one of the inputs would be gone before it is read.
std::string check_outputs(const ReplayOptions& o, const std::vector<std::string>& inputs) {
    for (const auto& out : {o.effects, o.journal, o.report}) {
        if (!out) continue;
        for (const std::string& in : inputs) {
            std::error_code ignored;
            if (fs::equivalent(*out, in, ignored)) return *out + ": cannot overwrite an input file";
        }
    }
    if ((o.effects && (o.effects == o.journal || o.effects == o.report)) ||
        (o.journal && o.journal == o.report))
        return (o.journal == o.report ? *o.journal : *o.effects) +
               ": cannot use the same file for two outputs";
    return {};
}

bool has_kind(const ReplayJob& job, InputKind kind) {
    return std::any_of(job.inputs.begin(), job.inputs.end(),
                       [kind](const InputFile& f) { return f.kind() == kind; });
}

// Empty when the kinds can be replayed together.
std::string check_kinds(const ReplayJob& job) {
    const bool journal = has_kind(job, InputKind::journal);
    const bool lines = has_kind(job, InputKind::trace) || has_kind(job, InputKind::steps);
    if (!journal || !lines) return {};
    std::string kinds;
    for (const InputFile& f : job.inputs) {
        constexpr std::array names{"a journal", "a trace", "a step-protocol file"};
        kinds += (kinds.empty() ? "" : ", ") + f.path() + " is " + names[static_cast<std::size_t>(f.kind())];
    }
    return "journals and traces cannot be replayed together: " + kinds;
}

// What a report is made of, where no journal is asked for.
std::string journal_for(const std::string& report) { return report + ".journal"; }

// A journal replayed as it stands is only compared; with settings of its own it is a new run.
bool is_new_run(const ReplayJob& job) { return job.options.with_policy || job.options.assume; }

// Empty when a run of these inputs can be kept. Told before the file is created: an empty one would be left.
std::string check_journal(const ReplayJob& job) {
    if (!job.options.journal) return {};
    if (has_kind(job, InputKind::journal) && !is_new_run(job)) {
        return "--journal " + *job.options.journal +
               ": verifying a journal does not write a new one; copy the file, or replay it with another "
               "policy using --set, --config or --preset";
    }
    return {};
}

// Whether the inputs are recordings of a fleet.
bool can_be_sized(const ReplayJob& job) {
    return has_kind(job, InputKind::trace) || (has_kind(job, InputKind::journal) && !is_budget_journal(job));
}

// Empty when the inputs can follow each option.
std::string check_options(const ReplayJob& job) {
    if (job.allowed.any() && !can_be_sized(job))
        return "--max-replicas needs an FPM trace or the journal of a model; for a step-protocol file, first "
               "write a journal with --journal";
    if (job.options.with_policy && is_budget_journal(job))
        return "the journal of a shared budget replays only with its own settings; remove --set, --config "
               "and the like";
    return {};
}

// To standard error, unless the run was only to verify a journal.
void tell_verdict(const ReplayJob& job, bool verified) {
    if (!job.verdict || job.verdict->ok() || !job.problems.empty() || job.stopped) return;
    if (job.options.asks_for_sizing) {
        tell_lines("replay: ", {job.verdict->message});
    } else if (!verified && job.policy == "pipeline") {
        tell_lines("warning: ", {job.verdict->message});
    }
}

void run_kind(ReplayJob& job, JournalOut& journal) {
    if (has_kind(job, InputKind::journal)) {
        job.kind = "journal";
        if (is_new_run(job)) {
            replay_journals_with_policy(job, journal);
        } else {
            replay_journals(job);
        }
    } else if (has_kind(job, InputKind::trace)) {
        job.kind = "trace";
        replay_traces(job, journal);
    } else {
        job.kind = "step protocol";
        if (!job.options.assume) job.assume = replay::Assume::nothing;
        replay_steps(job, journal);
    }
}

void write_effects(ReplayJob& job, OutputFile& file) {
    std::string lines;
    for (const replay::DecisionRow& row : job.report.decisions()) {
        if (row.advised) continue;
        wire::append_effect_json(lines, Effect{row.at, row.scale}, row.fate);
        lines += '\n';
    }
    auto written = file.write(lines);
    if (written) written = file.close();
    if (!written) job.problem(written.error().message);
}

// It goes when the report is there.
class ReportedJournal {
public:
    explicit ReportedJournal(ReplayOptions& options) {
        if (!options.report || options.journal) return;
        path_ = journal_for(*options.report);
        options.journal = path_;
    }
    ~ReportedJournal() {
        std::error_code ignored;
        if (!path_.empty()) fs::remove(path_, ignored);
    }
    ReportedJournal(const ReportedJournal&) = delete;
    ReportedJournal& operator=(const ReportedJournal&) = delete;

private:
    std::string path_;
};

// A journal that was only verified is the run itself.
void write_replay_report(ReplayJob& job, const std::vector<std::string>& inputs) {
    ReportRequest request;
    request.journals = job.options.journal ? std::vector{*job.options.journal} : inputs;
    request.out = job.options.report;
    request.quiet = job.options.json;
    if (write_report(request) != exit_code::done)
        job.problem(*job.options.report + ": the report is incomplete");
}

}  // namespace

int ReplayJob::code() const {
    if (usage_error != 0) return usage_error;
    if (!differences.empty()) return exit_code::diverged;
    if (stopped) return exit_code::interrupted;
    if (!problems.empty()) return exit_code::failed;
    if (!options.asks_for_sizing || !verdict || verdict->ok()) return exit_code::done;
    return verdict->kind == replay::VerdictKind::incomplete ? exit_code::failed : exit_code::check_failed;
}

ReplayJob ReplayJob::baseline(const ReplayOptions& its_options) const {
    ReplayJob job{its_options};
    job.roles = roles;
    job.assume = assume;
    job.is_baseline = true;
    return job;
}

void ReplayJob::compare_with(const ReplayJob& baseline, std::size_t own_from) {
    if (interrupted()) return;
    if (baseline.usage_error != 0 || baseline.mode != mode) {
        warnings.push_back("decisions are not compared: without the given settings, " +
                           (baseline.problems.empty() ? "the mode differs" : baseline.problems.back()));
        return;
    }
    const std::vector<replay::DecisionRow> own{
        report.decisions().begin() + static_cast<std::ptrdiff_t>(own_from), report.decisions().end()};
    const auto found = replay::differences_between(baseline.report.decisions(), own, baseline.report.last());
    if (!decision_differences) decision_differences.emplace();
    decision_differences->insert(decision_differences->end(), found.begin(), found.end());
}

void ReplayJob::damaged(const std::string& path, const std::vector<wire::TraceDamage>& first,
                        std::uint64_t count) {
    for (const wire::TraceDamage& d : first) problem(damage_line(path, d));
    if (count > first.size()) problem(path + ": " + pluralized(count - first.size(), "more corrupt section"));
}

void ReplayJob::refuse(const std::string& why) {
    if (is_baseline) return static_cast<void>(accept({why}));
    usage_error = tell_failure("replay", why, interrupted() ? exit_code::interrupted : exit_code::usage);
}

bool ReplayJob::accept(const std::vector<std::string>& config_problems) {
    if (is_baseline) {
        problems.insert(problems.end(), config_problems.begin(), config_problems.end());
    } else {
        tell_lines("", config_problems);
    }
    if (!config_problems.empty()) usage_error = exit_code::usage;
    return config_problems.empty();
}

void ReplayJob::runs_with(const PlannerConfig& config) {
    mode = config.mode;
    preset = config.preset == Preset::dynamo ? "dynamo" : "dynaplan";
}

std::int64_t ReplayJob::published() const {
    return std::ranges::count_if(report.decisions(),
                                 [](const auto& d) { return d.fate.decision_id.has_value(); });
}

double ReplayJob::fpms_per_second() const {
    return run_time.count() > 0 ? static_cast<double>(report.passes()) / run_time.count() : 0.0;
}

ConfigRequest request_for(const ReplayJob& job, bool traffic_source) {
    ConfigRequest request = job.options.flags.request(process_environment(), traffic_source);
    std::erase_if(request.overrides, [&job](const Override& o) {
        return job.is_baseline && (o.flag == "--set" || o.flag == "--preset") && o.field != "mode";
    });
    return request;
}

ConfigRequest request_without_budget(const ReplayJob& job, bool traffic_source) {
    ConfigRequest request = request_for(job, traffic_source);
    if (!job.options.flags.has_config()) request.config = R"({"max_gpu_budget": -1})";
    return request;
}

bool is_budget_journal(const ReplayJob& job) {
    return std::ranges::any_of(
        job.inputs, [](const InputFile& input) { return replay::is_budget_journal(input.head()); });
}

std::optional<LoadedConfig> load_for(ReplayJob& job, const ConfigRequest& request) {
    LoadedConfig loaded = load_config(request);
    if (!job.accept(loaded.problems)) return std::nullopt;
    job.runs_with(loaded.config.planner);
    return loaded;
}

void follow_schedules(replay::Session& session, const AppConfig& config, ScheduleSet first) {
    if (config.schedules.empty() && first.empty()) return;
    session.follow_schedule(
        std::move(first),
        [entries = config.schedules](ScheduleSet set, TimePoint now) {
            return schedule::refreshed(std::move(set), entries, now);
        },
        schedule::refresh_interval);
}

Result<WarmUp> warm_up_for(ReplayJob& job, const LoadedConfig& loaded) {
    auto warm_up = read_warm_up(loaded.config);
    if (!warm_up) return tl::unexpected{warm_up.error()};
    job.notes.insert(job.notes.end(), warm_up->remarks.begin(), warm_up->remarks.end());
    job.warnings.insert(job.warnings.end(), warm_up->warnings.begin(), warm_up->warnings.end());
    // Of the configuration's warnings, a replay shows only why a trace changes nothing.
    for (const std::string& warning : loaded.warnings) {
        if (warning.find("load_predictor_warmup_trace") != std::string::npos) job.warnings.push_back(warning);
    }
    return warm_up;
}

bool JournalOut::create() {
    if (!job_.options.journal) return true;
    auto made = OutputFile::create(*job_.options.journal);
    if (!made) {
        job_.problem(made.error().message);
        return false;
    }
    file_.emplace(std::move(*made));
    return true;
}

void JournalOut::begin(replay::Session& session, std::string config_json, TimePoint first,
                       std::int64_t unix_ms) {
    if (file_)
        session.begin_segment(bytes_, {0, unix_ms, std::string{program_version}, std::move(config_json)},
                              first);
}

void JournalOut::flush(bool all) {
    constexpr std::size_t enough = std::size_t{1} << 20U;
    if (!file_ || (bytes_.size() < enough && !all)) return;
    if (const auto written = file_->write(bytes_); !written) {
        job_.problem(written.error().message);
        file_.reset();
    }
    bytes_.clear();
}

void JournalOut::finish() {
    flush(true);
    if (!file_) return;
    if (const auto closed = file_->close(); !closed) job_.problem(closed.error().message);
    file_.reset();
}

namespace {

std::vector<std::string> replay_input_paths(ReplayJob& job) {
    std::vector<std::string> paths;
    for (const std::string& path : expand_paths(job.options.files)) {
        if (const auto files = expand_journal_directory(path)) {
            paths.insert(paths.end(), files->begin(), files->end());
        } else {
            job.problem(files.error().message);
        }
    }
    return paths;
}

// As a recording counts, or a date.
std::optional<TimePoint> time_of(const std::string& text) {
    if (const auto date = wire::read_date_time(text)) return date;
    const auto seconds = parse_exact<double>(text);
    if (!seconds || !std::isfinite(*seconds)) return std::nullopt;
    return at_seconds(*seconds);
}

}  // namespace

int run_replay(ReplayOptions options) {
    ReplayJob job{options};
    if (const std::string wrong = read_roles(options.roles, job.roles); !wrong.empty()) return usage(wrong);
    if (const std::string wrong = read_allowed_replicas(options.max_replicas, job.allowed); !wrong.empty())
        return usage(wrong);
    if (options.assume && *options.assume == "never") job.assume = replay::Assume::nothing;
    if (options.explain) {
        const auto at = time_of(*options.explain);
        if (!at) {
            return usage("--explain '" + *options.explain +
                         "': expected seconds, as `t` in the recording, or a date and time (UTC) such as "
                         "2026-05-04T12:30:00");
        }
        job.report.explain(*at);
    }
    const std::vector<std::string> paths = replay_input_paths(job);
    if (const std::string wrong = check_outputs(options, paths); !wrong.empty()) return usage(wrong);
    // A wrong configuration is told before anything is read.
    if (!job.accept(load_config(request_without_budget(job, false)).problems)) return job.code();
    job.warnings = options.flags.warnings();

    for (const std::string& path : paths) {
        auto input = InputFile::open(path);
        if (input) {
            job.inputs.push_back(std::move(*input));
        } else {
            job.problem(input.error().message);
        }
    }
    if (const std::string wrong = check_kinds(job); !wrong.empty()) return usage(wrong);
    if (job.inputs.empty()) {
        tell_lines("replay: ", job.problems);
        return job.code();
    }

    if (const std::string wrong = check_options(job); !wrong.empty()) return usage(wrong);
    const bool verified = has_kind(job, InputKind::journal) && !is_new_run(job);
    std::optional<ReportedJournal> reported;
    if (!verified) reported.emplace(options);
    if (const std::string wrong = check_journal(job); !wrong.empty()) return usage(wrong);

    std::optional<OutputFile> effects;
    if (options.effects) {
        auto made = OutputFile::create(*options.effects);
        if (!made) return usage(made.error().message);
        effects.emplace(std::move(*made));
    }
    JournalOut journal{job};
    if (!journal.create()) return usage(job.problems.back());

    watch_interrupt();
    const auto began = std::chrono::steady_clock::now();
    run_kind(job, journal);
    job.run_time = std::chrono::steady_clock::now() - began - job.read_time;
    job.stopped = interrupted();
    if (job.usage_error == 0 && can_be_sized(job)) add_verdict(job);
    journal.finish();
    if (effects) write_effects(job, *effects);
    if (job.usage_error != 0) return job.code();
    if (job.report.explained() && job.report.explain_time() > job.report.last())
        job.warnings.emplace_back(
            "--explain: the time is after the end of the run; explaining the last tick");
    if (options.report && !job.stopped) write_replay_report(job, paths);

    print_output(options.json ? render_json(job) : render_text(job));
    tell_lines("warning: ", job.warnings);
    tell_lines("replay: ", job.problems);
    tell_verdict(job, verified);
    return job.code();
}

}  // namespace dynaplan::app
