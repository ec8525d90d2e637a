#include "fleet.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <string>
#include <utility>

#include "sim/histogram.hpp"

namespace dynaplan::unattended {

namespace {

constexpr double dusk_s = 15.0 * minute_s;  // the load takes this long to go at night, and to return
constexpr double health_check_s = 30.0;
constexpr double queue_without_engines_s = 30.0;  // of arrivals wait at the gateway while no engine works
constexpr double late_ttft = 3.0;                 // times the target
constexpr double slow_itl = 10.0;                 // times the target
// A quarter of the requests each has this factor on the mean TTFT.
constexpr std::array ttft_quarters{0.6, 0.85, 1.15, 1.4};

// A Poisson count. It always takes the same number of draws, so that twins keep the same arrivals.
double poisson(sim::Random& random, double mean) {
    double rest = random.uniform();
    const double normal = random.normal();
    if (mean > 30.0) return std::max(0.0, std::round(mean + std::sqrt(mean) * normal));
    int count = 0;
    for (double chance = std::exp(-mean); rest > chance && chance > 0.0; chance *= mean / ++count)
        rest -= chance;
    return count;
}

LatencyHistogram buckets_around(double target_s) {
    std::vector<double> bounds{0.125, 0.25, 0.5, 0.75, 1.0, 1.5, 2.0, 4.0, 16.0, 64.0};
    for (double& bound : bounds) bound *= Millis{Seconds{target_s}}.count();
    return sim::empty_histogram(std::move(bounds));
}

void slow_down(LatencyHistogram& itl, double share, Seconds latency) {
    double tokens = 0.0;
    for (double& count : itl.counts) tokens += std::exchange(count, (1.0 - share) * count);
    itl.sum_ms *= 1.0 - share;
    sim::observe(itl, latency, share * tokens);
}

// The factor on a role's need that the policy may keep after a loss.
double loss_margin(std::int64_t lost, std::int64_t left) {
    return 1.0 + std::min(0.75, 1.5 * static_cast<double>(lost) / std::max(1.0, static_cast<double>(left)));
}

}  // namespace

Fleet::Fleet(const Deployment& deployment, std::vector<Disturbance>& disturbances)
    : p_{deployment},
      disturbances_{disturbances},
      engines_{{deployment, Role::prefill, events_}, {deployment, Role::decode, events_}},
      arrivals_{sim::Random{deployment.seed}.fork(4)},
      chance_{sim::Random{deployment.seed}.fork(5)},
      wander_{sim::Random{deployment.seed}.fork(6)} {
    events_.clear();  // the first step announces the engines
}

void Fleet::run_until(TimePoint until, std::vector<Event>& out) {
    while (at_seconds(next_s_) <= until) {
        now_s_ = std::exchange(next_s_, next_s_ + step_s);
        step();
        for (EventBody& body : events_) out.push_back({at_seconds(now_s_), std::move(body)});
        events_.clear();
    }
}

void Fleet::apply(const ScaleTo& decision, TimePoint now, DecisionId id) {
    engines_.prefill.apply(decision.prefill, decision.pools, seconds_of(now));
    engines_.decode.apply(decision.decode, decision.pools, seconds_of(now));
    open_ = id;
}

const Engines& Fleet::engines(const PoolConfig& pool) const {
    return *std::ranges::find_if(engines_[pool.role].pools(),
                                 [&](const Engines& e) { return e.pool().config.name == pool.name; });
}

PoolCounts Fleet::pool_targets() const {
    PoolCounts counts;
    for (const Pool& pool : p_.pools) {
        if (pool.config.name.empty()) continue;
        counts.push_back({pool.config.name, Replicas{engines(pool.config).target()}});
    }
    return counts;
}

const Disturbance* Fleet::active(Kind kind) const {
    const auto found = std::ranges::find(disturbances_, kind, &Disturbance::kind);
    return found != disturbances_.end() && found->active(now_s_) ? &*found : nullptr;
}

void Fleet::step() {
    const bool heard = active(Kind::restart) == nullptr;
    if (heard && !listed_) {
        events_.emplace_back(DiscoveryChanged{false});
        for (const Role role : roles_in(p_.mode)) engines_[role].announce();
        events_.emplace_back(DiscoveryChanged{true});
    }
    listed_ = heard;
    wander();
    serve();
    for (Disturbance& d : disturbances_) begin_or_end(d);
    for (const Role role : roles_in(p_.mode)) engines_[role].reconcile(now_s_);
    heard ? inform_planner() : events_.clear();
}

void Fleet::begin_or_end(Disturbance& d) {
    RoleEngines& engines = engines_[d.role];
    const bool begins = now_s_ == d.begin_s;
    if (d.kind == Kind::lost_replicas && begins) {
        const std::int64_t lost = engines.lose(d.size);
        d.need = loss_margin(lost, engines.ready());
    } else if (d.kind == Kind::frozen_engines && begins) {
        d.replicas = engines.freeze(d.size);
        d.need = loss_margin(d.replicas, engines.ready() - d.replicas);
    } else if (d.kind == Kind::frozen_engines && now_s_ == d.end_s) {
        engines.thaw();
    } else if (d.kind == Kind::rolling_update && begins) {
        for (const Role role : roles_in(p_.mode)) engines_[role].begin_rolling_update(d.size);
    } else if (d.kind == Kind::rolling_update && now_s_ > d.begin_s && now_s_ <= d.end_s) {
        d.end_s = engines_.prefill.rolling() || engines_.decode.rolling() ? now_s_ + step_s : now_s_;
    }
}

// What the operator and the scheduler tell the planner.
void Fleet::inform_planner() {
    if (const bool limited = active(Kind::maximum) != nullptr; std::exchange(limited_, limited) != limited) {
        const Disturbance& d = *std::ranges::find(disturbances_, Kind::maximum, &Disturbance::kind);
        const FieldValue value = limited ? FieldValue{static_cast<std::int64_t>(d.size)} : FieldValue{};
        const std::string prefix = p_.mode == Mode::agg ? "" : std::string{to_string(d.role)} + "_";
        events_.emplace_back(ConfigChanged{{{prefix + "max_endpoint", value}}});
    }
    const bool ready = std::ranges::all_of(
        all_roles, [&](Role role) { return engines_[role].ready() == engines_[role].target(); });
    if (open_ && (ready || !p_.acknowledges_when_ready)) {
        events_.emplace_back(DecisionOutcome{*open_, OutcomeKind::acknowledged});
        open_.reset();
    }
}

// One step of an Ornstein-Uhlenbeck process with a standard deviation of 1.
void Fleet::wander() {
    if (p_.wander <= 0.0) return;
    const double kept = std::exp(-step_s / p_.wander_memory_s);
    deviations_ = kept * deviations_ + std::sqrt(1.0 - kept * kept) * wander_.normal();
}

double Fleet::offered_rate() const {
    double rate = p_.rate(now_s_) * std::max(0.0, 1.0 + p_.wander * deviations_);
    if (const Disturbance* spike = active(Kind::spike)) rate *= spike->size;
    if (const Disturbance* outage = active(Kind::gateway_outage)) rate *= outage->size;
    if (const Disturbance* night = active(Kind::night))
        rate *= std::max(0.0, 1.0 - std::min(now_s_ - night->begin_s, night->end_s - now_s_) / dusk_s);
    return rate;
}

double Fleet::batch_limit() const {
    if (const Disturbance* limit = active(Kind::replica_limit)) return limit->size * limit_factor_;
    if (const Disturbance* limit = active(Kind::concurrency_limit))
        return limit->size / std::max(1.0, engines_.decode.working());
    return HUGE_VAL;
}

void Fleet::arrive() {
    Requests& r = requests_ = {};
    r.arrived = poisson(arrivals_, offered_rate() * step_s);
    if (active(Kind::even_arrivals) != nullptr) r.arrived = offered_rate() * step_s;
    if (const Disturbance* quota = active(Kind::quota); quota != nullptr && quota->on_top) {
        r.rejected = poisson(chance_, r.arrived * quota->size / (1.0 - quota->size));
        r.arrived += r.rejected;
    } else if (quota != nullptr) {
        r.rejected = std::min(r.arrived, poisson(chance_, quota->size * r.arrived));
    }
    r.eligible = r.arrived - r.rejected;
}

// Returns the requests that the gateway sends to the engines.
double Fleet::admit() {
    Requests& r = requests_;
    if (const Disturbance* limit = active(Kind::replica_limit); limit != nullptr && limit->noise > 0.0)
        limit_factor_ = chance_.lognormal(limit->noise);

    double room = HUGE_VAL;
    double queue_s = 0.0;
    for (const Kind kind : {Kind::replica_limit, Kind::rate_limit, Kind::concurrency_limit}) {
        const Disturbance* limit = active(kind);
        if (limit == nullptr) continue;
        const double queued = engines_.prefill.queue() + engines_.decode.queue();
        room = kind == Kind::rate_limit ? limit->size * step_s
                                        : std::max(0.0, engines_.decode.room(batch_limit()) - queued);
        queue_s = limit->queue_s;
    }
    if (std::ranges::any_of(roles_in(p_.mode), [&](Role role) { return engines_[role].working() <= 0.0; })) {
        room = 0.0;
        queue_s = std::min(queue_without_engines_s, p_.patience_s);
    }
    if (active(Kind::stalled_gateway) != nullptr) {
        room = 0.0;
        queue_s = run_s;
    }
    const double admitted = std::min(queue_ + r.eligible, room);
    queue_ = std::max(0.0, queue_ + r.eligible - admitted);
    const double overflow = std::max(0.0, queue_ - queue_s * p_.rate(now_s_));
    queue_ -= overflow;
    r.rejected += overflow;
    return admitted;
}

void Fleet::serve() {
    arrive();
    const double admitted = admit();
    const std::size_t before_scrapes = events_.size();
    const bool health_check = active(Kind::night) != nullptr && std::fmod(now_s_, health_check_s) == 0.0;
    LatencyHistogram itl = p_.scraped ? buckets_around(p_.itl_s) : LatencyHistogram{};
    Served served{.started = admitted};
    double ttft_s = 0.0;
    for (const Role role : roles_in(p_.mode)) {
        served = engines_[role].serve(served.started, batch_limit(), itl, health_check);
        ttft_s += served.ttft_s;
        requests_.gave_up += served.gave_up;
    }
    requests_.started = served.started;
    if (const Disturbance* slow = active(Kind::slow_readers))
        slow_down(itl, slow->size, Seconds{slow_itl * p_.itl_s});
    const Disturbance* late = active(Kind::late_requests);
    late_share_ = late != nullptr && served.started > 0.0
                      ? std::min(1.0, poisson(chance_, late->size * served.started) / served.started)
                      : 0.0;

    if (active(Kind::engine_outage) != nullptr) {
        events_.erase(events_.begin() + static_cast<std::ptrdiff_t>(before_scrapes), events_.end());
    } else if (p_.scraped) {
        const double pending = engines_[entry_role(p_.mode)].queue();
        events_.emplace_back(LatencyObserved{Seconds{step_s}, first_tokens(ttft_s), itl, pending, true});
    }
    if (admitted > 0.0) ttft_s += queue_ / admitted * step_s;
    for (const double factor : ttft_quarters) {
        if (factor * ttft_s <= p_.ttft_s)
            requests_.in_time +=
                served.started * std::max(0.0, 1.0 - served.slow_share) / ttft_quarters.size();
    }
    if (p_.source != Source::none && active(Kind::gateway_outage) == nullptr) report_source(ttft_s, itl);
}

LatencyHistogram Fleet::first_tokens(double ttft_s) const {
    LatencyHistogram histogram = buckets_around(p_.ttft_s);
    const double late = late_share_ * requests_.started;
    for (const double factor : ttft_quarters)
        sim::observe(histogram, Seconds{factor * ttft_s}, (requests_.started - late) / ttft_quarters.size());
    sim::observe(histogram, Seconds{ttft_s + late_ttft * p_.ttft_s}, late);
    return histogram;
}

double Fleet::shown(Gauge gauge, double value) const {
    for (const Disturbance& d : disturbances_) {
        if (d.gauge != gauge || !d.active(now_s_)) continue;
        const double since_s = now_s_ - d.begin_s;
        if (d.kind == Kind::huge_gauge || d.kind == Kind::not_finite_gauge) return d.size;
        if (d.kind == Kind::stuck_gauge) value += d.size;
        if (d.kind == Kind::leaking_gauge) value += std::floor(d.size * since_s / (d.end_s - d.begin_s));
        if (d.kind == Kind::flapping_gauge && std::fmod(since_s, d.period_s) < d.period_s / 2.0)
            value += d.size;
    }
    return value;
}

void Fleet::report_source(double ttft_s, const LatencyHistogram& itl) {
    UnservedObserved unserved{.window = Seconds{step_s}, .can_wake = p_.source == Source::gateway};
    unserved.waiting[entry_role(p_.mode)] = shown(Gauge::waiting, std::round(queue_));
    unserved.rejected = shown(Gauge::rejected, requests_.rejected);
    if (p_.source == Source::gateway) {
        unserved.unrouted = std::max(requests_.arrived, std::round(waiting() + engines_.decode.running()));
    } else {
        unserved.unrouted = 0.0;
        const double in_a_pass = poisson(chance_, requests_.started / step_s * std::min(ttft_s, 0.1));
        const double pending = shown(Gauge::pending, std::round(waiting()) + in_a_pass);
        events_.emplace_back(LatencyObserved{Seconds{step_s}, first_tokens(ttft_s), itl, pending});
    }
    events_.emplace_back(unserved);
}

}  // namespace dynaplan::unattended
