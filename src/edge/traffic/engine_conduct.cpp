#include "traffic/engine_conduct.hpp"

#include <algorithm>

namespace dynaplan::traffic {

namespace {

constexpr Seconds probe_recovery{30.0};  // a probe succeeds again within this time after the queue has gone
constexpr Seconds longest_hang{60.0};    // of a busy engine whose pages were prompt so far

}  // namespace

void EngineConduct::note_page(bool has_requests, Seconds now) {
    gap_ = only_late_ ? now - read_at_.value_or(now) : Seconds{};
    read_at_ = now_ = now;
    if (has_requests) worked_at_ = now;
    only_late_ = true;
    refuses_ = silent_ = false;
}

void EngineConduct::note_failure(ScrapeResult result, Seconds now) {
    now_ = now;
    only_late_ = only_late_ && result == ScrapeResult::timeout;
    refuses_ = result == ScrapeResult::refused || result == ScrapeResult::unavailable;
    silent_ = result == ScrapeResult::timeout || result == ScrapeResult::unreachable;
}

// An engine that has never been ready only warms up.
bool EngineConduct::works() const {
    if (!(was_ready_ || initial_) || !only_late_ || !worked_at_) return false;
    return now_ - *worked_at_ <
           (worked_at_ == read_at_ ? std::max(longest_hang, 2.0 * gap_) : probe_recovery);
}

bool EngineConduct::loads(bool probed, bool sibling_answered) const {
    if (has_answered()) return !probed && refuses_;  // its container has restarted
    return (sibling_answered && refuses_) || (!probed && !initial_ && !silent_);
}

std::optional<bool> EngineConduct::serves(const port::ScrapeTarget& target, bool sibling_answered) const {
    if (target.state == port::PodState::unready && !target.lacks_pods && works()) return true;
    if (target.state == port::PodState::ready && loads(target.probed, sibling_answered)) return false;
    return std::nullopt;
}

}  // namespace dynaplan::traffic
