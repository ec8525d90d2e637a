#include "disturbance.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <iterator>
#include <limits>
#include <sstream>

#include "core/text.hpp"

namespace dynaplan::unattended {

namespace {

constexpr double backlog_order = 3.0;  // a shortage leaves a backlog, and the order for it overshoots
constexpr double last_end_s = run_s - 2.0 * hour_s;

// Two of these in a run would be recurring load, which the planner may remember.
bool makes_load_jump(const Disturbance& d) {
    return d.limits_router() || d.kind == Kind::spike || d.kind == Kind::night ||
           (d.kind == Kind::gateway_outage && d.size == 0.0);
}

bool conflict(const Disturbance& a, const Disturbance& b) {
    // Behind a limit of the whole router, nothing says how many requests could have been in time.
    const auto hides = [](const Disturbance& x, const Disturbance& y) {
        return x.limits_router() && y.kind == Kind::replica_limit;
    };
    return a.kind == b.kind || (makes_load_jump(a) && makes_load_jump(b)) || (a.is_gauge() && b.is_gauge()) ||
           hides(a, b) || hides(b, a);
}

class Drawer {
public:
    Drawer(const Deployment& deployment, std::uint64_t seed)
        : p_{deployment}, random_{sim::Random{seed}.fork(1)} {}

    std::vector<Disturbance> all() {
        if (random_.chance(0.05)) return {};
        while (drawn_.empty()) {
            add(0.5, Kind::rate_limit, Kind::not_finite_gauge);
            add(0.25, Kind::replica_limit, Kind::replica_limit);
            add(0.6, Kind::engine_outage, Kind::maximum);
            add(0.2, Kind::engine_outage, Kind::maximum);
        }
        add(0.12, Kind::rate_limit, Kind::not_finite_gauge);
        add(0.25, Kind::restart, Kind::restart);
        return drawn_;
    }

private:
    double draw(double low, double high) { return between(random_, low, high); }

    void add(double chance, Kind first, Kind last) {
        if (!random_.chance(chance)) return;
        const std::uint64_t kinds = static_cast<std::uint64_t>(last) - static_cast<std::uint64_t>(first) + 1;
        for (std::uint64_t attempt = 0; attempt < kinds; ++attempt) {
            const Disturbance d =
                one(static_cast<Kind>(static_cast<std::uint64_t>(first) + random_.bits() % kinds));
            if (p_.source == Source::none && (d.is_gauge() || d.kind == Kind::gateway_outage)) continue;
            if (std::ranges::any_of(drawn_, [&](const Disturbance& other) { return conflict(d, other); }))
                continue;
            drawn_.push_back(d);
            return;
        }
    }

    Disturbance one(Kind kind) {
        Disturbance d{.kind = kind};
        if (d.incurable() || kind == Kind::replica_limit) {
            const bool lasting = random_.chance(0.8);
            d.begin_s = warm_up_s + draw(0.0, lasting ? 1.0 : 3.0) * hour_s;
            lasts(d, lasting ? 180.0 : 2.0, lasting ? 270.0 : 30.0);
            d.is_gauge() ? size_gauge(d) : size_symptom(d);
        } else {
            d.begin_s = warm_up_s + draw(0.0, 3.0) * hour_s;
            size_incident(d);
        }
        d.trial = std::min(d.trial, largest_trial);
        return d;
    }

    void lasts(Disturbance& d, double least_minutes, double most_minutes) {
        d.begin_s = step_s * std::round(d.begin_s / step_s);
        const double length_s = step_s * std::ceil(draw(least_minutes, most_minutes) * minute_s / step_s);
        d.end_s = std::min(d.begin_s + length_s, last_end_s);
    }

    // The load has one peak, so it is lowest at one of the ends.
    [[nodiscard]] double lowest_rate(const Disturbance& d) const {
        return std::min(p_.rate(d.begin_s), p_.rate(d.end_s));
    }

    void size_symptom(Disturbance& d) {
        const double queue_s = random_.chance(0.5) ? draw(5.0, 30.0) : 0.0;
        const Speed& speed = p_.speed.decode;
        d.trial = usual_trial;
        if (d.kind == Kind::quota) {
            d.size = log_between(random_, 0.02, 0.7);
            d.trial = trial_for(1.0 - d.size);
        } else if (d.kind == Kind::late_requests) {
            d.size = log_between(random_, 0.03, 0.3);
        } else if (d.kind == Kind::replica_limit) {
            d.size = std::round(p_.batch_at_rate(p_.capacity(Role::decode) / draw(1.2, 2.2)));
            d.need = p_.capacity(Role::decode) / p_.rate_at_batch(d.size);
            d.trial = backlog_order;  // at first it admits nothing, until the batches have shrunk
        } else if (d.kind == Kind::rate_limit) {
            d.size = draw(0.4, 0.9) * lowest_rate(d);
            d.trial = trial_for(d.size / p_.peak_rate);
        } else {
            // More replicas make passes faster, so this limit lets more requests through. That counts as a
            // need until half as many replicas again serve less than 5% more.
            d.size = std::ceil(draw(0.1, 0.3) * lowest_rate(d) * p_.osl * speed.fixed_s);
            d.trial = largest_trial;  // it rejects most requests
            const double useful = 6.0 * d.size * (speed.request_s + speed.prompt_s / p_.osl) / speed.fixed_s;
            d.need = std::max(1.0, useful * p_.capacity(Role::decode) / lowest_rate(d));
        }
        if (d.kind != Kind::replica_limit && !d.limits_router()) return;
        d.queue_s = queue_s;
        d.trial += queue_s / minute_s;
    }

