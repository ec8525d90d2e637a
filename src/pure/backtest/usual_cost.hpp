// Notices that a request has come to cost more or less, whether the GPUs, the engine or the requests have
// changed. The mix of requests also moves within a day, so only what lasts counts.
#pragma once

#include <cstddef>
#include <vector>

namespace dynaplan::backtest {

class UsualCost {
public:
    static constexpr double sample_s = 1200.0;
    static constexpr std::size_t lasting_samples = 4;  // a burst of other requests is shorter

    // Takes the requests that were served in this time, and their work in replica-seconds. Returns the factor
    // by which the usual cost has changed.
    [[nodiscard]] double add(double requests, double work, double seconds, double mean_load);
    // The unit of load has changed.
    void scale(double factor);

    template <class Archive>
    void archive(Archive& a) {
        a(samples_, current_, followed_, open_s_, open_requests_, open_work_);
    }

private:
    [[nodiscard]] bool has_moved() const;

    std::vector<double> samples_;  // logarithms, of the last day, oldest first
    std::size_t current_ = 0;      // so many of them are from after the last move
    double followed_ = 0.0;        // the logarithm of the usual cost, as last returned
    double open_s_ = 0.0;          // sums for the next sample
    double open_requests_ = 0.0;
    double open_work_ = 0.0;
};

}  // namespace dynaplan::backtest
