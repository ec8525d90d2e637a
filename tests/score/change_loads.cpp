// Days in which the load or the capacity changes for good, or is odd for a while. Only the time after that is
// scored.
#include <cmath>
#include <functional>
#include <utility>

#include "score/day.hpp"

namespace dynaplan::score {

namespace {

using unattended::Disturbance;
using unattended::Episode;
using unattended::hour_s;
using unattended::Kind;

// `load_at` takes hours, and gives replicas.
Day days_of(const std::function<double(double)>& load_at, double scored_from_h, double end_h,
            double startup_s = 300.0) {
    std::vector<double> rates(static_cast<std::size_t>(end_h * hour_s / unattended::recorded_interval_s) + 1);
    for (std::size_t i = 0; i < rates.size(); ++i)
        rates[i] = load_at(static_cast<double>(i) * unattended::recorded_interval_s / hour_s);
    return Day{1.0, {0.05, 120.0}, startup_s}
        .following(std::move(rates))
        .lasting(scored_from_h * hour_s, (end_h - scored_from_h) * hour_s);
}

std::function<double(double)> level(double load) {
    return [load](double) { return load; };
}

// Of about 15 minutes, about every 2 hours.
Disturbance bursts_until(double end_h, double factor) {
    Disturbance d{.kind = Kind::spike, .begin_s = hour_s, .end_s = end_h * hour_s, .size = factor};
    d.recur(2.0 * hour_s, 900.0, 0.8);
    return d;
}

Disturbance rises(double factor, double length_h, const std::vector<double>& begins_h) {
    Disturbance d{.kind = Kind::spike, .end_s = (begins_h.back() + length_h) * hour_s, .size = factor};
    for (const double begin_h : begins_h)
        d.episodes.push_back(Episode{begin_h * hour_s, (begin_h + length_h) * hour_s});
    return d;
}

// The replicas are replaced at hour 30.
Day on_other_gpus(double load, double slowness) {
    Day day = days_of(level(load), 33.0, 45.0).with(bursts_until(45.0, 2.3));
    day.deployment.upgrade = {.at_s = 30.0 * hour_s, .slowness = slowness, .startup_s = 300.0};
    return day.with(
        {.kind = Kind::rolling_update, .begin_s = 30.0 * hour_s, .end_s = 31.0 * hour_s, .size = 0.25});
}

}  // namespace

std::vector<Load> change_days() {
    const auto leaves = [](double h) { return h < 36.0 ? 10.0 : 2.5; };
    const auto launch = [](double h) { return h < 6.0 ? 3.0 : 3.0 + 20.0 * std::exp((6.0 - h) / 10.0); };
    return {
        load_of("tenant-leaves", days_of(leaves, 46.0, 64.0).with(bursts_until(36.0, 2.0))),
        load_of("bursty-tenant-stays", days_of(leaves, 46.0, 64.0).with(bursts_until(64.0, 2.0))),
        load_of("after-launch", days_of(launch, 36.0, 60.0).with(bursts_until(24.0, 1.8))),
        load_of("two-load-tests", days_of(level(4.0), 31.0, 45.0, 600.0).with(rises(2.5, 0.5, {10.0, 28.0}))),
        load_of("two-large-load-tests", days_of(level(9.0), 37.0, 49.0).with(rises(4.0, 0.3, {27.0, 34.0}))),
        load_of("faster-gpus", on_other_gpus(5.0, 0.6)),
        load_of("slower-gpus", on_other_gpus(2.5, 1.5)),
        load_of("after-holiday",
                days_of(level(2.0), 72.0, 108.0).with(rises(3.5, 9.0, {8.0, 32.0, 80.0, 104.0})))};
}

}  // namespace dynaplan::score
