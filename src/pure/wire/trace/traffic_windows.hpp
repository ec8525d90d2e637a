// Requests of a trace, in any order, into the windows of traffic that a planner would have read: arrivals
// counted, mean lengths (specification, traffic and profiles 4.6; case A03). One request is counted where it
// arrived; those of a row that tells several come one after the other, evenly, the first at its start.
//
// Bounded: at most `windows_max` windows, whatever the times say. Where a trace would need more, a wrong time
// stands in it: the stretch that holds the most requests is kept, the others are counted as far off.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "core/traffic.hpp"
#include "core/units.hpp"
#include "wire/trace/request_trace.hpp"

namespace dynaplan::wire {

// Windows in which nobody came. April's planner leaves them out, which presses the time of a trace together;
// August's feeds them.
enum class EmptyWindows : std::uint8_t { left_out, zeros };

// The last window, when the trace ends inside it: half a window of requests looks like traffic that halves,
// and is the last that a predictor hears before it has to forecast. April's and August's planners feed it.
enum class CutWindow : std::uint8_t { left_out, as_it_is };

struct WindowRules {
    EmptyWindows empty = EmptyWindows::zeros;
    CutWindow cut = CutWindow::left_out;
};

struct WindowedTraffic {
    std::vector<Traffic> windows;  // in time; `num_req` 0 has lengths of 0
    double requests = 0.0;         // in these windows
    double requests_far_off = 0.0;
    double requests_cut = 0.0;  // in a last window that was left out
    TimePoint first{};          // the first arrival, of those not far off
    TimePoint last{};           // the last one
};

class TrafficWindows {
public:
    // A year of half minutes, eleven days of seconds; 200 MB at worst.
    static constexpr std::size_t windows_max_default = 1'000'000;

    // Windows lie at multiples of the interval (a millisecond or more) from `origin` on, on both sides of it.
    explicit TrafficWindows(Seconds interval, TimePoint origin = TimePoint{},
                            std::size_t windows_max = windows_max_default);

    void add(const Arrivals& arrivals);

    [[nodiscard]] WindowedTraffic finish(const WindowRules& rules) const;

private:
    struct Sums {
        double requests = 0.0;
        double isl = 0.0;  // tokens
        double osl = 0.0;
        TimePoint first{};
        TimePoint last{};
        TimePoint told_until{};  // up to here the trace tells of this window
    };
    using Windows = std::map<std::int64_t, Sums>;
    struct Stretch {
        Windows::const_iterator begin;
        Windows::const_iterator end;
    };

    [[nodiscard]] std::int64_t window_of(TimePoint at) const;
    [[nodiscard]] TimePoint start_of(std::int64_t window) const;
    bool add_to(std::int64_t window, const Arrivals& part, TimePoint told_until);
    [[nodiscard]] Traffic traffic_of(const Sums& sums) const;
    void spread(const Arrivals& row);
    [[nodiscard]] Stretch best_stretch() const;
    [[nodiscard]] bool is_cut(Windows::const_iterator last) const;

    Seconds interval_;
    TimePoint origin_;
    std::int64_t windows_max_;
    Windows windows_;
    double requests_without_window_ = 0.0;
};

}  // namespace dynaplan::wire
