#include "plan/pipeline/batch/report_check.hpp"

#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

bool ReportCheck::measure(const ReportedWork& work) {
    last_ = work;
    if (!exceeds_engines() && !stays_in_pause()) return false;
    impossible_s_ = 0.0;
    before_pause_.reset();
    return true;
}

// Whether the end of the granted work would show in the load.
bool ReportCheck::is_telling() const {
    constexpr double telling_share = 0.3;  // of the load, and of one engine; less is lost in the noise
    return last_.granted_load > telling_share * std::max(1.0, last_.load);
}

void ReportCheck::follow_leases(bool open, bool for_scale_down) {
    if (open) before_pause_.reset();
    if (for_scale_down && !before_pause_ && is_telling()) before_pause_ = last_;
}

bool ReportCheck::exceeds_engines() {
    const bool impossible = exceeds(last_.granted_requests, last_.requests);
    impossible_s_ = impossible ? impossible_s_ + last_.elapsed_s : 0.0;
    return impossible_s_ >= swing_window_s;
}

// When their requests end, the engines must have less to do. Once, a burst can hide that.
bool ReportCheck::stays_in_pause() {
    constexpr std::int64_t proof_pauses = 2;
    if (!before_pause_) return false;
    const double ended = before_pause_->granted_load - last_.granted_load;
    if (ended < ended_share * before_pause_->granted_load) return false;
    failed_pauses_ = before_pause_->load - last_.load < seen_share * ended ? failed_pauses_ + 1 : 0;
    before_pause_.reset();
    return failed_pauses_ >= proof_pauses;
}

}  // namespace dynaplan::plan::pipeline
