#include "report/journal_run.hpp"

#include <algorithm>
#include <cmath>
#include <utility>
#include <variant>

namespace dynaplan::report {

namespace {

// The journal of a live planner counts from the Unix epoch, a recording from its start: no recording lasts
// for the thirty years that lie between.
constexpr double live_from_s = 1e9;
constexpr double ms_per_second = 1000.0;

// No clock shows more (proto/step.md). Nearer jumps cost the planner a tick for each interval that passed:
// after a day without a report it goes on afresh, with what its models had learnt.
constexpr double time_most_s = 1e11;
constexpr Seconds pause_most{86'400.0};

bool is_time(TimePoint at) { return std::abs(seconds_of(at)) <= time_most_s; }

std::string segment_name(const wire::JournalHeader& header) {
    return "segment " + std::to_string(header.segment);
}

}  // namespace

void JournalRun::limit_to(double from, double to) {
    place_ = Place::before_period;
    from_ = from;
    to_ = to;
}

void JournalRun::finish() {
    if (collector_ && place_ == Place::before_period) collector_ = Collector::after(*collector_, {});
    if (collector_ && collector_->empty() && to_) planner_.reset();
}

// The time before the period is collected too, because it has the settings and the engines' cards.
bool JournalRun::advance_to(TimePoint at) {
    if (!to_ || !unix_offset_) return true;
    const double unix_s = seconds_of(at) + *unix_offset_;
    if (place_ == Place::before_period && unix_s >= from_) {
        collector_ = Collector::after(*collector_, {});
        place_ = Place::in_period;
    }
    if (unix_s >= *to_) place_ = Place::after_period;
    return place_ != Place::after_period;
}

Result<void> JournalRun::open(std::string_view segment, bool last) {
    reader_.reset();
    if (place_ == Place::after_period) return {};
    auto reader = wire::JournalReader::open(segment);
    if (!reader) return tl::unexpected{reader.error()};
    const wire::JournalHeader& header = reader->header();
    // The same configuration as before was begun with, and may have changed since by events.
    if (!collector_ || header.config_json != config_json_) {
        RunSettings settings;
        settings.set(values_in_json(header.config_json));
        if (collector_) {
            collector_->configure(settings);
        } else {
            collector_.emplace(settings);
        }
        config_json_ = header.config_json;
    }
    program_version_ = header.program_version;
    started_unix_ms_ = header.started_unix_ms;
    last_segment_ = last;
    planner_.reset();
    reader_.emplace(std::move(*reader));
    return {};
}

JournalRun::Status JournalRun::read(std::size_t records) {
    for (std::size_t i = 0; i < records; ++i) {
        if (place_ == Place::after_period) return Status::end;
        const auto item = reader_->next(event_);
        if (!item) return damaged(item.error().message);
        switch (item->kind) {
            case wire::JournalItemKind::event:
                if (!is_time(event_.at))
                    return damaged("journal offset " + std::to_string(item->offset) +
                                   ": event timestamp exceeds 1e11 s");
                if (!advance_to(event_.at)) break;
                collector_->take(event_);
                if (planner_) learn(event_);
                break;
            case wire::JournalItemKind::effect: take_effect(*item); break;
            case wire::JournalItemKind::checkpoint: take_checkpoint(*item); break;
            case wire::JournalItemKind::note:
                notes_.push_back(segment_name(reader_->header()) + ": " +
                                 (item->note == wire::JournalNote::dropped
                                      ? "failed to record " + std::to_string(item->count) +
                                            (item->count == 1 ? " event" : " events")
                                      : std::string{item->text}));
                break;
            case wire::JournalItemKind::torn_tail:
                notes_.push_back(segment_name(reader_->header()) + " ends in a torn record at offset " +
                                 std::to_string(item->offset) +
                                 ": the planner was killed or the disk was full");
                return Status::end;
            case wire::JournalItemKind::end: return Status::end;
        }
    }
    return Status::more;
}

JournalRun::Status JournalRun::damaged(std::string problem) {
    problem_ = std::move(problem);
    return Status::damaged;
}

void JournalRun::take_effect(const wire::JournalItem& item) {
    const auto effect = effects_.read(item.text);
    if (effect && is_time(effect->at)) return collector_->take(*effect, effects_.why());
    if (effects_unread_++ > 0) return;
    notes_.push_back("offset " + std::to_string(item.offset) + ": " +
                     (effect ? "effect timestamp exceeds 1e11 s" : effect.error().message));
}

void JournalRun::take_checkpoint(const wire::JournalItem& item) {
    if (!unix_offset_) {
        const double at = seconds_of(item.at);
        if (at >= live_from_s) {
            unix_offset_ = 0.0;
        } else if (started_unix_ms_ > 0) {
            unix_offset_ = static_cast<double>(started_unix_ms_) / ms_per_second - at;
        }
    }
    // What was known of the engines is only wanted once: later cards come as events.
    if (!last_segment_ && !collector_->empty()) return;
    auto planner = plan::Planner::load(item.planner_state);
    if (!planner) {
        notes_.push_back("failed to load the performance models: " + planner.error().message);
        return;
    }
    for (const Role role : all_roles) {
        collector_->know(role, planner->config().capabilities[role]);
        collector_->know(role, planner->engines().lowest_card(role));
    }
    if (!last_segment_) return;
    planner_.emplace(std::move(*planner));
    learnt_at_ = item.at;
}

// Models learn from reports, and forget with engines. Traffic and studies, which cost far more, teach them
// nothing.
void JournalRun::learn(const Event& event) {
    if (std::holds_alternative<TrafficObserved>(event.body) ||
        std::holds_alternative<SeriesStudied>(event.body)) {
        return;
    }
    if (event.at - learnt_at_ > pause_most) planner_->resume(event.at);
    learnt_at_ = std::max(learnt_at_, event.at);
    (void)planner_->step(event);
}

std::vector<ModelPicture> JournalRun::models() const {
    return planner_ ? picture_of(*planner_) : std::vector<ModelPicture>{};
}

}  // namespace dynaplan::report
