#include "tools/fluid_fleet.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <string>
#include <utility>

namespace dynaplan::support {

namespace {

// A pass takes a fixed time, and more for each request in its batch and for each prompt token.
constexpr Seconds pass_base{8e-3};
constexpr Seconds pass_per_request{2e-4};
constexpr Seconds pass_per_prompt_token{2e-5};
constexpr std::int64_t max_batch = 256;
constexpr std::int64_t max_pass_tokens = 8192;

constexpr double isl = 1000.0;
constexpr double osl = 300.0;
constexpr double mean_context = isl + osl / 2.0;
constexpr Seconds ttft_target{1.0};
constexpr Seconds itl_target{0.04};
constexpr Seconds gateway_delay{0.03};
constexpr Seconds longest_queue{60.0};  // the gateway rejects what would wait longer

// The pass time that one request causes in its life.
constexpr Seconds request_work = osl * pass_per_request + isl * pass_per_prompt_token;
// Requests/s of one replica at the ITL target, and with a full batch.
constexpr double unit_rps = (1.0 - pass_base / itl_target) / request_work.count();
constexpr double full_rps = max_batch / (osl * pass_base + max_batch * request_work).count();

// The fleet begins with room for Poisson noise.
Replicas initial_size(double load) { return Replicas{std::llround(std::ceil(1.15 * load + 0.5))}; }

}  // namespace

FluidFleet::FluidFleet(std::span<const double> loads, Seconds startup, const sim::Random& random)
    : loads_{loads}, startup_{startup}, random_{random}, target_{initial_size(loads.front())} {
    steps_.reserve(loads.size());
}

PlannerConfig FluidFleet::planner_config() {
    PlannerConfig config = config_of(Preset::dynaplan);
    config.mode = mode();
    config.ttft = ttft_target;
    config.itl = itl_target;
    config.enable_throughput_scaling = false;
    config.max_gpu_budget = 1000;
    config.decode_engine_num_gpu = 1;
    config.capabilities.decode.max_num_seqs = max_batch;
    config.capabilities.decode.max_num_batched_tokens = max_pass_tokens;
    return config;
}

std::optional<TimePoint> FluidFleet::next_time() const {
    if (steps_.size() == loads_.size()) return std::nullopt;
    return now_ + period;
}

void FluidFleet::run_until(TimePoint end, std::vector<Event>& events) {
    for (auto next = next_time(); next && *next <= end; next = next_time()) advance(&events);
}

void FluidFleet::apply(const ScaleTo& decision, TimePoint, DecisionId id) {
    set_target(decision.decode.value_or(target_));
    unacknowledged_ = id;
}

void FluidFleet::advance(std::vector<Event>* events) {
    while (steps_.empty() && ready() < target_) add_engine(events);
    now_ += period;
    if (const auto id = std::exchange(unacknowledged_, std::nullopt); id && events != nullptr)
        events->push_back({now_, DecisionOutcome{*id, OutcomeKind::acknowledged}});
    follow_target(events);
    const Service service = serve();
    if (events == nullptr) return;
    events->push_back({now_, InventoryRead{Role::decode, ready(), target_}});
    report_engines(service, *events);
    report_gateway(service, *events);
}

void FluidFleet::add_engine(std::vector<Event>* events) {
    engines_.push_back({{std::to_string(++engines_named_), 0}, 0});
    if (events != nullptr) events->push_back({now_, EngineJoined{Role::decode, engines_.back().key, {}}});
}

// A lower target cancels the latest starts, and then removes the newest engines at once.
void FluidFleet::follow_target(std::vector<Event>* events) {
    for (; !ready_at_.empty() && ready_at_.front() <= now_; ready_at_.pop_front()) add_engine(events);
    while (paid() < target_) ready_at_.push_back(now_ + startup_);
    while (paid() > target_ && !ready_at_.empty()) ready_at_.pop_back();
    for (; ready() > target_; engines_.pop_back()) {
        if (events != nullptr) events->push_back({now_, EngineLeft{Role::decode, engines_.back().key}});
    }
}

FluidFleet::Service FluidFleet::serve() {
    const double expected = loads_[steps_.size()] * unit_rps * period.count();
    const double arrived = std::max(0.0, expected + std::sqrt(expected) * random_.normal());
    const auto engines = static_cast<double>(engines_.size());
    const double fleet_rps = engines * full_rps;

    Service service;
    queue_ += arrived;
    service.served = std::min(queue_, fleet_rps * period.count());
    queue_ -= service.served;
    service.rejected = std::max(0.0, queue_ - fleet_rps * longest_queue.count());
    queue_ -= service.rejected;
    if (!engines_.empty()) {
        // The requests' work takes this share of the time, and the passes' fixed parts fill the rest.
        const double working = service.served / engines * (request_work / period);
        service.pass = pass_base / (1.0 - working);
        service.ttft = gateway_delay + 2.0 * service.pass + Seconds{queue_ / fleet_rps};
    }
    const bool in_time = service.pass <= itl_target && service.ttft <= ttft_target;
    steps_.push_back({arrived / unit_rps / period.count(), service.served + service.rejected,
                      in_time ? service.served : 0.0, paid().count()});
    return service;
}

// Each engine reports as one that is scraped: the totals of the period, and their mean pass.
void FluidFleet::report_engines(const Service& service, std::vector<Event>& events) {
    if (engines_.empty()) return;
    const auto engines = static_cast<double>(engines_.size());
    PassTotals totals;
    totals.requests = service.served / engines;
    totals.prompt_tokens = totals.requests * isl;
    totals.decodes = totals.requests * osl;
    totals.kv_tokens = totals.decodes * mean_context;
    totals.running = totals.decodes * (service.pass / period);
    totals.passes = std::min(period / service.pass, totals.decodes);  // below a batch of 1, the engine idles
    totals.seconds = totals.passes * service.pass.count();

    ForwardPass pass;
    if (totals.passes > 0.0) {
        pass.wall_time = service.pass.count();
        pass.scheduled.num_prefill_requests = 1;
        pass.scheduled.sum_prefill_tokens = std::llround(totals.prompt_tokens / totals.passes);
        pass.scheduled.num_decode_requests = std::llround(totals.decodes / totals.passes);
        pass.scheduled.sum_decode_kv_tokens = std::llround(totals.kv_tokens / totals.passes);
    }
    pass.queued.num_prefill_requests = std::llround(queue_ / engines);
    pass.queued.sum_prefill_tokens = pass.queued.num_prefill_requests * std::llround(isl);
    for (Engine& engine : engines_) {
        pass.counter_id = ++engine.reports;
        events.push_back({now_, FpmArrived{Role::decode, {1, engine.key.worker_id, 0, pass}, totals}});
    }
}

void FluidFleet::report_gateway(const Service& service, std::vector<Event>& events) const {
    const double ttft_ms = Millis{service.ttft}.count();
    LatencyHistogram ttft;
    ttft.up_to_ms = {100.0, 250.0, 500.0, 1000.0, 2500.0, 10'000.0, std::numeric_limits<double>::infinity()};
    ttft.counts.resize(ttft.up_to_ms.size());
    const auto bucket = std::ranges::lower_bound(ttft.up_to_ms, ttft_ms) - ttft.up_to_ms.begin();
    ttft.counts[static_cast<std::size_t>(bucket)] = service.served;
    ttft.sum_ms = service.served * ttft_ms;
    events.push_back({now_, LatencyObserved{period, std::move(ttft)}});
    events.push_back({now_, UnservedObserved{period, {std::nullopt, 0.0}, service.rejected}});
}

}  // namespace dynaplan::support
