#include "plan/pipeline/demand/last_load.hpp"

#include <algorithm>
#include <cmath>

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr Seconds longest_drain{180.0};  // a peak counts for once to twice this time
constexpr Seconds notice_lag{60.0};      // the load falls before an inventory shows the cause
constexpr double remaining_share = 0.5;  // more engines measure the load well enough by their queues

}  // namespace

void LastLoad::measure(TimePoint now, double need, double serving, double most) {
    if (now - at_ > longest_drain) newer_ = {};
    if (now - newer_since_ >= longest_drain) {
        older_ = newer_;
        newer_ = {};
        newer_since_ = now;
    }
    newer_ = {std::max(newer_.need, need), std::max(newer_.met, std::min(need, serving)),
              std::max(newer_.most, most)};
    latest_ = std::max(need, latest_ * std::exp(-(now - at_) / notice_lag));
    at_ = now;
}

void LastLoad::lower(double engines) {
    for (double* own : {&older_.need, &older_.met, &newer_.need, &newer_.met, &latest_})
        *own = std::min(*own, engines);
}

void LastLoad::scale(double factor) {
    for (double* own : {&older_.need, &newer_.need, &latest_}) *own *= factor;
    // A higher price does not add to the engines that the role had, which would then seem lost.
    for (Peak* peak : {&older_, &newer_}) peak->met = std::min(peak->met, peak->need);
}

double LastLoad::need(TimePoint now) const {
    if (now - at_ > Seconds{day_s}) return 0.0;
    return std::min(std::max(older_.need, newer_.need), std::max(older_.most, newer_.most));
}

bool LastLoad::lost_most(TimePoint now, double serving) const {
    return serving < remaining_share * std::min(need(now), std::max(older_.met, newer_.met));
}

bool LastLoad::just_needed_more(TimePoint now, double serving) const {
    return now - at_ <= longest_drain && serving < latest_;
}

}  // namespace dynaplan::plan::pipeline
