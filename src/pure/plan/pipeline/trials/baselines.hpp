// What trials that proved no limit leave behind: the level of each symptom that replicas did not cure, and
// the wait until the next trial.
#pragma once

#include <array>

#include "core/archive.hpp"
#include "plan/pipeline/measure/symptoms.hpp"

namespace dynaplan::plan::pipeline {

struct Wait {
    Seconds length{0.0};
    TimePoint until{};
    double level = 0.0;  // the highest that these trials have seen

    // Each wait is twice the last one.
    void extend(TimePoint now, double seen_level);

    template <class Archive>
    void archive(Archive& a) {
        a(length, until, level);
    }
};

class Baselines {
public:
    // Takes the current levels. A baseline falls to the highest recent level, and ends below `tolerated`.
    void follow(const Levels& now, const Levels& tolerated, TimePoint);
    void set(Symptom, double level);

    [[nodiscard]] double operator[](Symptom s) const { return level_[s]; }
    [[nodiscard]] Wait& wait(Symptom s) { return waits_.at(static_cast<std::size_t>(s)); }
    [[nodiscard]] const Wait& wait(Symptom s) const { return waits_.at(static_cast<std::size_t>(s)); }

    // Earlier releases stored one wait for all symptoms.
    template <class Archive>
    void archive(Archive& a) {
        Wait common;
        a(level_, peak_, peak_since_, common.length, common.until);
        if constexpr (Archive::reading) {
            for (const Symptom s : all_symptoms)
                wait(s) = level_[s] > 0.0 ? Wait{common.length, common.until, level_[s]} : Wait{};
        }
        a.added(waits_);
    }

private:
    Levels level_;
    Levels peak_;
    TimePoint peak_since_{};
    std::array<Wait, all_symptoms.size()> waits_;
};

}  // namespace dynaplan::plan::pipeline
