#include "trial/ttft_overhead.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <numeric>
#include <variant>
#include <vector>

#include "sim/fleet.hpp"

namespace dynaplan::trial {

namespace {

constexpr Seconds overhead_period{30.0};
constexpr std::size_t periods_simulated = 24;   // evenly spread, so that a long recording takes no longer
constexpr std::int64_t replicas_simulated = 4;  // a larger fleet is scaled down with its load
constexpr double first_tokens_least = 30.0;     // in all usable periods
constexpr double queue_share_most = 0.5;        // of the TTFT
constexpr double replica_rate_most = 1000.0;    // requests/s; more is a fault of the recording

double observations(const LatencyHistogram& h) {
    return std::accumulate(h.counts.begin(), h.counts.end(), 0.0);
}

// The requests of a period, with their mean lengths.
sim::ListedRequests requests_during(const std::vector<sim::ListedRequests>& all, Seconds from) {
    sim::ListedRequests sum{from, overhead_period, 0.0};
    for (const sim::ListedRequests& r : all) {
        const Seconds overlap = std::min(r.at + r.length, from + overhead_period) - std::max(r.at, from);
        if (overlap <= Seconds{0.0}) continue;
        const double count = r.requests * (overlap / r.length);
        sum.requests += count;
        sum.isl += count * r.isl;
        sum.osl += count * r.osl;
    }
    if (sum.requests > 0.0) {
        sum.isl /= sum.requests;
        sum.osl /= sum.requests;
    }
    return sum;
}

// Under a constant load, once the batches have filled.
std::optional<Seconds> simulated_mean_ttft(sim::FleetConfig config) {
    constexpr Seconds warm_up{60.0};
    constexpr double requests_wanted = 300.0;
    const Seconds length{std::clamp(requests_wanted / config.traffic.load.rate, 30.0, 600.0)};
    config.reports = false;
    config.frontend_metrics = true;
    if (!sim::problems(config).empty()) return std::nullopt;
    sim::Fleet fleet{config, 1};
    std::vector<Event> events;
    fleet.run_until(config.start + warm_up + length, events);
    Millis sum{0.0};
    double count = 0.0;
    for (const Event& event : events) {
        const auto* latency = std::get_if<LatencyObserved>(&event.body);
        if (latency == nullptr || !latency->ttft || event.at <= config.start + warm_up) continue;
        sum += Millis{latency->ttft->sum_ms};
        count += observations(*latency->ttft);
    }
    return count > 0.0 ? std::optional<Seconds>{sum / count} : std::nullopt;
}

// Of values and their weights.
std::optional<Seconds> weighted_median(std::vector<std::pair<Seconds, double>> values) {
    std::ranges::sort(values);
    double rest = 0.0;
    for (const auto& [value, weight] : values) rest += weight / 2.0;
    for (const auto& [value, weight] : values) {
        rest -= weight;
        if (rest <= 0.0) return value;
    }
    return std::nullopt;
}

}  // namespace

TtftOverhead::Period& TtftOverhead::period_at(Seconds at) {
    // An event at the end of a period is about that period.
    return periods_[std::llround(std::max(std::ceil(at / overhead_period) - 1.0, 0.0))];
}

void TtftOverhead::take(const Event& event, Seconds at) {
    const auto add = [](Mean& mean, double sum, double count) {
        mean = {mean.sum + sum, mean.count + count};
    };
    if (const auto* arrived = std::get_if<FpmArrived>(&event.body)) {
        const Fpm& fpm = arrived->fpm;
        Period& period = period_at(at);
        period.workers[arrived->role].insert(fpm.worker_id);
        add(period.queues[{fpm.worker_id, fpm.dp_rank}],
            static_cast<double>(fpm.pass.queued.num_prefill_requests), 1.0);
    } else if (const auto* unserved = std::get_if<UnservedObserved>(&event.body)) {
        const auto& waiting = unserved->waiting;
        if (waiting.prefill || waiting.decode)
            add(period_at(at).in_front, waiting.prefill.value_or(0.0) + waiting.decode.value_or(0.0), 1.0);
    } else if (const auto* latency = std::get_if<LatencyObserved>(&event.body)) {
        if (latency->ttft && latency->ttft->sum_ms > 0.0)
            add(period_at(at).ttft_s[latency->from_engines ? engines : frontend],
                Seconds{Millis{latency->ttft->sum_ms}}.count(), observations(*latency->ttft));
    } else if (const auto* observed = std::get_if<TrafficObserved>(&event.body)) {
        if (!observed->traffic.is_known()) return;
        const Traffic& traffic = observed->traffic.value();
        if (!traffic.ttft || traffic.ttft->count() <= 0.0 || observed->window.count() <= 0.0) return;
        // Windows may overlap, so their mean replaces an earlier one.
        const double count = traffic.num_req * (overhead_period / observed->window);
        period_at(at - observed->window / 2.0).ttft_s[prometheus] = {count * Seconds{*traffic.ttft}.count(),
                                                                     count};
    }
}

TtftOverhead::Mean TtftOverhead::Period::usable_ttft_s() const {
    const auto* const ttft = std::ranges::find_if(ttft_s, [](const Mean& m) { return m.count > 0.0; });
    if (ttft == ttft_s.end()) return {};
    double waiting = in_front.value();
    for (const auto& [engine, queue] : queues) waiting += queue.value();
    // By Little's law, this is the time that all requests of the period waited.
    return waiting * overhead_period.count() <= queue_share_most * ttft->sum ? *ttft : Mean{};
}

std::optional<Seconds> TtftOverhead::estimate(Mode mode, const sim::EngineConfig& engine,
                                              const sim::TrafficConfig& like, bool ranks_in_step) const {
    if (mode == Mode::decode) return std::nullopt;
    const Role role = has_prefill(mode) ? Role::prefill : Role::decode;
    std::vector<std::int64_t> usable;
    double first_tokens = 0.0;
    for (const auto& [number, period] : periods_) {
        const double count = period.usable_ttft_s().count;
        if (count <= 0.0 || period.workers[role].empty()) continue;
        usable.push_back(number);
        first_tokens += count;
    }
    if (first_tokens < first_tokens_least) return std::nullopt;

    sim::FleetConfig config;
    config.mode = has_prefill(mode) ? Mode::prefill : Mode::agg;
    config.routing = sim::Routing::round_robin;
    config.dialect.ranks_in_step = ranks_in_step;
    config.role[role].engine = engine;
    config.traffic = {
        .load = {}, .trace = {}, .isl = like.isl, .osl = like.osl, .kv_hit_rate = like.kv_hit_rate};
    std::vector<std::pair<Seconds, double>> differences;
    const std::size_t samples = std::min(usable.size(), periods_simulated);
    for (std::size_t i = 0; i < samples; ++i) {
        const std::int64_t number = usable[i * usable.size() / samples];
        const Period& period = periods_.at(number);
        const Mean measured = period.usable_ttft_s();
        const auto load = requests_during(like.trace.rows(), static_cast<double>(number) * overhead_period);
        const std::int64_t replicas = std::ssize(period.workers[role]);
        const double rate =
            std::max(load.requests, measured.count) / overhead_period.count() / static_cast<double>(replicas);
        if (load.isl < 1.0 || rate > replica_rate_most) continue;
        config.role[role].replicas = std::min(replicas, replicas_simulated);
        config.traffic.load.rate = rate * static_cast<double>(config.role[role].replicas);
        config.traffic.isl.mean = load.isl;
        config.traffic.osl.mean = load.osl < 1.0 ? like.osl.mean : load.osl;
        if (const auto explained = simulated_mean_ttft(config))
            differences.emplace_back(Seconds{measured.value()} - *explained, measured.count);
    }
    const auto median = weighted_median(std::move(differences));
    return median ? std::optional{std::max(*median, Seconds{0.0})} : std::nullopt;
}

}  // namespace dynaplan::trial
