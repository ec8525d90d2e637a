// For how long the fleet has been behind its load.
#pragma once

namespace dynaplan::plan::pipeline {

struct Shortage {
    void measure(bool behind, double elapsed) {
        constexpr double caught_up_s = 20.0;  // a shorter pause is a swing of the load
        served_all_s = behind ? 0.0 : served_all_s + elapsed;
        seconds = behind || (seconds > 0.0 && served_all_s < caught_up_s) ? seconds + elapsed : 0.0;
    }
    [[nodiscard]] bool clients_retry() const {
        constexpr double usual_timeout_s = 30.0;
        return seconds > usual_timeout_s;
    }

    double seconds = 0.0;       // 0 once the fleet has caught up
    double served_all_s = 0.0;  // since it was last seen behind
};

}  // namespace dynaplan::plan::pipeline
