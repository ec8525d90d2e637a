#include "trial/score_card.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <vector>

namespace dynaplan::trial {

namespace {

bool explains(const TickNote& note) {
    if (note.held) return true;
    return std::ranges::any_of(all_roles, [&](Role role) {
        return (note.load[role] && names_obstacle(*note.load[role])) ||
               (note.throughput[role] && names_obstacle(*note.throughput[role]));
    });
}

// Whether nothing was done in a stretch, and nothing said about why.
std::vector<bool> silent_stretches(const sim::Fleet& fleet, const Course& course,
                                   std::span<const TickNote> notes) {
    std::vector<bool> silent(course.stretches.size(), true);
    const auto speak = [&](TimePoint at) {
        if (const std::size_t i = course.place(at); i < silent.size()) silent[i] = false;
    };
    for (const TickNote& note : notes) {
        if (explains(note)) speak(note.at);
    }
    for (const sim::TargetChange& change : fleet.book().targets()) speak(change.at);
    for (std::size_t i = 0; i < silent.size(); ++i) {
        const Stretch& s = course.stretches[i];
        for (const Role role : all_roles) {
            if (s.serving[role] < s.target[role]) silent[i] = false;
        }
    }
    return silent;
}

void add_reasons_while_late(std::map<Reason, Seconds>& time, std::optional<Reason>& last,
                            const Course& course, std::span<const TickNote> notes) {
    std::size_t next = 0;
    TimePoint end = course.begin_of(0);
    for (const Stretch& s : course.stretches) {
        for (end += course.stretch; next < notes.size() && notes[next].at < end; ++next) {
            const TickNote& note = notes[next];
            std::optional<Reason> said;
            for (const auto& reason :
                 {note.load.prefill, note.load.decode, note.throughput.prefill, note.throughput.decode}) {
                if (!reason || *reason == Reason::disabled) continue;
                if (!said || (names_obstacle(*reason) && !names_obstacle(*said))) said = reason;
            }
            if (said) last = said;
        }
        const bool starting = s.serving.prefill < s.target.prefill || s.serving.decode < s.target.decode;
        if (last && s.breach()) time[starting ? Reason::scaling_in_progress : *last] += course.stretch;
    }
}

}  // namespace

bool names_obstacle(Reason reason) {
    switch (reason) {
        case Reason::disabled:
        case Reason::no_change:
        case Reason::scale_up:
        case Reason::scale_down:
        case Reason::scale:
        case Reason::scale_down_capped_by_throughput:
        case Reason::scale_down_refused_consolidation:
        case Reason::set_lower_bound:
        case Reason::minimum_applied:
        case Reason::floor_applied: return false;
        default: return true;
    }
}

void Scorer::add(const sim::Fleet& fleet, const Course& part, std::span<const TickNote> notes) {
    add_reasons_while_late(card_.above_target_by_reason, last_reason_, part, notes);
    const std::vector<bool> silent = silent_stretches(fleet, part, notes);
    for (std::size_t i = 0; i < part.stretches.size(); ++i) {
        const bool breach = part.stretches[i].breach();
        if (breach) card_.above_target += part.stretch;
        hold_ = breach && silent[i] ? hold_ + part.stretch : Seconds{0.0};
        card_.silent_hold = std::max(card_.silent_hold, hold_);
    }
}

ScoreCard Scorer::card(const sim::Fleet& fleet, TimePoint end) const {
    constexpr double hour = 3600.0;
    ScoreCard card = card_;
    card.requests = fleet.scores(fleet.config().start, end);
    card.length = end - fleet.config().start;
    card.gpu_hours = card.requests.gpu_time.count() / hour;
    if (card.length.count() > 0.0) {
        card.goodput = static_cast<double>(card.requests.good) / card.length.count();
        const std::int64_t reversals = card.requests.reversals.prefill + card.requests.reversals.decode;
        card.reversals_per_hour = static_cast<double>(reversals) * hour / card.length.count();
    }
    if (card.gpu_hours > 0.0)
        card.goodput_per_gpu = static_cast<double>(card.requests.good) / card.requests.gpu_time.count();
    card.actions = static_cast<std::int64_t>(fleet.book().targets().size());
    return card;
}

ScoreCard score(const sim::Fleet& fleet, const Course& course, std::span<const TickNote> notes,
                TimePoint end) {
    Scorer scorer;
    scorer.add(fleet, course, notes);
    return scorer.card(fleet, end);
}

}  // namespace dynaplan::trial
