#include "plan/pipeline/demand/burst_floor.hpp"

#include <algorithm>
#include <cmath>

namespace dynaplan::plan::pipeline {

namespace {

constexpr double burst_factor = 1.5;       // times the forecast; the margins cover smaller rises
constexpr double burst_deviations = 3.5;   // from noise; every step is tested
constexpr double burst_gap_s = 60.0;       // a shorter pause belongs to the same burst
constexpr double burst_memory_s = 7200.0;  // holds several bursts that are too rare for the scale-down window
constexpr double longest_pause_s = 3600.0;   // waiting longer for a burst costs more than it saves
constexpr double least_patience_s = 1200.0;  // the floor outlasts the last burst by this time,
constexpr double patience_gaps = 2.0;        // or by this many times the longest pause between two
constexpr double outlier_factor = 3.0;       // a burst this much higher than all others has not repeated

}  // namespace

void BurstFloor::add(double load, double level, double foreseen, double noise, double seconds) {
    work_ = work_ * std::exp(-seconds / burst_memory_s) + load * seconds;
    for (Burst& burst : bursts_) {
        burst.age_s += seconds;
        burst.passed = burst.passed || burst_factor * std::max(load, level) < burst.peak;
    }
    // The last two say when the next one is due.
    if (!bursts_.empty() && bursts_.back().age_s > patience_gaps * longest_pause_s) bursts_.clear();
    if (bursts_.size() > 2 && bursts_.front().age_s > burst_memory_s) bursts_.erase(bursts_.begin());
    if (load <= burst_factor * foreseen + burst_deviations * noise) return;
    if (!bursts_.empty() && bursts_.back().age_s > longest_pause_s) bursts_.clear();
    if (bursts_.empty() || bursts_.back().age_s > burst_gap_s) bursts_.emplace_back();
    Burst& burst = bursts_.back();
    burst = {std::max(burst.peak, load), burst.work + load * seconds, 0.0, burst.passed};
}

void BurstFloor::scale(double factor) {
    for (Burst& burst : bursts_) {
        burst.peak *= factor;
        burst.work *= factor;
    }
    work_ *= factor;
}

double BurstFloor::load(double allowed_misses) const {
    if (std::ranges::count_if(bursts_, &Burst::passed) < 2) return 0.0;
    double pause_s = 0.0;
    for (std::size_t i = 1; i < bursts_.size(); ++i)
        pause_s = std::max(pause_s, bursts_[i - 1].age_s - bursts_[i].age_s);
    if (bursts_.back().age_s > std::max(least_patience_s, patience_gaps * pause_s)) return 0.0;
    std::vector<Burst> highest = bursts_;
    std::ranges::sort(highest, std::greater{}, &Burst::peak);
    double allowed = allowed_misses * work_;
    const auto first =
        std::ranges::find_if(highest, [&](const Burst& b) { return (allowed -= b.work) < 0.0; });
    return first == highest.end() ? 0.0 : std::min(first->peak, outlier_factor * highest[1].peak);
}

}  // namespace dynaplan::plan::pipeline
