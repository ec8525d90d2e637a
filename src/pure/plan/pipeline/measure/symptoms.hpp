// The last minute of symptoms, and of what the engines served meanwhile.
#pragma once

#include <array>
#include <vector>

#include "core/role.hpp"
#include "core/stages.hpp"

namespace dynaplan::plan::pipeline {

inline constexpr std::array all_symptoms{Symptom::rejections, Symptom::queue, Symptom::late_requests,
                                         Symptom::saturation, Symptom::traffic_count};

// A gateway shows these at once, and they keep requests from the engines.
constexpr bool at_the_gateway(Symptom s) { return s == Symptom::rejections || s == Symptom::queue; }

struct Levels {
    std::array<double, all_symptoms.size()> values{};
    [[nodiscard]] double& operator[](Symptom s) { return values[static_cast<std::size_t>(s)]; }
    [[nodiscard]] double operator[](Symptom s) const { return values[static_cast<std::size_t>(s)]; }
    template <class Archive>
    void archive(Archive& a) {
        a(values);
    }
};

// One measuring interval, or the mean of several.
struct Observation {
    double seconds = 0.0;
    double served = 0.0;         // requests, summed
    double rejected = 0.0;       // the same
    double queue_growth = 0.0;   // requests per second
    double steady_growth = 0.0;  // the part of it that several reports of one interval show
    Levels level;
    PerRole<double> tokens_per_s;  // unlike the load, this does not depend on learned limits
    PerRole<double> utilization;   // served load per ready engine

    [[nodiscard]] double requests() const { return served + rejected; }
    template <class Archive>
    void archive(Archive& a) {
        a(seconds, served, rejected, queue_growth, steady_growth, level, tokens_per_s, utilization);
    }
};

class SymptomWindow {
public:
    void add(const Observation&);
    // Forgets the intervals before the last `seconds`.
    void keep_last(double seconds);
    void scale_utilization(Role, double factor);

    // The mean over the last `seconds`, and at least over the last interval. Shares are weighted by requests.
    [[nodiscard]] Observation mean(double seconds) const;
    // The highest levels within that time, as means over swing_window_s.
    [[nodiscard]] Levels peak(double seconds) const;
    // The utilization within the last `seconds`, weighted by the level of the symptom.
    [[nodiscard]] double utilization_with(Symptom, Role, double seconds) const;
    // The growth of the queue that most of the last `seconds` show, and at least 2 reports. A gauge that
    // has jumped shows none.
    [[nodiscard]] double steady_queue_growth(double seconds) const;
    // How far the queue is below its highest level of the last `seconds`.
    [[nodiscard]] double queue_fall(double seconds) const;

    template <class Archive>
    void archive(Archive& a) {
        a(intervals_);
        if constexpr (Archive::reading) sum_up();
    }

private:
    // The position of the oldest interval within the last `seconds`.
    [[nodiscard]] std::size_t first_within(double seconds) const;

    [[nodiscard]] Observation mean_of(std::size_t first, std::size_t end) const;
    void sum_up();

    std::vector<Observation> intervals_;  // oldest first
    // The two means that each tick asks for many times.
    Observation last_;
    Observation all_;
};

}  // namespace dynaplan::plan::pipeline
