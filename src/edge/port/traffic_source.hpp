// Who knows the traffic of the fleet: asked for a window when the core wants it, it answers once, in bounded
// time, that the traffic is known, idle or unknown, and why (cases A01, A02).
//
// The loop's thread. An answer comes from the loop, never from within ask(), and `within` after the question
// at the latest. One question is open at a time: a newer one takes its place, and the older one's answer
// never comes. With the source its question goes too.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/reading.hpp"
#include "core/traffic.hpp"
#include "core/units.hpp"

namespace dynaplan::port {

struct TrafficQuestion {
    Seconds window{0.0};  // the traffic of the last so many seconds
    Seconds within{0.0};  // a later answer is of no use
};

struct TrafficAnswer {
    Reading<Traffic> traffic = Reading<Traffic>::unknown();
    std::string reason;                // of an unknown reading: one line
    std::vector<std::string> remarks;  // what an operator should know of a reading that counts all the same
    double unmeasured_requests = 0.0;  // counted, while the reading is unknown for lack of lengths

    static TrafficAnswer unknown(std::string why, double requests = 0.0) {
        TrafficAnswer answer;
        answer.unmeasured_requests = requests;
        answer.reason = std::move(why);
        return answer;
    }
};

// What a source has asked others, and what came of it.
struct TrafficCounts {
    std::map<std::string, std::uint64_t, std::less<>> requests;  // by result: answered, late, refused, ...
    // From the question to the answer, whatever it said.
    static constexpr std::array<double, 7> time_bounds_s{0.01, 0.05, 0.1, 0.25, 0.5, 1.0, 2.0};
    std::array<std::uint64_t, time_bounds_s.size() + 1> time_counts{};
    double time_sum_s = 0.0;
    // Fields of the configuration that were to select series, and have never matched one (case A04).
    std::vector<std::string> never_matched;

    void request(std::string_view result) { ++requests[std::string{result}]; }
    void answered_after(Seconds time) {
        const auto bound = std::lower_bound(time_bounds_s.begin(), time_bounds_s.end(), time.count());
        ++time_counts[static_cast<std::size_t>(bound - time_bounds_s.begin())];
        time_sum_s += time.count();
    }
};

class TrafficSource {
public:
    using Done = std::function<void(const TrafficAnswer&)>;

    TrafficSource() = default;
    virtual ~TrafficSource() = default;
    TrafficSource(const TrafficSource&) = delete;
    TrafficSource& operator=(const TrafficSource&) = delete;

    virtual void ask(const TrafficQuestion&, Done) = 0;
    // For people: "Prometheus at http://127.0.0.1:9090, metrics of the frontend".
    [[nodiscard]] virtual std::string description() const = 0;
    [[nodiscard]] virtual const TrafficCounts& counts() const = 0;
};

}  // namespace dynaplan::port
