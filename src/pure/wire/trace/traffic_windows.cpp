#include "wire/trace/traffic_windows.hpp"

#include <algorithm>
#include <cmath>

#include "core/assert.hpp"

namespace dynaplan::wire {

TrafficWindows::TrafficWindows(Seconds interval, TimePoint origin, std::size_t windows_max)
    : interval_{interval}, origin_{origin}, windows_max_{static_cast<std::int64_t>(windows_max)} {
    constexpr Seconds interval_min{0.001};
    DYNAPLAN_ASSERT(interval >= interval_min && windows_max > 0);
}

std::int64_t TrafficWindows::window_of(TimePoint at) const {
    return static_cast<std::int64_t>(std::floor((at - origin_) / interval_));
}

TimePoint TrafficWindows::start_of(std::int64_t window) const {
    return origin_ + static_cast<double>(window) * interval_;
}

void TrafficWindows::add(const Arrivals& arrivals) {
    if (arrivals.length > Seconds{0.0}) {
        spread(arrivals);
    } else if (!add_to(window_of(arrivals.at), arrivals, arrivals.at)) {
        requests_without_window_ += arrivals.requests;
    }
}

// False where there is no room for another window.
bool TrafficWindows::add_to(std::int64_t window, const Arrivals& part, TimePoint told_until) {
    auto found = windows_.find(window);
    if (found == windows_.end()) {
        if (static_cast<std::int64_t>(windows_.size()) == windows_max_) return false;
        found = windows_.emplace(window, Sums{0.0, 0.0, 0.0, part.at, part.at, told_until}).first;
    }
    Sums& sums = found->second;
    sums.requests += part.requests;
    sums.isl += part.requests * part.isl;
    sums.osl += part.requests * part.osl;
    sums.first = std::min(sums.first, part.at);
    sums.last = std::max(sums.last, part.at);
    sums.told_until = std::max(sums.told_until, told_until);
    return true;
}

// Request k of n comes at k/n of the row's time.
void TrafficWindows::spread(const Arrivals& row) {
    const TimePoint row_end = row.at + row.length;
    double before = 0.0;  // requests that came before the window
    Arrivals part = row;
    for (std::int64_t window = window_of(row.at); part.at < row_end; ++window) {
        const TimePoint window_end = start_of(window + 1);
        double by_then = row.requests;
        if (window_end < row_end) {
            by_then = std::min(std::ceil(row.requests * (window_end - row.at) / row.length), row.requests);
        }
        part.requests = by_then - before;
        if (!add_to(window, part, std::min(window_end, row_end))) {
            requests_without_window_ += row.requests - before;
            return;
        }
        before = by_then;
        part.at = window_end;
    }
}

// All windows, or as many as are allowed together, where the most requests are.
TrafficWindows::Stretch TrafficWindows::best_stretch() const {
    Stretch best{windows_.begin(), windows_.begin()};
    double most = -1.0;
    double inside = 0.0;
    auto begin = windows_.begin();
    for (auto end = windows_.begin(); end != windows_.end();) {
        inside += end->second.requests;
        for (; end->first - begin->first >= windows_max_; ++begin) inside -= begin->second.requests;
        ++end;
        if (inside < most) continue;
        most = inside;
        best = {begin, end};
    }
    return best;
}

// At the pace of the window before it, more than three requests are missing at its end. By chance so many
// fail to come in one trace of twenty.
bool TrafficWindows::is_cut(Windows::const_iterator last) const {
    constexpr double missing_max = 3.0;
    const auto before = windows_.find(last->first - 1);
    if (before == windows_.end()) return false;
    const Seconds untold = start_of(last->first + 1) - last->second.told_until;
    return before->second.requests * (untold / interval_) > missing_max;
}

Traffic TrafficWindows::traffic_of(const Sums& sums) const {
    Traffic traffic;
    traffic.duration = interval_;
    if (sums.requests > 0.0) {
        traffic.num_req = sums.requests;
        traffic.isl = sums.isl / sums.requests;
        traffic.osl = sums.osl / sums.requests;
    }
    return traffic;
}

WindowedTraffic TrafficWindows::finish(const WindowRules& rules) const {
    WindowedTraffic out;
    out.requests_far_off = requests_without_window_;
    if (windows_.empty()) return out;
    const auto [begin, end] = best_stretch();
    for (auto it = windows_.begin(); it != begin; ++it) out.requests_far_off += it->second.requests;
    for (auto it = end; it != windows_.end(); ++it) out.requests_far_off += it->second.requests;

    const auto last = std::prev(end);
    out.first = begin->second.first;
    out.last = last->second.last;
    const bool leaves_last = rules.cut == CutWindow::left_out && is_cut(last);
    if (leaves_last) out.requests_cut = last->second.requests;

    std::int64_t next = begin->first;
    for (auto it = begin; it != (leaves_last ? last : end); ++it) {
        const auto& [window, sums] = *it;
        if (rules.empty == EmptyWindows::left_out && sums.requests == 0.0) continue;
        for (; rules.empty == EmptyWindows::zeros && next < window; ++next)
            out.windows.push_back(traffic_of(Sums{}));
        next = window + 1;
        out.windows.push_back(traffic_of(sums));
        out.requests += sums.requests;
    }
    return out;
}

}  // namespace dynaplan::wire
