// Journals: verified, or replayed under another configuration.
#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "app/cli/replay/command_replay_job.hpp"
#include "app/cli/replay/command_replay_verdict.hpp"
#include "app/cli/replay/journal_segments.hpp"
#include "app/config/config_describe.hpp"
#include "core/fields/config_field.hpp"
#include "core/plural.hpp"
#include "plan/engine_limit.hpp"
#include "plan/planner_state.hpp"
#include "replay/budget_player.hpp"
#include "replay/journal_player.hpp"
#include "wire/journal/journal_reader.hpp"

namespace dynaplan::app {

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t records_between_looks = 1024;

std::vector<OpenSegment> open_journal(ReplayJob& job) {
    const auto began = Clock::now();
    std::vector<OpenSegment> segments = open_segments(job.inputs, job.problems);
    job.read_time += Clock::now() - began;
    if (segments.empty()) return segments;
    if (const auto first = wire::JournalReader::open(segments.front().file.bytes()))
        job.report.set_origin(first->header().started_unix_ms);
    return segments;
}

// A planner that is killed or still runs leaves such a tail, so it is no damage. But so does a cut copy.
void note_torn_tail(ReplayJob& job, const std::string& text) {
    job.warnings.push_back(text);
    job.omissions.push_back(text + "; copy the file again, or leave it out");
}

void note_dropped_events(ReplayJob& job, std::uint64_t count) {
    if (count > 0) {
        job.omissions.push_back(pluralized(count, "event") +
                                " did not reach the journal; name only segments without a gap");
    }
}

void size_journal(ReplayJob& job, const plan::Planner& trained, std::vector<OpenSegment>& segments) {
    if (const std::string wrong = mixture_problem(segments); !wrong.empty())
        return job.omissions.push_back(wrong);
    JournalEvents events{segments};
    add_sizing(
        job, trained, [&events](std::size_t i, Event& event) { return events.read(i, event); },
        static_cast<std::size_t>(job.report.passes() + job.report.other_events() + job.report.ticks()));
}

void count_engines(ReplayJob& job, const plan::Planner& planner) {
    job.policy = plan::StoredState::policy_name(planner);
    job.runs_with(planner.config());
    for (const Role role : all_roles)
        job.engines[role] = static_cast<std::int64_t>(planner.engines().known(role));
}

void play_segment(ReplayJob& job, const std::string& path, MappedSegment& segment,
                  replay::JournalPlayer& player, Progress& progress) {
    using Status = replay::JournalPlayer::Status;
    if (const auto opened = player.open(segment.bytes()); !opened)
        return job.problem(path + ": " + opened.error().message);
    Status status = Status::more;
    while (status == Status::more && !interrupted()) {
        status = player.play(records_between_looks);
        segment.release(player.offset());
        progress.show("replaying " + path, player.offset(), segment.bytes().size());
    }
    for (std::string& remark : player.take_remarks()) job.warnings.push_back(path + ": " + std::move(remark));
    if (status == Status::torn) note_torn_tail(job, path + ": " + player.problem());
    if (status == Status::damaged) job.problem(path + ": " + player.problem());
    if (status == Status::diverged) {
        const replay::Divergence& d = player.divergence();
        job.differences.push_back(
            {fmt::format("{}: first difference at offset {}, t {:.9g} (event at offset {})", path, d.offset,
                         seconds_of(d.at), d.event_offset),
             d.event, d.recorded, d.replayed});
    }
}

// Fields that the command line set, as the core takes them.
std::vector<NamedValue> set_by_flags(const LoadedConfig& loaded) {
    std::vector<NamedValue> fields;
    for (const NamedValue& field : values_of(loaded.config.planner)) {
        const auto origin = loaded.origins.find(field.first);
        if (origin != loaded.origins.end() && origin->second.kind == Origin::Kind::flag)
            fields.push_back(field);
    }
    return fields;
}

// The journal's own configuration with the flags' changes, or the given one. Capabilities that it leaves open
// are the journal's: its engines' cards may have come before its first event.
bool choose_config(ReplayJob& job, LoadedConfig& loaded, const plan::Planner& recorded) {
    PlannerConfig& config = loaded.config.planner;
    if (!job.options.flags.has_config()) {
        PlannerConfig own = recorded.config();
        if (!job.accept(set_fields(own, set_by_flags(loaded), false))) return false;
        config = own;
    }
    for (const Role role : all_roles) {
        Capabilities& c = config.capabilities[role];
        const Capabilities card = recorded.engines().lowest_card(role);
        const Capabilities& before = recorded.config().capabilities[role];
        const auto fill = [&](auto Capabilities::*field) {
            if (!(c.*field)) c.*field = card.*field ? card.*field : before.*field;
        };
        fill(&Capabilities::num_gpu);
        fill(&Capabilities::max_num_batched_tokens);
        fill(&Capabilities::max_num_seqs);
        fill(&Capabilities::context_length);
        fill(&Capabilities::max_kv_tokens);
    }
    job.runs_with(config);
    return true;
}

// What the run itself made, and a new run makes anew.
bool is_answer(const EventBody& body) {
    return std::holds_alternative<DecisionOutcome>(body) || std::holds_alternative<DecisionPublished>(body) ||
           std::holds_alternative<DecisionRefused>(body) || std::holds_alternative<TickDue>(body);
}

// A run under another configuration, over all segments.
class Retry {
public:
    Retry(ReplayJob& job, JournalOut& journal, LoadedConfig loaded)
        : job_{job}, journal_{journal}, loaded_{std::move(loaded)} {}

