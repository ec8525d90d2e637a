// A non-parametric model of one kind of pass: time = offset + curve(size) + slope * context.
//
// The curve interpolates between medians of narrow size bins and never falls, so it follows steps and knees.
// The model keeps its residuals and draws noise and stalls from them. It deliberately shares nothing with the
// planner's model, which would otherwise be tested against its own assumptions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "sim/random.hpp"

namespace dynaplan::sim {

class BinnedTime {
public:
    struct Input {
        double size = 0.0;     // decode requests or prefill tokens
        double context = 0.0;  // a measure of the KV that the pass reads
        double offset = 0.0;   // seconds that another model explains
    };
    struct Sample {
        Input input;
        double seconds = 0.0;
    };
    // How the curve continues beyond the largest bin.
    enum class Tail : std::uint8_t {
        trend,         // with the slope of the upper three quarters of the sizes
        proportional,  // with the throughput of the largest bin
    };

    // Needs at least one sample. Sizes and times must be positive.
    BinnedTime(std::vector<Sample> samples, Tail tail);

    // The median duration in seconds.
    [[nodiscard]] double typical(const Input& input) const { return at(input, bin_above(input.size)); }
    // A duration with the noise of passes of a similar size, or with a stall.
    [[nodiscard]] double draw(const Input& input, Random& random) const;

    [[nodiscard]] double largest_size() const { return largest_size_; }
    [[nodiscard]] double stall_share() const { return stall_share_; }

private:
    struct Bin {
        std::size_t begin = 0;  // range in the sorted samples, and in `ratios_`
        std::size_t end = 0;
        double size = 0.0;
        double seconds = 0.0;
    };

    void make_bins(const std::vector<Sample>& samples);
    void fit(const std::vector<Sample>& samples, Tail tail);
    void fit_curve(const std::vector<Sample>& samples, Tail tail);
    void make_monotonic();
    void keep_residuals(const std::vector<Sample>& samples);
    [[nodiscard]] std::size_t bin_above(double size) const;
    [[nodiscard]] double at(const Input& input, std::size_t above) const;

    std::vector<Bin> bins_;
    double context_slope_ = 0.0;
    double tail_slope_ = 0.0;
    double largest_size_ = 0.0;
    std::vector<double> ratios_;  // measured over typical
    std::vector<double> stalls_;  // seconds beyond typical
    double stall_share_ = 0.0;
};

}  // namespace dynaplan::sim
