#include "plan/pipeline/trials/baselines.hpp"

#include <algorithm>

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr Seconds peak_span{1200.0};  // a symptom that comes and goes keeps its baseline through such a pause
// A wrong verdict costs the first wait of a shortage. At the longest, the trials cost next to nothing.
constexpr DoublingWait trial_wait{.first_s = 600.0, .longest_s = 14400.0};

}  // namespace

void Baselines::follow(const Levels& now, const Levels& tolerated, TimePoint at) {
    for (const Symptom s : all_symptoms) peak_[s] = std::max(peak_[s], now[s]);
    if (at - peak_since_ < peak_span) return;
    for (const Symptom s : all_symptoms)
        level_[s] = peak_[s] > tolerated[s] ? std::min(level_[s], peak_[s]) : 0.0;
    for (Wait& wait : waits_) {
        if (at > wait.until + Seconds{trial_wait.longest_s}) wait = {};
    }
    peak_ = {};
    peak_since_ = at;
}

void Baselines::set(Symptom symptom, double level) {
    level_[symptom] = level;
    peak_[symptom] = std::max(peak_[symptom], level);
}

void Wait::extend(TimePoint now, double seen_level) {
    length = Seconds{trial_wait.after(length.count())};
    until = now + length;
    level = std::max(level, seen_level);
}

}  // namespace dynaplan::plan::pipeline
