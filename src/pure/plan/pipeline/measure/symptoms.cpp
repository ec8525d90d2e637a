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
}

void SymptomWindow::scale_utilization(Role role, double factor) {
    for (Observation& interval : intervals_) interval.utilization[role] *= factor;
}

// An interval counts by its middle, so that jitter of the ticks does not decide.
std::size_t SymptomWindow::first_within(double seconds) const {
    std::size_t first = intervals_.size();
    while (first > 0 && (first == intervals_.size() || seconds >= intervals_[first - 1].seconds / 2.0))
        seconds -= intervals_[--first].seconds;
    return first;
}

Observation SymptomWindow::mean(double seconds) const {
    Observation sum;
    for (std::size_t i = first_within(seconds); i < intervals_.size(); ++i) {
        const Observation& interval = intervals_[i];
        sum.seconds += interval.seconds;
        sum.served += interval.served;
        sum.rejected += interval.rejected;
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

double SymptomWindow::queue_growth(double seconds, bool at_once) const {
    double growth = 0.0;
    double time = 0.0;
    std::pair<double, double> largest;
    for (std::size_t i = std::max<std::size_t>(1, first_within(seconds)); i < intervals_.size(); ++i) {
        const double step = intervals_[i].level[Symptom::queue] - intervals_[i - 1].level[Symptom::queue];
        growth += step;
        time += intervals_[i].seconds;
        largest = std::max(largest, std::pair{step, intervals_[i].seconds});
    }
    return at_once ? ratio(growth, time) : ratio(growth - largest.first, time - largest.second);
}

}  // namespace dynaplan::plan::pipeline
