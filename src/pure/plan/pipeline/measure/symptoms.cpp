#include "plan/pipeline/measure/symptoms.hpp"

#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

void SymptomWindow::add(const Observation& interval) {
    intervals_.push_back(interval);
    keep_last(outcome_window_s);
}

void SymptomWindow::keep_last(double seconds) {
    intervals_.erase(intervals_.begin(),
                     intervals_.begin() + static_cast<std::ptrdiff_t>(first_within(seconds)));
    sum_up();
}

void SymptomWindow::scale_utilization(Role role, double factor) {
    for (Observation& interval : intervals_) interval.utilization[role] *= factor;
    sum_up();
}

void SymptomWindow::sum_up() {
    last_ = mean_of(first_within(0.0), intervals_.size());
    all_ = mean_of(0, intervals_.size());
}

// An interval counts by its middle, so that jitter of the ticks does not decide.
std::size_t SymptomWindow::first_within(double seconds) const {
    std::size_t first = intervals_.size();
    while (first > 0 && (first == intervals_.size() || seconds >= intervals_[first - 1].seconds / 2.0))
        seconds -= intervals_[--first].seconds;
    return first;
}

Observation SymptomWindow::mean(double seconds) const {
    const std::size_t first = first_within(seconds);
    if (first == 0) return all_;
    return first + 1 == intervals_.size() ? last_ : mean_of(first, intervals_.size());
}

Levels SymptomWindow::peak(double seconds) const {
    const std::size_t first = first_within(seconds);
    const std::size_t block = intervals_.size() - std::max(first, first_within(swing_window_s));
    Levels highest;
    for (std::size_t i = first; block > 0 && i + block <= intervals_.size(); ++i) {
        const Levels level = mean_of(i, i + block).level;
        for (const Symptom s : all_symptoms) highest[s] = std::max(highest[s], level[s]);
    }
    return highest;
}

Observation SymptomWindow::mean_of(std::size_t first, std::size_t end) const {
    Observation sum;
    for (std::size_t i = first; i < end; ++i) {
        const Observation& interval = intervals_[i];
        sum.seconds += interval.seconds;
        sum.served += interval.served;
        sum.rejected += interval.rejected;
        sum.queue_growth += interval.queue_growth * interval.seconds;
        for (const Symptom s : all_symptoms)
            sum.level[s] +=
                interval.level[s] * (s == Symptom::late_requests ? interval.served : interval.seconds);
        for (const Role role : all_roles) {
            sum.tokens_per_s[role] += interval.tokens_per_s[role] * interval.seconds;
            sum.utilization[role] += interval.utilization[role] * interval.seconds;
        }
    }
    for (const Symptom s : all_symptoms)
        sum.level[s] = ratio(sum.level[s], s == Symptom::late_requests ? sum.served : sum.seconds);
    sum.queue_growth = ratio(sum.queue_growth, sum.seconds);
    sum.level[Symptom::rejections] = ratio(sum.rejected, sum.requests());
    for (const Role role : all_roles) {
        sum.tokens_per_s[role] = ratio(sum.tokens_per_s[role], sum.seconds);
        sum.utilization[role] = ratio(sum.utilization[role], sum.seconds);
    }
    return sum;
}

double SymptomWindow::utilization_with(Symptom symptom, Role role, double seconds) const {
    double sum = 0.0;
    double weight = 0.0;
    for (std::size_t i = first_within(seconds); i < intervals_.size(); ++i) {
        sum += intervals_[i].level[symptom] * intervals_[i].utilization[role];
        weight += intervals_[i].level[symptom];
    }
    return ratio(sum, weight, mean(seconds).utilization[role]);
}

double SymptomWindow::queue_fall(double seconds) const {
    double fall = 0.0;
    for (std::size_t i = first_within(seconds); i < intervals_.size(); ++i)
        fall = std::max(0.0, fall - intervals_[i].queue_growth * intervals_[i].seconds);
    return fall;
}

double SymptomWindow::steady_queue_growth(double seconds) const {
    std::vector<double> rates;
    for (std::size_t i = first_within(seconds); i < intervals_.size(); ++i)
        rates.push_back(intervals_[i].queue_growth);
    if (rates.size() < 2) return intervals_.empty() ? 0.0 : intervals_.back().steady_growth;
    std::ranges::sort(rates);
    // A gauge that flaps falls as fast as it rises.
    const double median = rates[(rates.size() - 1) / 2];
    return std::min(median + std::min(0.0, rates.front()), mean(seconds).queue_growth);
}

}  // namespace dynaplan::plan::pipeline
