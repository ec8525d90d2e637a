// The entries of a recording in the order in which they are replayed, with times from its first report.
//
// Files are merged by time. Within a file up to two seconds of disorder is sorted; an entry that is later
// than that is counted and taken at the earliest time that is not past yet. Times that lie apart from the
// rest by more than a week are a wrong clock, not a quiet fleet: the stretch with the most entries is kept,
// the others are refused (`time_jump`), since each interval between would have to be run tick by tick.
// So are lone reports whose time is far from that of their neighbors in the file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/event.hpp"
#include "core/units.hpp"
#include "replay/recording.hpp"
#include "replay/trace_roles.hpp"

namespace dynaplan::replay {

inline constexpr Seconds disorder_max{2.0};
inline constexpr Seconds gap_max{7.0 * 86'400.0};

class Timeline {
public:
    // Engines without a role, or of a role that the mode does not have, are refused here. The recording has
    // to outlive the timeline.
    Timeline(Recording&, const RoleTable&, Mode, Spool merged = {});
    Timeline(const Timeline&) = delete;
    Timeline& operator=(const Timeline&) = delete;

    [[nodiscard]] std::size_t size() const { return size_; }
    // Fills `out`, which is reused: an FPM that follows an FPM allocates nothing once `out` has room for its
    // worker_id. Access is sequential: going back reads from the start again.
    void event(std::size_t i, Event& out) const;

    [[nodiscard]] std::uint64_t passes() const { return passes_; }
    [[nodiscard]] std::uint64_t late() const { return late_; }           // beyond disorder_max
    [[nodiscard]] std::int64_t origin_ms() const { return origin_ms_; }  // time 0, milliseconds since 1970
    // Set if the times look like Unix times in a unit other than milliseconds.
    [[nodiscard]] std::optional<std::string> unit_warning() const;

private:
    struct Source;

    std::vector<Source> survey();
    void merge(std::vector<Source> sources);
    std::optional<double> place(const RecordedEntry&, Source&);

    Recording& recording_;
    std::vector<std::optional<Role>> roles_;  // by engine; empty if the engine is refused
    Spool merged_;                            // each record is a time and a RecordedEntry
    std::size_t size_ = 0;
    mutable Spool::Reader reader_ = merged_.read();
    mutable std::size_t next_ = SIZE_MAX;  // the index that reader_ is at
    mutable wire::StepLineParser parser_;
    std::int64_t origin_ms_ = 0;
    std::int64_t last_ms_ = 0;
    std::uint64_t passes_ = 0;
    std::uint64_t late_ = 0;
};

}  // namespace dynaplan::replay