    // False: stop.
    bool play(const std::string& path, MappedSegment& segment, Progress& progress) {
        auto reader = wire::JournalReader::open(segment.bytes());
        if (!reader) {
            job_.problem(path + ": " + reader.error().message);
            return true;
        }
        Event event;
        for (std::size_t i = 0; !interrupted(); ++i) {
            if (i % records_between_looks == 0) {
                progress.show("replaying " + path, reader->offset(), segment.bytes().size());
                segment.release(reader->offset());
                journal_.flush();
            }
            const auto item = reader->next(event);
            if (!item) {
                job_.problem(path + ": " + item.error().message);
                return true;
            }
            if (item->kind == wire::JournalItemKind::end) return true;
            if (item->kind == wire::JournalItemKind::torn_tail) {
                note_torn_tail(job_, path + ": offset " + std::to_string(item->offset) + ": torn tail, " +
                                         std::string{item->text});
                return true;
            }
            if (item->kind == wire::JournalItemKind::note && item->note == wire::JournalNote::dropped)
                dropped_ += item->count;
            if (item->kind == wire::JournalItemKind::checkpoint && !session_) {
                if (!begin(path, *item, reader->header().started_unix_ms)) return false;
            } else if (item->kind == wire::JournalItemKind::event && session_) {
                end_ = std::max(end_, event.at);
                if (!is_answer(event.body)) take(path, event);
            }
        }
        return false;
    }
    // Null if the run has not begun.
    const plan::Planner* finish() {
        note_dropped_events(job_, dropped_);
        if (!session_) return nullptr;
        // The recording goes on after the last report.
        if (session_->started() && end_ > session_->now()) (void)session_->run({end_, TickDue{}});
        count_engines(job_, session_->planner());
        return &session_->planner();
    }

private:
    void take(const std::string& path, Event& event) {
        if (auto* set = std::get_if<ScheduleSet>(&event.body); set != nullptr && replaces_schedules_)
            std::erase_if(set->ranges, [](const ScheduleRange& range) { return !range.one_off; });
        if (auto* changed = std::get_if<ConfigChanged>(&event.body))
            std::erase_if(changed->set, [this](const auto& field) { return is_given(field.first); });
        if (!job_.is_baseline) job_.score.take(session_->planner(), event);
        if (const auto fed = session_->run(event); !fed)
            job_.refusals.add(plan::refusal_cause(session_->planner(), event, "refused"), path, 0,
                              fed.error().message);
    }

    // A recorded change of such a field must not undo what the command asks for.
    [[nodiscard]] bool is_given(const std::string& field) const {
        const auto origin = loaded_.origins.find(field);
        if (origin == loaded_.origins.end()) return false;
        return origin->second.kind == Origin::Kind::flag ||
               (origin->second.kind == Origin::Kind::file && job_.options.flags.has_config());
    }

    bool begin(const std::string& path, const wire::JournalItem& checkpoint, std::int64_t unix_ms) {
        const auto recorded = plan::Planner::load(checkpoint.planner_state);
        if (!recorded) {
            job_.problem(path + ": " + recorded.error().message);
            return false;
        }
        if (!choose_config(job_, loaded_, *recorded)) return false;
        session_ = std::make_unique<replay::Session>(loaded_.config.planner, job_.assume,
                                                     loaded_.config.decisions.coordinator());
        const auto warm = [this](const WarmUp& past) { return past.give_to(session_->planner()); };
        if (const auto given = warm_up_for(job_, loaded_).and_then(warm); !given) {
            job_.refuse(given.error().message);
            return false;
        }
        ScheduleSet first = recorded->schedule();
        if (job_.options.flags.has_config() || loaded_.origins.contains("schedules")) {
            if (first.empty() && unix_ms > 0)
                first.clock_offset = std::chrono::round<std::chrono::seconds>(
                    TimePoint{Millis{static_cast<double>(unix_ms)}} - checkpoint.at);
            follow_schedules(*session_, loaded_.config, std::move(first));
            replaces_schedules_ = true;
        } else if (!first.empty()) {
            session_->follow_schedule(std::move(first), {}, {});
        }
        journal_.begin(*session_, header_config(loaded_), checkpoint.at, unix_ms);
        session_->report_to(job_.report);
        return true;
    }

