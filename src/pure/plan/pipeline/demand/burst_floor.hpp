// No planner can meet a first jump of the load. Jumps that repeat would spend the error budget, so the
// forecast does not go below the smallest load that would have met the budget on the bursts of the last
// hours.
#pragma once

#include <vector>

namespace dynaplan::plan::pipeline {

class BurstFloor {
public:
    // Takes one step of the load, and its longer mean. `foreseen` was forecast for it one start-up time
    // earlier, and `noise` is the standard deviation of random arrivals at that load.
    void add(double load, double level, double foreseen, double noise, double seconds);
    void scale(double factor);
    // 0 unless bursts repeat.
    [[nodiscard]] double load(double allowed_misses) const;

    template <class Archive>
    void archive(Archive& a) {
        a(bursts_, work_);
    }

private:
    struct Burst {
        double peak = 0.0;
        double work = 0.0;    // engine-seconds that arrived before new replicas could be ready
        double age_s = 0.0;   // since its end
        bool passed = false;  // the load has fallen since, so it was no step to a new level
        template <class Archive>
        void archive(Archive& a) {
            a(peak, work, age_s, passed);
        }
    };

    std::vector<Burst> bursts_;  // oldest first
    double work_ = 0.0;          // of all the load, decayed
};

}  // namespace dynaplan::plan::pipeline
