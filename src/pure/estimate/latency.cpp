#include "estimate/latency.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <numbers>
#include <set>
#include <span>

#include "estimate/history_load.hpp"
#include "estimate/monotone.hpp"

namespace dynaplan::estimate {

namespace {

constexpr double ms_per_s = 1000.0;

// Without a sum, each latency is taken to lie in the middle of its bucket.
double mean_ms_of(const LatencyHistogram& h) {
    double sum = h.sum_ms;
    for (std::size_t i = 0; h.sum_ms <= 0.0 && i < h.counts.size(); ++i) {
        const double low = i == 0 ? 0.0 : h.up_to_ms[i - 1];
        sum += h.counts[i] * (low + std::min(h.up_to_ms[i], i == 0 ? HUGE_VAL : 3.0 * low)) / 2.0;
    }
    return sum / plan::pipeline::count_of(h);
}

bool is_calm(std::span<const engines::EngineStep> steps) {
    constexpr double most_factor = 1.4;
    const auto [slowest, fastest] = std::ranges::minmax(steps, {}, &engines::EngineStep::requests);
    return fastest.requests <= most_factor * slowest.requests &&
           std::ranges::count(steps, fastest.replicas, &engines::EngineStep::replicas) == std::ssize(steps);
}

// With counts that add up to 1. The mean ITL of a request varies far less than single tokens do.
LatencyHistogram shares_of(const engines::LatencyWindow& window) {
    constexpr double request_deviation = 0.1;  // of its logarithm
    LatencyHistogram h = window.rates;
    const double count = plan::pipeline::count_of(h);
    h.sum_ms = mean_ms_of(h);
    double below = 0.0;
    for (std::size_t i = 0; i < h.counts.size(); ++i) {
        const double within =
            window.is_per_token
                ? std::erfc(std::log(h.sum_ms / h.up_to_ms[i]) / request_deviation / std::numbers::sqrt2) /
                      2.0
                : below + h.counts[i] / count;
        h.counts[i] = within - std::exchange(below, within);
    }
    return h;
}

// The least and the most that can lie above the target.
std::pair<double, double> shares_above(const LatencyHistogram& h, double target_ms) {
    double least = 0.0;
    for (std::size_t i = 1; i < h.counts.size(); ++i)
        least += h.up_to_ms[i - 1] >= target_ms ? h.counts[i] : 0.0;
    return {least, least + plan::pipeline::count_around(h, Millis{target_ms})};
}

// An incident is not what a model usually delivers, so the worst windows are left out.
double usual_share_above(const std::vector<LatencyHistogram>& all,
                         const std::vector<Latency::Window>& windows, double bound_ms) {
    constexpr std::size_t one_in = 20;
    std::vector<Weighted> shares;
    for (std::size_t i = 0; i < all.size(); ++i) {
        if (windows[i].requests > 0.0)
            shares.push_back({shares_above(all[i], bound_ms).second, windows[i].requests});
    }
    std::ranges::stable_sort(shares, {}, &Weighted::value);
    shares.resize(shares.size() - shares.size() / one_in);
    Weighted mean;
    for (const Weighted& share : shares) mean.add(share.value, share.weight);
    return mean.value;
}

std::optional<double> delivered_s(const std::vector<LatencyHistogram>& all,
                                  const std::vector<Latency::Window>& windows, double late_share) {
    std::set<double> bounds;
    for (const LatencyHistogram& h : all) bounds.insert(h.up_to_ms.begin(), h.up_to_ms.end());
    bounds.erase(HUGE_VAL);
    if (bounds.empty()) return std::nullopt;
    const auto found = std::ranges::find_if(
        bounds, [&](double bound) { return usual_share_above(all, windows, bound) <= late_share; });
    return (found != bounds.end() ? *found : *bounds.rbegin()) / ms_per_s;
}

}  // namespace

Latency::Latency(const engines::EngineHistory& history, const std::vector<engines::LatencyWindow>& recorded,
                 Role role, std::optional<double> target_s, double late_share)
    : windows_(recorded.size()) {
    const engines::RoleHistory& own = history.role[role];
    std::vector<LatencyHistogram> shares(recorded.size());
    double calm_requests = 0.0;
    for (std::size_t i = 0; i < recorded.size(); ++i) {
        if (recorded[i].rates.counts.size() < 2) continue;
        Window& window = windows_[i];
        const std::size_t first = i * history.window_steps;
        window.is_overloaded = first > 0 && is_overloaded(own, first - 1);
        for (std::size_t step = first; step < first + history.window_steps; ++step) {
            window.requests += own.steps[step].requests * static_cast<double>(history.step_s);
            window.is_overloaded = window.is_overloaded || is_overloaded(own, step);
        }
        if (window.requests <= 0.0) continue;
        window.is_calm = is_calm(std::span{own.steps}.subspan(first, history.window_steps));
        calm_requests += window.is_calm ? window.requests : 0.0;
        shares[i] = shares_of(recorded[i]);
        window.mean_ms = shares[i].sum_ms;
        requests_ += window.requests;
        is_per_token_ = is_per_token_ || recorded[i].is_per_token;
    }
    target_s_ = target_s ? target_s : delivered_s(shares, windows_, late_share);
    if (!is_known()) return;
    constexpr double least_calm_share = 0.1;
    calm_tail_ = tail_of(shares, calm_requests > least_calm_share * requests_);
    count_late(shares);
}

std::optional<double> Latency::usual_mean_s() const {
    std::vector<double> means;
    for (const Window& window : windows_) {
        if (window.requests > 0.0) means.push_back(window.mean_ms / ms_per_s);
    }
    std::ranges::sort(means);
    return means.empty() ? std::nullopt : std::optional{means[means.size() / 2]};
}

// As the load varies, each bound of the histogram is many different multiples of the mean. That shows the
// distribution between the bounds.
Latency::Tail Latency::tail_of(const std::vector<LatencyHistogram>& all, bool only_calm) const {
    constexpr double resolution = 0.03;
    std::map<std::int64_t, Weighted> within;
    for (std::size_t i = 0; i < all.size(); ++i) {
        if (windows_[i].requests <= 0.0 || windows_[i].is_overloaded || (only_calm && !windows_[i].is_calm))
            continue;
        double share = 0.0;
        for (std::size_t bound = 0; bound + 1 < all[i].counts.size(); ++bound) {
            share += all[i].counts[bound];
            within[std::llround(std::log(all[i].up_to_ms[bound] / windows_[i].mean_ms) / resolution)].add(
                share, windows_[i].requests);
        }
    }
    Tail tail;
    std::vector<Weighted> points;
    for (const auto& [cell, share] : within) {
        tail.emplace_back(resolution * static_cast<double>(cell), 0.0);
        points.push_back(share);
    }
    const std::vector<double> fitted = rising_fit(points);
    for (std::size_t i = 0; i < fitted.size(); ++i) tail[i].second = std::max(0.0, 1.0 - fitted[i]);
    return tail;
}

double Latency::share_above(const Tail& tail, double mean_ms) const {
    constexpr double least_share = 1e-6;  // the tail falls about exponentially, and none counts as this
    const double multiple = std::log(ms_per_s * target_s_.value_or(HUGE_VAL) / mean_ms);
    const auto next = std::ranges::lower_bound(tail, multiple, {}, &std::pair<double, double>::first);
    if (next == tail.begin()) return multiple < 0.0 ? 1.0 : tail.empty() ? 0.0 : next->second;
    const auto& [low, low_share] = *std::prev(next);
    if (next == tail.end() || low_share <= least_share) return low_share;
    return low_share *
           std::pow(std::max(least_share, next->second) / low_share, (multiple - low) / (next->first - low));
}

// Windows with about the same mean are added up, so that the sum of their latencies narrows the range.
void Latency::count_late(const std::vector<LatencyHistogram>& all) {
    constexpr double resolution = 0.05;
    const Tail any_tail = tail_of(all, false);
    const Millis target = Seconds{target_s_.value_or(HUGE_VAL)};
    std::map<std::pair<std::int64_t, std::vector<double>>, LatencyHistogram> pools;
    for (std::size_t i = 0; i < all.size(); ++i) {
        Window& window = windows_[i];
        if (window.requests <= 0.0) continue;
        const auto [least, most] = shares_above(all[i], target.count());
        window.late = std::clamp(share_above(window.is_calm ? calm_tail_ : any_tail, window.mean_ms), least,
                                 std::max(least, most));
        const double weight = window.requests / requests_;
        late_.likely += weight * window.late;
        LatencyHistogram& pool =
            pools[{std::llround(std::log(window.mean_ms) / resolution), all[i].up_to_ms}];
        pool.up_to_ms = all[i].up_to_ms;
        pool.counts.resize(pool.up_to_ms.size());
        for (std::size_t bucket = 0; bucket < pool.counts.size(); ++bucket)
            pool.counts[bucket] += window.requests * all[i].counts[bucket];
        pool.sum_ms += window.requests * window.mean_ms;
    }
    for (const auto& [key, pool] : pools) {
        const plan::pipeline::Bounded own = plan::pipeline::count_above(pool, target);
        late_.min += own.min / requests_;
        late_.max += own.max / requests_;
    }
    late_.likely = std::clamp(late_.likely, late_.min, std::max(late_.min, late_.max));
}

}  // namespace dynaplan::estimate
