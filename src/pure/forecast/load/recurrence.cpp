#include "forecast/load/recurrence.hpp"

#include <algorithm>
#include <cmath>
#include <span>

#include "forecast/load/bridge.hpp"

namespace dynaplan::forecast {

namespace {

constexpr std::size_t period_shortest = 12;      // buckets; fewer match by chance
constexpr std::size_t period_longest = 360;      // buckets; bounds the cost of a search
constexpr double period_mismatch_share = 0.2;    // of the variation may stay unexplained
constexpr double period_variation_share = 0.02;  // of the squared load; headroom covers smaller swings
constexpr double negligible_sum = 1e-12;

}  // namespace

void Recurrence::add(double load, double seconds) {
    constexpr std::size_t kept = 2 * period_longest;
    constexpr std::size_t search_every = period_shortest / 4;
    const std::size_t searches = closed_ / search_every;
    seconds = std::min(seconds, static_cast<double>(kept) * bucket_s_);
    while (open_s_ + seconds >= bucket_s_) {
        const double rest = bucket_s_ - open_s_;
        buckets_.push_back(std::max(0.0, (open_sum_ + load * rest) / bucket_s_));
        seconds -= rest;
        open_sum_ = open_s_ = 0.0;
        ++closed_;
    }
    open_sum_ += load * seconds;
    open_s_ += std::max(0.0, seconds);
    if (buckets_.size() > kept) buckets_.erase(buckets_.begin(), buckets_.end() - kept);
    if (closed_ / search_every != searches) search();
}

void Recurrence::scale(double factor) {
    for (double& load : buckets_) load *= factor;
    open_sum_ *= factor;
}

void Recurrence::leave_out(double from_ago_s, double until_ago_s) {
    bridge(buckets_, (from_ago_s - open_s_) / bucket_s_, (until_ago_s - open_s_) / bucket_s_);
    if (until_ago_s < open_s_ && !buckets_.empty()) open_sum_ = buckets_.back() * open_s_;
    search();
}

// A period is a lag at which the past explains most of the recent variation, and far better than at half that
// lag. The second condition rules out slow drift, which resembles itself at every short lag.
void Recurrence::search() {
    const std::size_t n = buckets_.size();
    const auto mismatch = [&](std::size_t lag, std::size_t span, double enough) {
        double sum = 0.0;
        for (std::size_t i = n - span; i < n && sum <= enough; ++i) {
            const double difference = buckets_[i] - buckets_[i - lag];
            sum += difference * difference;
        }
        return sum;
    };
    std::vector<double> sums{0.0};  // over the newest k buckets
    std::vector<double> squares{0.0};
    for (std::size_t i = n; i-- > 0;) {
        sums.push_back(sums.back() + buckets_[i]);
        squares.push_back(squares.back() + buckets_[i] * buckets_[i]);
    }
    period_ = 0;
    double best = period_mismatch_share;
    for (std::size_t lag = period_shortest; lag <= period_longest && lag < n; ++lag) {
        const std::size_t span = std::min(n - lag, std::max(lag + lag / 4, 4 * period_shortest));
        if (span < std::max(lag / 4, period_shortest)) break;
        const double variation = squares[span] - sums[span] * sums[span] / static_cast<double>(span);
        if (variation <= period_variation_share * squares[span]) continue;
        const double error = mismatch(lag, span, best * variation);
        if (error >= best * variation || mismatch(lag / 2, span, variation) <= variation) continue;
        best = error / variation;
        period_ = lag;
        const double earlier = sums[span + lag] - sums[lag];
        growth_ = earlier > negligible_sum ? sums[span] / earlier : 1.0;
    }
}

std::optional<double> Recurrence::peak_ahead(double seconds) const {
    if (period_ == 0) return std::nullopt;
    const double wanted =
        std::min(static_cast<double>(period_), std::floor((open_s_ + seconds) / bucket_s_) + 1.0);
    return growth_ *
           std::ranges::max(std::span{buckets_}.last(period_).first(static_cast<std::size_t>(wanted)));
}

}  // namespace dynaplan::forecast
