// Paces the elections of one process, so that together they send about 3 requests a second. No I/O or clock.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "core/units.hpp"

namespace dynaplan::connector {

class LeaseGroup {
public:
    using Member = std::uint64_t;

    // `wake` must lead to a poll of the member's election, but not within the call.
    [[nodiscard]] Member join(std::function<void()> wake);
    void leave(Member member) { members_.erase(member); }

    // The time in which every member can send one request.
    [[nodiscard]] Seconds round() const;
    // A time for a standby's next read. The reads are evenly spaced, so that one soon finds a release.
    [[nodiscard]] TimePoint reserve_read(TimePoint earliest, TimePoint latest);
    // The same for a leader's next renewal, so that one soon finds that the Leases were deleted.
    [[nodiscard]] TimePoint reserve_renewal(TimePoint earliest, TimePoint latest);

    // A leader has found its Lease deleted. The others may be gone too, so every leader renews.
    void note_deletion(TimePoint now);
    [[nodiscard]] std::uint64_t deletions() const { return deletions_; }

    // An election stores here until when another process holds its Lease.
    [[nodiscard]] std::shared_ptr<TimePoint> track_holder();
    // Whether another process holds any of the Leases.
    [[nodiscard]] bool has_peer(TimePoint now) const;

    // A process that stops releases all of its Leases, so every standby reads again.
    void note_release();
    [[nodiscard]] std::uint64_t releases() const { return releases_; }

private:
    void wake_all() const;

    std::map<Member, std::function<void()>> members_;
    Member next_member_ = 0;
    TimePoint last_read_{};  // the latest that is reserved
    TimePoint last_renewal_{};
    std::uint64_t releases_ = 0;
    std::uint64_t deletions_ = 0;
    TimePoint same_deletion_until_{};
    std::vector<std::weak_ptr<const TimePoint>> held_until_;
};

}  // namespace dynaplan::connector
