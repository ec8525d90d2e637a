// Journals: verified, or replayed under another configuration.
#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "app/cli/replay/command_replay_job.hpp"
#include "app/config/config_describe.hpp"
#include "app/input/mapped_segment.hpp"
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

// By the number in the header; a file that has none readable comes last and is reported when it is opened.
std::vector<InputFile*> in_order(ReplayJob& job) {
    std::vector<InputFile*> segments;
    for (InputFile& input : job.inputs) segments.push_back(&input);
    std::ranges::stable_sort(segments, {}, [](const InputFile* input) {
        const auto reader = wire::JournalReader::open(input->head());
        return reader ? reader->header().segment : UINT64_MAX;
    });
    return segments;
}

void count_engines(ReplayJob& job, const plan::Planner& planner) {
    job.policy = plan::StoredState::policy_name(planner);
    job.runs_with(planner.config());
    for (const Role role : all_roles)
        job.engines[role] = static_cast<std::int64_t>(planner.engines().known(role));
}

void play_segment(ReplayJob& job, const InputFile& input, MappedSegment& segment,
                  replay::JournalPlayer& player, Progress& progress) {
    using Status = replay::JournalPlayer::Status;
    if (const auto opened = player.open(segment.bytes()); !opened)
        return job.problem(input.path() + ": " + opened.error().message);
    Status status = Status::more;
    while (status == Status::more && !interrupted()) {
        status = player.play(records_between_looks);
        segment.release(player.offset());
        progress.show("replaying " + input.path(), player.offset(), segment.bytes().size());
    }
    for (std::string& remark : player.take_remarks())
        job.warnings.push_back(input.path() + ": " + std::move(remark));
    if (status == Status::torn) job.warnings.push_back(input.path() + ": " + player.problem());
    if (status == Status::damaged) job.problem(input.path() + ": " + player.problem());
    if (status == Status::diverged) {
        const replay::Divergence& d = player.divergence();
        job.differences.push_back(
            {fmt::format("{}: first difference at offset {}, t {:.9g} (event at offset {})", input.path(),
                         d.offset, seconds_of(d.at), d.event_offset),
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
    bool play(const InputFile& input, MappedSegment& segment, Progress& progress) {
        auto reader = wire::JournalReader::open(segment.bytes());
        if (!reader) {
            job_.problem(input.path() + ": " + reader.error().message);
            return true;
        }
        Event event;
        for (std::size_t i = 0; !interrupted(); ++i) {
            if (i % records_between_looks == 0) {
                progress.show("replaying " + input.path(), reader->offset(), segment.bytes().size());
                segment.release(reader->offset());
                journal_.flush();
            }
            const auto item = reader->next(event);
            if (!item) {
                job_.problem(input.path() + ": " + item.error().message);
                return true;
            }
            if (item->kind == wire::JournalItemKind::end) return true;
            if (item->kind == wire::JournalItemKind::torn_tail) {
                job_.warnings.push_back(input.path() + ": offset " + std::to_string(item->offset) +
                                        ": torn tail, " + std::string{item->text});
                return true;
            }
            if (item->kind == wire::JournalItemKind::checkpoint && !session_) {
                if (!begin(input, *item, reader->header().started_unix_ms)) return false;
            } else if (item->kind == wire::JournalItemKind::event && session_ && !is_answer(event.body)) {
                if (auto* set = std::get_if<ScheduleSet>(&event.body); set != nullptr && replaces_schedules_)
                    std::erase_if(set->ranges, [](const ScheduleRange& range) { return !range.one_off; });
                if (const auto fed = session_->run(event); !fed)
                    job_.refusals.add(plan::refusal_cause(session_->planner(), event, "refused"),
                                      input.path(), 0, fed.error().message);
            }
        }
        return false;
    }
    void finish() {
        if (session_) count_engines(job_, session_->planner());
    }

private:
    bool begin(const InputFile& input, const wire::JournalItem& checkpoint, std::int64_t unix_ms) {
        const auto recorded = plan::Planner::load(checkpoint.planner_state);
        if (!recorded) {
            job_.problem(input.path() + ": " + recorded.error().message);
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
    bool replaces_schedules_ = false;  // the recorded ones, with those of the configuration
};

// Calls `play(input, segment)` for each segment in order until it answers false.
template <class Play>
void each_segment(ReplayJob& job, Play play) {
    const std::vector<InputFile*> segments = in_order(job);
    if (const auto first = wire::JournalReader::open(segments.front()->head()))
        job.report.set_origin(first->header().started_unix_ms);
    for (InputFile* input : segments) {
        if (interrupted()) return;
        const auto began = Clock::now();
        auto bytes = MappedSegment::open(*input);
        job.read_time += Clock::now() - began;
        if (!bytes) job.problem(bytes.error().message);
        if (bytes && !play(*input, *bytes)) return;
    }
}

// Where deployments share a budget, the arbiter has a journal of its own.
void replay_budget_journals(ReplayJob& job) {
    replay::BudgetPlayer player;
    each_segment(job, [&](const InputFile& input, MappedSegment& segment) {
        const auto played =
            player.play(segment.bytes(), [&](std::size_t offset) { segment.release(offset); });
        if (!played) job.problem(input.path() + ": " + played.error().message);
        for (std::string& remark : player.take_remarks())
            job.warnings.push_back(input.path() + ": " + std::move(remark));
        if (const auto& d = player.difference()) {
            const std::string where = fmt::format("{}: first difference at offset {}, t {:f}", input.path(),
                                                  d->offset, seconds_of(d->at));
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
    if (std::ranges::any_of(job.inputs,
                            [](const InputFile& input) { return replay::is_budget_journal(input.head()); }))
        return replay_budget_journals(job);
    Progress progress;
    replay::JournalPlayer player{job.report};
    each_segment(job, [&](const InputFile& input, MappedSegment& segment) {
        play_segment(job, input, segment, player, progress);
        return job.differences.empty();
    });
    if (player.planner() != nullptr) count_engines(job, *player.planner());
    job.effects_verified = player.effects_verified();
    if (player.saw_other_revision()) job.changed_decisions = player.changed_decisions();
    if (player.effects_unverified() > 0) {
        job.warnings.push_back(pluralized(player.effects_unverified(), "effect") +
                               " not verified because earlier events were dropped");
    }
}

void replay_journals_with_policy(ReplayJob& job, JournalOut& journal) {
    auto loaded = load_for(job, request_for(job, true));
    if (!loaded) return;
    Progress progress;
    Retry retry{job, journal, std::move(*loaded)};
    each_segment(job, [&](const InputFile& input, MappedSegment& segment) {
        return retry.play(input, segment, progress);
    });
    job.notes.emplace_back("configuration differs from the journal's; verification skipped");
    retry.finish();
}

}  // namespace dynaplan::app
