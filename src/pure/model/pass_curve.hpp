// Learns how long a decode pass takes at any batch, and how sure that is.
//
// The time of a pass is a sum of costs: for the first request, for each doubling of the batch, and for each
// request, KV token and prompt token. A Bayesian regression finds them. Its prior was measured on real GPUs,
// and tells what the passes have not shown yet. The costs may drift, so old passes count less.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "model/curve_prior.hpp"
#include "model/pass_fit.hpp"

namespace dynaplan::model {

// What each running request adds to a mean pass.
struct RequestTokens {
    double context = 0.0;
    double prompt = 0.0;
};

// The seconds of a mean pass at batches of 1, 2, 4 and so on. They never fall.
struct PassCurve {
    static constexpr std::size_t knots = CurvePrior::doublings + 1;
    static constexpr double largest_batch = 1U << CurvePrior::doublings;  // beyond it, batching gains nothing
    std::array<double, knots> seconds{};

    [[nodiscard]] double at(double batch) const;
    // The largest batch up to `most` whose pass takes at most `longest` seconds, or 0.
    [[nodiscard]] double batch_within(double longest, double most) const;
};

// In seconds.
struct PassTimes {
    PassCurve by_batch;  // without any tokens
    double context_token = 0.0;
    double prompt_token = 0.0;
    template <class Archive>
    void archive(Archive& a) {
        a(by_batch.seconds, context_token, prompt_token);
    }
};

// The true time is between the fast and the slow one nine times in ten.
template <class Time>
struct TimeRange {
    Time fast{};
    Time likely{};
    Time slow{};
};

class CurveEstimator {
public:
    static constexpr std::size_t size = PassCurve::knots + 3;

    // Each sample is the mean of so many passes.
    [[nodiscard]] static CurveEstimator of(std::span<const PassSample>, double passes = 1.0);
    // Learns from passes that were run before those of the open interval.
    void start_from(std::span<const PassSample>);
    // Takes `passes` passes with this mean shape and time.
    void add(const PassSample&, double passes);
    // Learns from the passes that were added in the last `elapsed` seconds. Returns the seconds that it
    // now expects of them.
    double close(double elapsed);

    [[nodiscard]] bool ready() const { return ready_; }
    [[nodiscard]] PassTimes likely() const;
    [[nodiscard]] TimeRange<double> seconds(const PassShape&) const;
    // For some minutes after a change of speed, it includes the earlier speed. The change may not last, or
    // concern only the batches that have run since.
    [[nodiscard]] TimeRange<PassCurve> range(const RequestTokens&) const;
    [[nodiscard]] double seconds_at_this_speed() const { return change_age_s_; }
    // The speed has changed much in those minutes, also if it has returned since.
    [[nodiscard]] bool is_unsettled() const;

    template <class Archive>
    void archive(Archive& a) {
        a(ready_, information_, evidence_, costs_, covariance_, surprise_, undrifted_s_, open_);
        a.added(change_, largest_change_, change_age_s_);
    }

private:
    // Passes of about one shape.
    struct Group {
        std::int64_t key = 0;
        double passes = 0.0;
        PassSample sum;
        [[nodiscard]] PassSample mean() const;
        template <class Archive>
        void archive(Archive& a) {
            a(key, passes, sum);
        }
    };
    void start();
    void drift(double speed_variance, double cost_variance);
    bool notice_new_speed();
    bool learn(const Group&);
    void solve();
    [[nodiscard]] double doubted_share() const;

    bool ready_ = false;
    // The normal equations of all passes so far, without the prior.
    std::array<double, size * size> information_{};
    std::array<double, size> evidence_{};
    std::array<double, size> costs_{};              // the likeliest, in seconds,
    std::array<double, size * size> covariance_{};  // and that of their logarithms
    double surprise_ = 0.0;  // the logarithm of the last interval's time over the expected one
    double change_ = 0.0;    // the same for the recent changes of speed together
    double largest_change_ = 0.0;
    double change_age_s_ = 1e9;
    double undrifted_s_ = 0.0;
    std::vector<Group> open_;
};

}  // namespace dynaplan::model
