#include "backtest/usual_cost.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <span>
#include <utility>

namespace dynaplan::backtest {

namespace {

constexpr std::size_t kept_samples = 72;
constexpr double clear_change = 0.12;  // of the logarithm; the estimate of a cost wanders by less

// Without the lowest and the highest quarter.
double middle_mean(std::span<const double> values) {
    std::vector<double> sorted{values.begin(), values.end()};
    std::ranges::sort(sorted);
    const auto middle = std::span{sorted}.subspan(sorted.size() / 4, sorted.size() - sorted.size() / 4 * 2);
    return std::accumulate(middle.begin(), middle.end(), 0.0) / static_cast<double>(middle.size());
}

}  // namespace

// Whether the newest samples all lie beyond the range of the earlier ones. That range leaves out a tenth at
// each end, so that bursts and a rolling update do not widen it.
bool UsualCost::has_moved() const {
    if (samples_.size() < 2 * lasting_samples) return false;
    const auto [least, most] = std::ranges::minmax(std::span{samples_}.last(lasting_samples));
    std::vector<double> earlier{samples_.begin(), samples_.end() - lasting_samples};
    std::ranges::sort(earlier);
    const std::size_t rare = earlier.size() / 10;
    return most < earlier[rare] - clear_change || least > earlier[earlier.size() - 1 - rare] + clear_change;
}

double UsualCost::add(double requests, double work, double seconds, double mean_load) {
    constexpr double least_load_share = 0.25;  // the few requests of a quiet night say little about the day's
    constexpr double least_requests = 100.0;
    open_s_ += seconds;
    open_requests_ += requests;
    open_work_ += work;
    if (open_s_ < sample_s || open_requests_ < least_requests ||
        !(open_work_ > least_load_share * mean_load * sample_s))
        return 1.0;
    const double cost = std::exchange(open_work_, 0.0) / std::exchange(open_requests_, 0.0);
    open_s_ = 0.0;
    if (!std::isnormal(cost)) return 1.0;
    if (samples_.size() >= kept_samples) samples_.erase(samples_.begin());
    samples_.push_back(std::log(cost));
    current_ = has_moved() ? lasting_samples : std::min(current_, samples_.size() - 1) + 1;
    const double usual = middle_mean(std::span{samples_}.last(current_));
    if (samples_.size() <= lasting_samples) followed_ = usual;
    if (std::abs(usual - followed_) < clear_change) return 1.0;
    return std::exp(usual - std::exchange(followed_, usual));
}

void UsualCost::scale(double factor) {
    const double change = std::log(factor);
    for (double& sample : samples_) sample += change;
    followed_ += change;
    open_work_ *= factor;
}

}  // namespace dynaplan::backtest
