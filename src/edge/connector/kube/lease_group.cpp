#include "connector/kube/lease_group.hpp"

#include <algorithm>
#include <utility>

namespace dynaplan::connector {

namespace {

constexpr double requests_per_second = 3.0;
// For all leaders to renew. The missing Leases that they find meanwhile start no further round.
constexpr Seconds recreation_time{3.0};

TimePoint reserve(TimePoint& last, TimePoint earliest, TimePoint latest) {
    const TimePoint at = std::min(std::max(earliest, last + Seconds{1.0 / requests_per_second}), latest);
    last = std::max(last, at);
    return at;
}

}  // namespace

LeaseGroup::Member LeaseGroup::join(std::function<void()> wake) {
    members_.emplace(next_member_, std::move(wake));
    return next_member_++;
}

Seconds LeaseGroup::round() const {
    return Seconds{static_cast<double>(members_.size()) / requests_per_second};
}

TimePoint LeaseGroup::reserve_read(TimePoint earliest, TimePoint latest) {
    return reserve(last_read_, earliest, latest);
}

TimePoint LeaseGroup::reserve_renewal(TimePoint earliest, TimePoint latest) {
    return reserve(last_renewal_, earliest, latest);
}

void LeaseGroup::note_deletion(TimePoint now) {
    if (now < same_deletion_until_) return;
    same_deletion_until_ = now + recreation_time;
    ++deletions_;
    wake_all();
}

std::shared_ptr<TimePoint> LeaseGroup::track_holder() {
    std::erase_if(held_until_, [](const auto& until) { return until.expired(); });
    auto until = std::make_shared<TimePoint>();
    held_until_.emplace_back(until);
    return until;
}

bool LeaseGroup::has_peer(TimePoint now) const {
    return std::ranges::any_of(held_until_, [now](const auto& tracked) {
        const auto until = tracked.lock();
        return until && now < *until;
    });
}

void LeaseGroup::note_release() {
    ++releases_;
    last_read_ = {};
    wake_all();
}

void LeaseGroup::wake_all() const {
    for (const auto& [member, wake] : members_) wake();
}

}  // namespace dynaplan::connector
