#include "trial/recording.hpp"

#include <algorithm>
#include <cmath>
#include <variant>

namespace dynaplan::trial {

namespace {

// A meter repeats its last value until the next start-up.
void add_if_new(std::vector<Seconds>& times, std::optional<Seconds> time) {
    if (time && (times.empty() || times.back() != *time)) times.push_back(*time);
}

std::optional<double> median_s(std::vector<Seconds> times) {
    if (times.empty()) return std::nullopt;
    std::ranges::sort(times);
    return times[times.size() / 2].count();
}

}  // namespace

void Recording::take(const Event& event) {
    if (!begun_) first_ = told_until_ = event.at;
    begun_ = true;
    last_ = std::max(last_, event.at);
    overhead_.take(event, event.at - first_);
    if (const auto* fpm = std::get_if<FpmArrived>(&event.body)) {
        take(*fpm, event.at);
    } else if (const auto* joined = std::get_if<EngineJoined>(&event.body)) {
        learnt_[joined->role].capabilities = joined->capabilities;
    } else if (const auto* read = std::get_if<InventoryRead>(&event.body); read != nullptr && read->ready) {
        Learnt& role = learnt_[read->role];
        Inventory& pool = role.pools[read->pool];
        pool.meter.counted(*read->ready, true, last_);
        pool.meter.ordered(read->expected.value_or(*read->ready), *read->ready, last_);
        add_if_new(pool.startups, pool.meter.measured());
        if (read->gpus) pool.gpus = read->gpus->count();
        if (read->gpus) role.gpus = read->gpus;
    } else if (const auto* traffic = std::get_if<TrafficObserved>(&event.body)) {
        take(*traffic, event.at);
    }
}

void Recording::begin_with(const plan::Planner& planner) {
    for (const Role role : all_roles) learnt_[role].capabilities = planner.engines().lowest_card(role);
}

void Recording::take_startup(Seconds time) { add_if_new(startups_, time); }

void Recording::take_startup(Seconds time, const std::string& pool) {
    add_if_new(pool_startups_[pool], time);
}

void Recording::take(const FpmArrived& arrived, TimePoint at) {
    Learnt& role = learnt_[arrived.role];
    role.passes.add(arrived.fpm.pass);
    role.ranks[arrived.fpm.worker_id].insert(arrived.fpm.dp_rank);
    reported_.take(arrived.role, arrived.fpm, role.capabilities.max_num_batched_tokens.value_or(0),
                   at - first_, arrived.totals);
    if (!arrived.totals) return learner_.add(arrived.fpm);
    const PassTotals& t = *arrived.totals;
    if (const double tokens = t.prompt_tokens + t.cached_tokens; tokens > 0.0)
        hit_rate_.add(t.cached_tokens / tokens, tokens);
    accept_length_.add(t.accept_length, t.decodes * t.accept_length);
}

// Windows can overlap, when traffic was asked for more than once: each moment counts once.
void Recording::take(const TrafficObserved& observed, TimePoint at) {
    const TimePoint from = std::max(at - observed.window, told_until_);
    if (observed.traffic.is_unknown() || from >= at) return;
    told_until_ = at;
    if (!observed.traffic.is_known()) return;
    const Traffic& t = observed.traffic.value();
    const double requests = t.num_req * ((at - from) / observed.window);
    requests_.push_back({from - first_, at - from, requests, t.isl, t.osl});
    if (t.kv_hit_rate) hit_rate_.add(*t.kv_hit_rate, requests * t.isl);
    if (t.accept_length) accept_length_.add(*t.accept_length, requests * t.osl);
}

Measurements Recording::measurements(Mode mode) const {
    Measurements m{mode, hit_rate_.value(), accept_length_.value()};
    // Single passes give the model of an FPM trace. The mean passes of scraped engines allow only a linear
    // one.
    const auto learned = learner_.learn(mode);
    for (const Role role : all_roles) {
        // The fleet may be simulated in another mode, so each role gets an engine that can prefill.
        const Learnt& learnt = learnt_[mode == Mode::agg ? Role::decode : role];
        m.capabilities[role] = learnt.capabilities;
        if (learnt.gpus) m.capabilities[role].num_gpu = learnt.gpus;
        for (const auto& [worker, ranks] : learnt.ranks)
            m.dp_ranks[role] = std::max<std::int64_t>(m.dp_ranks[role].value_or(1), std::ssize(ranks));
        std::vector<Seconds> startups;
        for (const auto& [name, pool] : learnt.pools) {
            startups.insert(startups.end(), pool.startups.begin(), pool.startups.end());
            if (!name.empty()) m.pools[name] = {median_s(pool.startups), pool.gpus};
        }
        m.startup_s[role] = median_s(startups.empty() ? startups_ : startups);
        if (learned && learnt.passes.passes() > 0) {
            m.pass_time[role] = sim::PassTime{{}, {}, {}, *learned};
            m.linear_pass_time[role] = learnt.passes.solve();
        } else if (auto fit = learnt.passes.solve()) {
            if (const auto prefill = learnt_.prefill.passes.solve())
                fit->per_prefill_token = prefill->per_prefill_token;
            m.pass_time[role] = sim::PassTime{*fit, {}, {}};
        }
    }
    for (const auto& [name, startups] : pool_startups_) m.pools[name].startup_s = median_s(startups);
    m.ttft_overhead = ttft_overhead(mode, m);
    return m;
}

std::optional<Seconds> Recording::ttft_overhead(Mode mode, const Measurements& m) const {
    // A recording has only mean lengths. These are the defaults of `simulate`.
    constexpr double length_spread = 0.5;
    constexpr double hit_rate_most = 0.95;
    constexpr std::int64_t context_length = 131'072;
    const Role role = has_prefill(mode) ? Role::prefill : Role::decode;
    const auto& pass_time = m.pass_time[role];
    if (!pass_time) return std::nullopt;
    const Capabilities& limits = m.capabilities[role];
    sim::EngineConfig engine{.pass_time = *pass_time};
    engine.max_num_batched_tokens = limits.max_num_batched_tokens.value_or(engine.max_num_batched_tokens);
    engine.max_num_seqs = limits.max_num_seqs.value_or(engine.max_num_seqs);
    engine.context_length = limits.context_length.value_or(context_length);
    engine.max_kv_tokens = limits.max_kv_tokens.value_or(engine.max_kv_tokens);
    engine.num_gpu = engine.dp_ranks = m.dp_ranks[role].value_or(1);
    engine.accept_length = std::max(m.accept_length.value_or(1.0), 1.0);
    engine.speculative_nextn = std::llround(std::ceil(engine.accept_length - 1.0));
    sim::TrafficConfig traffic;
    traffic.trace.entries = requests(mode);
    traffic.isl = {traffic.isl.mean, length_spread};
    traffic.osl = {traffic.osl.mean, length_spread};
    traffic.kv_hit_rate = std::min(m.hit_rate.value_or(0.0), hit_rate_most);
    return overhead_.estimate(mode, engine, traffic, pass_time->recorded && pass_time->recorded->in_step);
}

}  // namespace dynaplan::trial
