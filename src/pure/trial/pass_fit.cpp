#include "trial/pass_fit.hpp"

#include <Eigen/Dense>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <limits>

namespace dynaplan::trial {

namespace {

constexpr std::size_t features = 4;
using Vector = Eigen::Matrix<double, Eigen::Dynamic, 1, 0, features, 1>;
using Matrix = Eigen::Matrix<double, Eigen::Dynamic, Eigen::Dynamic, 0, features, features>;

}  // namespace

void PassFit::add(const ForwardPass& pass) {
    if (!(pass.wall_time > 0.0) || !std::isfinite(pass.wall_time)) return;
    const ScheduledRequests& s = pass.scheduled;
    add({1.0, static_cast<double>(s.sum_prefill_tokens), static_cast<double>(s.num_decode_requests),
         static_cast<double>(s.sum_decode_kv_tokens)},
        pass.wall_time);
}

void PassFit::add_mean(const PassTotals& t) {
    if (!(t.seconds > 0.0)) return;
    add({t.passes / t.seconds, t.prompt_tokens / t.seconds, t.decodes / t.seconds, t.kv_tokens / t.seconds},
        1.0);
}

void PassFit::add(const std::array<double, features>& x, double time) {
    for (std::size_t i = 0; i < features; ++i) {
        for (std::size_t j = 0; j < features; ++j) products_[i][j] += x[i] * x[j];
        with_time_[i] += x[i] * time;
    }
    time_squares_ += time * time;
    ++passes_;
}

std::optional<sim::AffineTime> PassFit::solve() const {
    if (passes_ < passes_least) return std::nullopt;
    // With four features the best fit without negative ones is the best free fit of some of them: all sixteen
    // choices are tried. Features are scaled to length 1.
    std::array<double, features> best{};
    double least = std::numeric_limits<double>::infinity();
    for (unsigned chosen = 1; chosen < 1U << features; ++chosen) {
        std::array<std::size_t, features> index{};
        std::size_t n = 0;
        for (std::size_t i = 0; i < features; ++i) {
            if ((chosen >> i & 1U) != 0 && products_[i][i] > 0.0) index[n++] = i;
        }
        if (n == 0) continue;
        const auto size = static_cast<Eigen::Index>(n);
        Matrix products{size, size};
        Vector with_time{size};
        const auto length = [&](std::size_t i) { return std::sqrt(products_[index[i]][index[i]]); };
        for (std::size_t i = 0; i < n; ++i) {
            for (std::size_t j = 0; j < n; ++j) {
                products(static_cast<Eigen::Index>(i), static_cast<Eigen::Index>(j)) =
                    products_[index[i]][index[j]] / (length(i) * length(j));
            }
            with_time(static_cast<Eigen::Index>(i)) = with_time_[index[i]] / length(i);
        }
        const Vector x = products.colPivHouseholderQr().solve(with_time);
        if (!x.allFinite() || x.minCoeff() < 0.0) continue;
        const double rest = time_squares_ - 2.0 * x.dot(with_time) + x.dot(products * x);
        // A feature more has to earn its place: what two of them tell alike goes to the first.
        if (rest > least - 1e-9 * time_squares_) continue;
        least = rest;
        best = {};
        for (std::size_t i = 0; i < n; ++i) best[index[i]] = x(static_cast<Eigen::Index>(i)) / length(i);
    }
    return sim::AffineTime{Seconds{best[0]}, Seconds{best[1]}, Seconds{best[2]}, Seconds{best[3]}};
}

}  // namespace dynaplan::trial