    ReplayJob& job_;
    JournalOut& journal_;
    LoadedConfig loaded_;
    std::unique_ptr<replay::Session> session_;
    TimePoint end_{};
    std::uint64_t dropped_ = 0;
    bool replaces_schedules_ = false;  // the recorded ones, with those of the configuration
};

// Calls `play(path, file)` for each segment in order until it answers false.
template <class Play>
void each_segment(std::vector<OpenSegment>& segments, Play play) {
    for (OpenSegment& segment : segments) {
        const bool more = !interrupted() && play(segment.path, segment.file);
        segment.file.release_all();
        if (!more) return;
    }
}

void retry_journal(ReplayJob& job, JournalOut& journal, std::vector<OpenSegment>& segments) {
    auto loaded = load_for(job, request_without_budget(job, true));
    if (!loaded) return;
    Progress progress;
    Retry retry{job, journal, std::move(*loaded)};
    each_segment(segments, [&](const std::string& path, MappedSegment& segment) {
        return retry.play(path, segment, progress);
    });
    const plan::Planner* planner = retry.finish();
    if (planner != nullptr && !job.is_baseline && job.usage_error == 0) size_journal(job, *planner, segments);
}

// Where deployments share a budget, the arbiter has a journal of its own.
void replay_budget_journals(ReplayJob& job, std::vector<OpenSegment>& segments) {
    replay::BudgetPlayer player;
    each_segment(segments, [&](const std::string& path, MappedSegment& segment) {
        const auto played =
            player.play(segment.bytes(), [&](std::size_t offset) { segment.release(offset); });
        if (!played) job.problem(path + ": " + played.error().message);
        for (std::string& remark : player.take_remarks())
            job.warnings.push_back(path + ": " + std::move(remark));
        if (const auto& d = player.difference()) {
            const std::string where =
                fmt::format("{}: first difference at offset {}, t {:f}", path, d->offset, seconds_of(d->at));
            job.differences.push_back({where, {}, d->recorded, d->replayed});
        }
        return job.differences.empty();
    });
    job.kind = "journal of a shared budget";
    job.notes.push_back(pluralized(player.calls(), "arbiter call"));
    job.effects_verified = player.lines_verified();
}

}  // namespace

void replay_journals(ReplayJob& job) {
    std::vector<OpenSegment> segments = open_journal(job);
    if (is_budget_journal(job)) return replay_budget_journals(job, segments);
    Progress progress;
    replay::JournalPlayer player{job.report};
    player.score_to(job.score);
    each_segment(segments, [&](const std::string& path, MappedSegment& segment) {
        play_segment(job, path, segment, player, progress);
        return job.differences.empty();
    });
    if (player.planner() != nullptr) count_engines(job, *player.planner());
    job.effects_verified = player.effects_verified();
    if (player.saw_other_revision()) job.changed_decisions = player.changed_decisions();
    if (player.effects_unverified() > 0) {
        job.warnings.push_back(pluralized(player.effects_unverified(), "effect") +
                               " not verified because earlier events were dropped");
    }
    note_dropped_events(job, player.events_dropped());
    if (player.planner() != nullptr && job.differences.empty())
        size_journal(job, *player.planner(), segments);
}

// The recorded planner had learned state and a fleet that followed it. So the baseline is a second new run,
// and only the settings differ.
void replay_journals_with_policy(ReplayJob& job, JournalOut& journal) {
    std::vector<OpenSegment> segments = open_journal(job);
    retry_journal(job, journal, segments);
    job.notes.emplace_back("configuration differs from the journal's; verification skipped");
    if (job.usage_error != 0 || !job.options.with_policy || !job.policy) return;
    const ReplayOptions as_recorded;
    ReplayJob baseline = job.baseline(as_recorded);
    JournalOut no_journal{baseline};
    retry_journal(baseline, no_journal, segments);
    job.compare_with(baseline);
}

}  // namespace dynaplan::app
