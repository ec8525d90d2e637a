// Learns how long a decode pass takes at any batch, and how sure that is.
//
// A pass takes a time that depends on its batch, plus a time for each KV token and each prompt token. The
// first is linear between batches of 1, 2, 4 and so on. A Kalman filter holds the logarithms of all these
// times. It starts from a prior that was measured on real GPUs, so passes of one size also tell something
// about the others. The speed drifts, and the shape slowly returns to the prior.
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

// At each batch, the true time is between the fast and the slow one nine times in ten.
struct CurveRange {
    PassCurve fast;
    PassCurve likely;
    PassCurve slow;
};

class CurveEstimator {
public:
    static constexpr std::size_t size = PassCurve::knots + 2;

    explicit CurveEstimator(const CurvePrior& prior = measured_prior) : prior_{&prior} {}

    // Learns from passes that were run before those of the open interval.
    void start_from(std::span<const PassSample>);
    // Takes `passes` passes with this mean shape and time.
    void add(const PassSample&, double passes);
    // Learns from the passes that were added in the last `elapsed` seconds. Returns the seconds that it
    // now expects of them.
    double close(double elapsed);

    [[nodiscard]] bool ready() const { return ready_; }
    [[nodiscard]] PassTimes likely() const;
    [[nodiscard]] CurveRange range(const RequestTokens&) const;

    template <class Archive>
    void archive(Archive& a) {
        a(ready_, mean_, covariance_, surprise_, undrifted_s_, open_);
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
    void drift(double elapsed);
    void notice_new_speed();
    void learn(const Group&);

    const CurvePrior* prior_;
    bool ready_ = false;
    std::array<double, size> mean_{};
    std::array<double, size * size> covariance_{};
    double surprise_ = 0.0;  // the logarithm of the last interval's time over the expected one
    double undrifted_s_ = 0.0;
    std::vector<Group> open_;
};

}  // namespace dynaplan::model
