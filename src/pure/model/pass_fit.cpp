#include "model/pass_fit.hpp"

#include <cmath>
#include <limits>

#include <Eigen/Cholesky>
#include <Eigen/Core>

namespace dynaplan::model {

namespace {

constexpr int reweighting_rounds = 3;
constexpr double full_weight_error = 0.1;  // a sample with a larger relative error loses weight
// Samples of nearly one shape cannot tell fixed cost from marginal cost. A ridge penalty that grows with the
// noise then spreads the time over the terms, instead of letting the noise choose one.
constexpr double ridge_per_variance = 10.0;
constexpr double varied_share = 0.75;  // of the largest pass; with a smaller one the samples are not alike
constexpr double ridge_floor = 1e-8;
// The fit prefers KV and prompt tokens where the samples do not call for attention work, a step or a knee.
constexpr PassFit::Terms ridge_weights{1.5, 8.0, 1.0, 0.2, 4.0, 4.0, 4.0, 4.0};
constexpr PassFit::Terms decode_ridge_weights{1.5, 8.0, 1.0, 16.0, 16.0};
// A pass with a request or two and few tokens mostly reads the weights of the model, which is a fixed cost.
constexpr double tiny_batch = 2.0;
constexpr double tiny_pass_tokens = 64.0;
constexpr double tiny_ridge_weight = 0.01;

template <int n>
using Vector = Eigen::Matrix<double, n, 1>;
template <int n>
using Matrix = Eigen::Matrix<double, n, n>;

// Minimises x'Ax/2 - b'x for x >= 0 by principal pivoting. `free` holds 1 for each term that may be positive,
// and carries over between rounds, which usually leaves one factorisation per round.
template <int n>
Vector<n> solve_nonnegative(const Matrix<n>& a, const Vector<n>& b, Vector<n>& free) {
    constexpr double tolerance = 1e-12;
    Vector<n> x;
    for (int pivot = 0; pivot < 4 * n; ++pivot) {
        Matrix<n> reduced = free.asDiagonal() * a * free.asDiagonal();
        reduced.diagonal() = a.diagonal();
        x = reduced.llt().solve(b.cwiseProduct(free));
        Eigen::Index term = 0;
        if (x.minCoeff(&term) < 0.0) {
            free[term] = 0.0;
            continue;
        }
        const Vector<n> gain = (b - a.lazyProduct(x)).cwiseProduct(Vector<n>::Ones() - free);
        if (gain.maxCoeff(&term) <= tolerance) break;
        free[term] = 1.0;
    }
    return x.cwiseMax(0.0);
}

template <int n, class TermsOf>
PassFit::Terms fit(std::span<const PassSample> samples, const TermsOf& terms_of,
                   const PassFit::Terms& weights, double count, double fastest) {
    Vector<n> coefficients = Vector<n>::Zero();
    Vector<n> free = Vector<n>::Ones();
    for (int round = 0; round <= reweighting_rounds; ++round) {
        Matrix<n> a = Matrix<n>::Zero();
        Vector<n> b = Vector<n>::Zero();
        double variance = 0.0;
        for (const PassSample& sample : samples) {
            if (!(sample.seconds > 0.0)) continue;
            const PassFit::Terms terms = terms_of(sample.shape);
            const Eigen::Map<const Vector<n>> x{terms.data()};
            const double predicted = round == 0 ? sample.seconds : coefficients.dot(x);
            const double inverse = 1.0 / std::max(predicted, fastest);
            const double error = std::abs(sample.seconds - predicted) * inverse;
            const double clipped = std::min(error, full_weight_error);
            const Vector<n> weighted = x * (inverse * inverse * (error > clipped ? clipped / error : 1.0));
            a.noalias() += weighted.lazyProduct(x.transpose());
            b += weighted * sample.seconds;
            variance += clipped * clipped;
        }
        const double ridge = ridge_floor + ridge_per_variance * variance / (count * count);
        Vector<n> scale;
        for (int i = 0; i < n; ++i) scale[i] = a(i, i) > 0.0 ? 1.0 / std::sqrt(a(i, i)) : 0.0;
        Matrix<n> scaled = scale.asDiagonal() * a * scale.asDiagonal();
        for (int i = 0; i < n; ++i) scaled(i, i) = 1.0 + ridge * weights[static_cast<std::size_t>(i)];
        coefficients = solve_nonnegative<n>(scaled, b.cwiseProduct(scale), free).cwiseProduct(scale);
    }
    PassFit::Terms result{};
    std::copy_n(coefficients.data(), n, result.begin());
    return result;
}

}  // namespace

PassFit PassFit::of(std::span<const PassSample> samples) {
    double count = 0.0;
    double fastest = std::numeric_limits<double>::infinity();
    double smallest = fastest;
    double largest = 0.0;
    bool prefill = false;
    bool tiny = true;
    for (const PassSample& sample : samples) {
        if (!(sample.seconds > 0.0)) continue;
        count += 1.0;
        fastest = std::min(fastest, sample.seconds);
        const double size = sample.shape.batch + sample.shape.tokens;
        smallest = std::min(smallest, size);
        largest = std::max(largest, size);
        prefill = sample.shape.has_prefill();
        tiny = tiny && sample.shape.batch <= tiny_batch && size <= tiny_pass_tokens;
    }
    if (count == 0.0) return {};
    PassFit result;
    result.fixed_measured_ = smallest <= std::max(2.0, varied_share * largest);
    // A bend needs samples on both sides, and of three sizes: any curve fits two. Beyond the samples, the
    // last slope goes on.
    const bool curved = !prefill && std::ranges::any_of(samples, [&](const PassSample& s) {
        return s.seconds > 0.0 && smallest < varied_share * s.shape.batch &&
               s.shape.batch < varied_share * largest;
    });
    const auto decode_terms = [&](const PassShape& s) {
        const auto up_to = [&](double bend) {
            return curved && smallest < varied_share * bend && bend < varied_share * largest
                       ? std::min(s.batch, bend)
                       : 0.0;
        };
        return Terms{1.0, s.batch, s.kv, up_to(bend_batches[0]), up_to(bend_batches[1])};
    };
    Terms weights = prefill ? ridge_weights : decode_ridge_weights;
    if (tiny) weights[0] = tiny_ridge_weight;
    result.coefficients_ =
        prefill ? fit<prefill_terms>(samples, terms, weights, count, fastest)
                : fit<common_terms + bend_batches.size()>(samples, decode_terms, weights, count, fastest);
    result.ready_ = std::ranges::all_of(result.coefficients_, [](double c) { return std::isfinite(c); });
    for (std::size_t i = 0; !prefill && i < bend_batches.size(); ++i)
        std::swap(result.bends_[i], result.coefficients_[common_terms + i]);
    return result.ready_ ? result : PassFit{};
}

}  // namespace dynaplan::model
