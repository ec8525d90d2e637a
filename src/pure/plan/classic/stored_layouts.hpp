// The layouts of state that the rules of release 0.1.0 kept. Checkpoints without length prefixes have these
// fields, and a reader has to know their sizes to reach the fields that follow.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/units.hpp"

namespace dynaplan::plan {

struct StoredLengths {
    std::vector<double> counts;
    std::vector<std::array<double, 3>> pieces;
    std::int64_t ignored = 0;
    template <class Archive>
    void archive(Archive& a) {
        a(counts, pieces, ignored);
    }
};

struct StoredTrend {
    bool seen_nonzero = false;
    std::array<std::uint64_t, 2> points_and_last{};
    std::array<std::vector<double>, 2> values_and_history;
    std::array<std::pair<std::array<std::int64_t, 2>, std::array<std::vector<double>, 2>>, 4> horizons;
    template <class Archive>
    void archive(Archive& a) {
        a(seen_nonzero, points_and_last, values_and_history, horizons);
    }
};

struct StoredDispersion {
    std::int64_t steps = 0;
    std::optional<double> last;
    double value = 0.0;
    template <class Archive>
    void archive(Archive& a) {
        a(steps, last, value);
    }
};

struct StoredLengthShift {
    std::array<double, 2> window{};
    std::vector<std::array<double, 2>> latest;
    std::optional<double> read;
    template <class Archive>
    void archive(Archive& a) {
        a(window, latest, read);
    }
};

struct StoredArrivals {
    StoredTrend trend;
    std::array<double, 3> requests{};
    std::optional<TimePoint> at_step;
    double arrived_at_step = 0.0;
    std::optional<double> arrived_at_reading;
    TimePoint since_reading{};
    std::optional<double> work_per_request;
    std::int64_t steps = 0;
    std::vector<double> rates;
    std::array<StoredDispersion, 2> dispersions;
    std::array<double, 5> tokens{};
    std::array<StoredLengthShift, 2> shifts;
    template <class Archive>
    void archive(Archive& a) {
        a(trend, requests, at_step, arrived_at_step, arrived_at_reading, since_reading, work_per_request,
          steps, rates, dispersions, tokens, shifts);
    }
};

struct StoredLiveNeed {
    StoredArrivals arrivals;
    std::array<double, 2> service{};
    bool counts_whole = false;
    double waited = 0.0;
    std::optional<TimePoint> looked_at;
    std::vector<double> burstiness;
    double queue_burstiness = 0.0;
    template <class Archive>
    void archive(Archive& a) {
        a(arrivals, service, counts_whole, waited, looked_at, burstiness, queue_burstiness);
    }
};

}  // namespace dynaplan::plan