    void size_gauge(Disturbance& d) {
        const bool pending = p_.source == Source::frontend && random_.chance(0.3);
        d.gauge = pending ? Gauge::pending : Gauge::waiting;
        d.period_s = log_between(random_, 2.0 * step_s, 20.0 * minute_s);
        d.size = std::round(p_.peak_rate * p_.ttft_s * log_between(random_, 2.0, 20.0)) + 10.0;
        d.trial = usual_trial + d.size / (lowest_rate(d) * minute_s);  // works the queue off in a minute
        if (d.kind < Kind::huge_gauge) return;
        if (random_.chance(0.3)) d.gauge = Gauge::rejected;
        constexpr std::array huge{1e6, 1e12, 1.8e19, std::numeric_limits<double>::max()};
        constexpr std::array not_finite{std::numeric_limits<double>::quiet_NaN(), HUGE_VAL, -HUGE_VAL};
        d.size = d.kind == Kind::huge_gauge ? huge.at(random_.bits() % huge.size())
                                            : not_finite.at(random_.bits() % not_finite.size());
        d.trial = largest_trial;
    }

    void size_incident(Disturbance& d) {
        const Role role = p_.mode == Mode::disagg && random_.chance(0.4) ? Role::prefill : Role::decode;
        d.trial = backlog_order;
        switch (d.kind) {
            case Kind::engine_outage: d.trial = usual_trial; return lasts(d, 2.0, 30.0);
            case Kind::gateway_outage:
                d.size = random_.chance(0.6) ? 0.0 : 1.0;
                if (d.size > 0.0) d.trial = usual_trial;
                return lasts(d, 3.0, 20.0);
            case Kind::rolling_update:
                d.size = draw(0.15, 0.3);
                d.trial = 2.0;
                return lasts(d, 120.0, 120.0);  // the fleet ends it when the last replica is ready
            case Kind::frozen_engines:
                d.role = role;
                d.size = draw(0.02, 0.3);
                return lasts(d, 20.0, 180.0);
            case Kind::night: return lasts(d, 45.0, 120.0);
            case Kind::spike: d.size = draw(1.5, 3.0); return lasts(d, 1.0, 10.0);
            case Kind::lost_replicas:
                d.role = role;
                d.size = log_between(random_, 0.02, 0.5);
                return lasts(d, 1.0, 1.0);
            case Kind::maximum:
                d.role = role;
                d.size = std::max(1.0, std::floor(draw(0.5, 0.9) * p_.load(role, d.begin_s)));
                return lasts(d, 2.0, 40.0);
            default:
                d.awaits_trial = random_.chance(0.6);
                d.trial = 1.0;
                return lasts(d, 0.1, 2.0);
        }
    }

    const Deployment& p_;
    sim::Random random_;
    std::vector<Disturbance> drawn_;
};

}  // namespace

std::vector<Disturbance> draw_disturbances(const Deployment& deployment, std::uint64_t seed) {
    return Drawer{deployment, seed}.all();
}

bool Disturbance::active(double at_s, double within_s) const {
    if (at_s < begin_s || at_s >= end_s + within_s) return false;
    if (episodes.empty()) return true;
    const auto next = std::ranges::upper_bound(episodes, at_s, {}, &Episode::begin_s);
    return next != episodes.begin() && at_s < std::prev(next)->end_s + within_s;
}

void Disturbance::recur(double every_s, double length_s, double irregularity, std::uint64_t seed) {
    sim::Random random = sim::Random{seed}.fork(7);
    const auto about = [&](double time_s) {
        const double factor = between(random, 1.0 - irregularity, 1.0 + irregularity);
        return step_s * std::max(1.0, std::round(factor * time_s / step_s));
    };
    episodes.clear();
    double at_s = begin_s;
    while (at_s < end_s) {
        episodes.push_back({at_s, std::min(end_s, at_s + about(length_s))});
        at_s = episodes.back().end_s + about(every_s - length_s);
    }
}

std::string Disturbance::describe() const {
    std::ostringstream text;
    text.precision(4);
    text << enum_name(
        kind, {"replica_limit", "rate_limit",     "concurrency_limit", "quota",          "late_requests",
               "stuck_gauge",   "leaking_gauge",  "flapping_gauge",    "huge_gauge",     "not_finite_gauge",
               "engine_outage", "gateway_outage", "rolling_update",    "frozen_engines", "night",
               "spike",         "lost_replicas",  "maximum",           "restart",        "stalled_gateway",
               "even_arrivals", "slow_readers"});
    if (size != 0.0 && kind != Kind::gateway_outage) text << ' ' << size;
    if (kind == Kind::gateway_outage && size == 0.0) text << " (passes no requests)";
    if (is_gauge()) text << " (" << enum_name(gauge, {"waiting", "pending", "rejected"}) << ')';
    if (kind == Kind::flapping_gauge) text << " (every " << std::round(period_s) << " s)";
    if (queue_s > 0.0) text << " (queues " << std::round(queue_s) << " s)";
    if (role == Role::prefill) text << " (prefill)";
    if (on_top) text << " (on top of the load)";
    if (loses_state) text << " (loses all state)";
    if (!episodes.empty()) text << ' ' << episodes.size() << " times";
    text << " in minutes " << std::floor(begin_s / minute_s) << '-' << std::ceil(end_s / minute_s);
    return text.str();
}

}  // namespace dynaplan::unattended
