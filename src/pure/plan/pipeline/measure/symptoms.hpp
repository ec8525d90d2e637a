// The last minute of symptoms, and of what the engines served meanwhile.
#pragma once

#include <array>
#include <vector>

#include "core/role.hpp"
#include "core/stages.hpp"

namespace dynaplan::plan::pipeline {

inline constexpr std::array all_symptoms{Symptom::rejections, Symptom::queue, Symptom::late_requests,
                                         Symptom::saturation, Symptom::traffic_count};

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
    double served = 0.0;    // requests, summed
    double rejected = 0.0;  // the same
    Levels level;
    PerRole<double> tokens_per_s;  // unlike the load, this does not depend on learned limits
    PerRole<double> utilization;   // served load per ready engine

    [[nodiscard]] double requests() const { return served + rejected; }
    template <class Archive>
    void archive(Archive& a) {
        a(seconds, served, rejected, level, tokens_per_s, utilization);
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
    // The utilization within the last `seconds`, weighted by the level of the symptom.
    [[nodiscard]] double utilization_with(Symptom, Role, double seconds) const;
    // The recent growth of the queue in requests per second. Unless `at_once`, it leaves out the largest
    // step, which may be a gauge that has jumped.
    [[nodiscard]] double queue_growth(double seconds, bool at_once) const;

    template <class Archive>
    void archive(Archive& a) {
        a(intervals_);
    }

private:
    // The position of the oldest interval within the last `seconds`.
    [[nodiscard]] std::size_t first_within(double seconds) const;

    std::vector<Observation> intervals_;  // oldest first
};

}  // namespace dynaplan::plan::pipeline
