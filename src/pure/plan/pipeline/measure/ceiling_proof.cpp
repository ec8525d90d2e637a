#include "plan/pipeline/measure/ceiling_proof.hpp"

namespace dynaplan::plan::pipeline {

void CeilingProof::observe(const Work& work, double engines, double blocked) {
    constexpr double least_gain_share = 0.5;  // of what the added engines would run at the same limit
    calm_s_ = 2.0 * blocked >= engines ? 0.0 : calm_s_ + work.elapsed;
    if (calm_s_ >= level_window_s || (calm_s_ > 0.0 && engines_ <= 0.0)) {
        *this = {};
        return;
    }
    const double running = ratio(work.decode_time, work.elapsed);
    const double added = ratio(engines, engines_, 1.0) - 1.0;
    in_doubt_ = added > 0.0 && running < running_ * (1.0 + least_gain_share * added);
    if (in_doubt_) return;
    engines_ = engines;
    running_ = running;
}

}  // namespace dynaplan::plan::pipeline
