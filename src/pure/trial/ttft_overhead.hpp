// The part of a recorded TTFT that passes and queues do not explain: tokenizing, hops between processes, and
// passes that are scheduled ahead.
//
// Periods of the recording are simulated with their load and number of replicas. The overhead is the median
// difference between the measured and the simulated mean TTFT. Periods with a long queue are left out,
// because a small error in the pass times changes the wait by more than the overhead.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/event.hpp"
#include "sim/config.hpp"

namespace dynaplan::trial {

class TtftOverhead {
public:
    // `at` is the time since the recording's start.
    void take(const Event&, Seconds at);

    // `engine` is that of the role that prefills in `mode`. `like` has the requests of the recording and its
    // hit rate. Empty if too few first tokens were measured without a queue.
    [[nodiscard]] std::optional<Seconds> estimate(Mode mode, const sim::EngineConfig& engine,
                                                  const sim::TrafficConfig& like, bool ranks_in_step) const;

private:
    struct Mean {
        double sum = 0.0;
        double count = 0.0;
        [[nodiscard]] double value() const { return count > 0.0 ? sum / count : 0.0; }
    };
    // The closest to the client comes first, apart from Prometheus, whose windows are long.
    enum Source : std::uint8_t { frontend, engines, prometheus };
    struct Period {
        std::array<Mean, 3> ttft_s{};                                   // by source
        std::map<std::pair<std::string, std::int64_t>, Mean> queues{};  // of each worker and rank
        Mean in_front{};                                                // requests that wait for an engine
        PerRole<std::set<std::string>> workers{};

        // Without a count if there is none, or if a queue explains much of it.
        [[nodiscard]] Mean usable_ttft_s() const;
    };
    Period& period_at(Seconds at);

    std::map<std::int64_t, Period> periods_;  // by their number
};

}  // namespace dynaplan::trial
