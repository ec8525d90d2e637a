#include "engines.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "sim/histogram.hpp"

namespace dynaplan::unattended {

namespace {

constexpr double most_prompt_share = 0.8;  // of an aggregated engine's time
constexpr double empty_batch = 0.01;       // a fluid never drains by itself
constexpr double frozen_queue = 3.0;
constexpr double quick_start_share = 0.2;  // of the usual start-up time
constexpr double health_check_isl = 20.0;
constexpr double health_check_osl = 5.0;

std::int64_t whole(double count) { return count > 0.0 ? std::llround(std::max(count, 1.0)) : 0; }

// A share by which an engine that gets `count` requests on average differs from the mean. `u` is in -1..1.
// A router that follows the load halves the deviation of a Poisson process.
double deviation(double count, double u) { return u * std::min(0.5, 0.85 / std::sqrt(count)); }

sim::Random noise_of(const Deployment& deployment, const PoolConfig& pool) {
    const sim::Random random = sim::Random{deployment.seed}.fork(pool.role == Role::prefill ? 2 : 3);
    const bool whole_role = pool.name.empty() || pool.name == to_string(pool.role);
    return whole_role ? random : random.fork(static_cast<unsigned char>(pool.name.back()));
}

}  // namespace

FpmArrived report_of(Role role, const std::string& id, std::int64_t counter, const PassTotals& t,
                     double queued, double isl) {
    ForwardPass mean;
    mean.counter_id = counter;
    if (t.passes > 0.0) {
        mean.wall_time = t.seconds / t.passes;
        mean.scheduled.sum_prefill_tokens = whole(t.prompt_tokens / t.passes);
        mean.scheduled.num_prefill_requests = t.prompt_tokens > 0.0 ? whole(t.requests / t.passes) : 0;
        mean.scheduled.num_decode_requests = whole(t.decodes / t.passes);
        mean.scheduled.sum_decode_kv_tokens = whole(t.kv_tokens / t.passes);
    }
    mean.queued.num_prefill_requests = whole(queued);
    mean.queued.sum_prefill_tokens = whole(queued * isl);
    return {role, {1, id, 0, mean}, t};
}

Engines::Engines(const Deployment& deployment, const Pool& pool, std::vector<EventBody>& out,
                 double step_length_s)
    : pool_{pool},
      p_{deployment.in_pool(pool)},
      role_{pool.config.role},
      speed_{p_.speed[role_]},
      step_s_{step_length_s},
      out_{out},
      noise_{noise_of(deployment, pool.config)},
      startups_{noise_.fork(1)} {
    if (!has_role(p_.mode, role_) || !pool.dependable || pool.initial == 0) return;
    target_ = std::clamp<std::int64_t>(std::llround(std::ceil(1.2 * p_.load(role_, 0.0))), p_.min_replicas,
                                       p_.max_replicas.value_or(INT64_MAX));
    target_ = pool.initial.value_or(target_);
    while (ready() < target_) join();
    count_working();
    if (role_ == Role::decode) batch_ = p_.batch_at_rate(p_.rate(0.0) / working_);
}

// The requests that one engine finishes in a step. Below a batch of 1, it idles in between.
double Engines::finishing(double batch, double started) const {
    return batch * (step_s_ - batch_prompts_s() - speed_.prompt_s * started) /
           (p_.osl * (fixed_s() + speed_.request_s * std::max(batch, 1.0)));
}

double Engines::room(double batch) const {
    if (role_ == Role::prefill) return working_ * p_.capacity(role_) * step_s_;
    batch = std::min(batch, p_.slots) - batch_each();
    const double without_prompts = finishing(batch, 0.0);
    const double each =
        (batch - batch_ + without_prompts) / (1.0 + without_prompts * speed_.prompt_s / step_s_);
    const double most = speed_.prompt_s > 0.0 ? most_prompt_share * step_s_ / speed_.prompt_s : HUGE_VAL;
    return working_ * std::clamp(each, 0.0, most);
}

Served Engines::serve(double arrivals, double limit) {
    Served s;
    const double most = room(p_.slots);
    s.started = std::min(queue_ + arrivals, most);
    queue_ += arrivals - s.started;
    s.gave_up = std::max(0.0, queue_ - most * p_.patience_s / step_s_);
    queue_ -= s.gave_up;
    limit_ = std::min(limit, p_.slots);
    if (working_ <= 0.0) return s;

    const double started = s.started / working_;
    s.ttft_s = queue_ > 0.0 ? queue_ / most * step_s_ : 0.0;
    if (role_ == Role::prefill) {
        const PassTotals t = prefill_totals(started);
        if (t.passes > 0.0) s.ttft_s += t.seconds / t.passes * (1.0 + t.seconds / step_s_);
        return s;
    }
    // The new batch x solves x + finishing(x) = held.
    const double held = batch_ + started;
    batch_ = held / (1.0 + finishing(1.0, started));
    if (batch_ > 1.0) {
        const double a = speed_.request_s;
        const double b =
            fixed_s() + (step_s_ - batch_prompts_s() - speed_.prompt_s * started) / p_.osl - held * a;
        batch_ = (std::sqrt(b * b + 4.0 * a * held * fixed_s()) - b) / (2.0 * a);
    }
    if (batch_ < empty_batch) batch_ = 0.0;
    s.ttft_s += speed_.prompt_s + 1.5 * (fixed_s() + speed_.request_s * batch_);
    if (batch_each() > 0.0) batch_tokens_ = mixed_totals(started, 1.0).decodes / (batch_ + batch_each());
    return s;
}

// Prompts share passes more often as the engine gets busy, until passes are full.
PassTotals Engines::prefill_totals(double started) const {
    if (started <= 0.0) return {};
    const double work = started * speed_.prompt_s / step_s_;
    const double prompts = std::min(
        pass_tokens / p_.isl,
        std::max(1.0 + work * work, started * speed_.fixed_s / step_s_ / std::max(1.0 - work, 1e-9)));
    const double passes = started / prompts;
    const double seconds = std::min(step_s_, passes * speed_.fixed_s + work * step_s_);
    return {.passes = passes,
            .seconds = seconds,
            .requests = started,
            .prompt_tokens = started * p_.isl,
            .running = prompts * seconds / step_s_};
}

PassTotals Engines::decode_totals(double started, double batch) const {
    const double decodes = finishing(batch, started) * p_.osl;
    const double passes = decodes / std::max(batch, 1.0);
    return {.passes = passes,
            .seconds = passes * speed_.fixed_s + decodes * speed_.request_s + started * speed_.prompt_s,
            .requests = started,
            .prompt_tokens = speed_.prompt_s > 0.0 ? started * p_.isl : 0.0,
            .decodes = decodes,
            .kv_tokens = decodes * (p_.isl + p_.osl / 2.0),
            .running = batch};
}

// Of an engine that has `share` times the mean of both kinds of requests.
PassTotals Engines::mixed_totals(double started, double share) const {
    const double batch = share * (batch_ + batch_each());
    const double prompts_s =
        std::min(share * (started * speed_.prompt_s + batch_prompts_s()), most_prompt_share * step_s_);
    const double decodes =
        batch * (step_s_ - prompts_s) / (speed_.fixed_s + speed_.request_s * std::max(batch, 1.0));
    const double passes = decodes / std::max(batch, 1.0);
    const double context = std::lerp(p_.isl + p_.osl / 2.0, held_batch_.isl + held_batch_.osl / 2.0,
                                     batch_each() / (batch_ + batch_each()));
    return {.passes = passes,
            .seconds = passes * speed_.fixed_s + decodes * speed_.request_s + prompts_s,
            .requests = share * (started + held_batch_.started / std::max(working_, 1.0)),
            .prompt_tokens = speed_.prompt_s > 0.0 ? prompts_s / speed_.prompt_s * p_.isl : 0.0,
            .decodes = decodes,
            .kv_tokens = decodes * context,
            .running = batch};
}

PassTotals Engines::health_check_totals() const {
    const double decodes = role_ == Role::decode ? health_check_osl - 1.0 : 0.0;
    const double tokens = speed_.prompt_s > 0.0 ? health_check_isl : 0.0;
    const double passes = decodes + (tokens > 0.0 ? 1.0 : 0.0);
    return {
        .passes = passes,
        .seconds = passes * speed_.fixed_s + decodes * speed_.request_s + tokens / p_.isl * speed_.prompt_s,
        .requests = 1.0,
        .prompt_tokens = tokens,
        .decodes = decodes,
        .kv_tokens = decodes * health_check_isl};
}

// Engines deviate from the mean in pairs, so that their sum stays right.
void Engines::scrape(Served& served, LatencyHistogram& itl, bool health_check) {
    const double engines = std::max(working_, 1.0);
    const double started = served.started / engines;
    const double batch = batch_ + batch_each();
    const double spare =
        p_.equal_batches
            ? 0.0
            : std::max(0.0, role_ == Role::decode ? limit_ / std::max(batch, empty_batch) - 1.0
                                                  : room(0.0) / std::max(served.started, 1e-9) - 1.0);
    const bool idle = started <= 0.0 && batch <= 0.0;
    double left = working_;
    double u = 0.0;
    double rounding = noise_.uniform();  // spreads the fractions of the queue over the engines
    for (Engine& engine : ready_) {
        if (engine.frozen) {
            send(engine, {}, frozen_queue);
            continue;
        }
        const bool first_of_pair = std::llround(working_ - left) % 2 == 0;
        u = !first_of_pair ? -u : left > 1.0 ? 2.0 * noise_.uniform() - 1.0 : 0.0;
        left -= 1.0;
        if (idle) {
            send(engine, health_check ? health_check_totals() : PassTotals{}, 0.0);
            continue;
        }
        const double share = 1.0 + std::clamp(deviation(std::max(batch, started), u), -spare, spare);
        PassTotals t = role_ == Role::prefill ? prefill_totals(started * share)
                       : batch_each() > 0.0   ? mixed_totals(started, share)
                                              : decode_totals(started * share, batch_ * share);
        // The gauge shows one moment, unless a limit holds the batch.
        const double moment = std::min(std::sqrt(t.running), spare * batch) * (2.0 * noise_.uniform() - 1.0);
        const double round_up = p_.equal_batches ? 0.5 : 0.999 * noise_.uniform();
        t.running = std::floor(std::max(0.0, t.running + moment) + 1e-6 + round_up);
        if (role_ == Role::decode) t.running = std::min(t.running, std::ceil(std::max(limit_, batch_)));
        if (t.decodes > 0.0) {
            const double pass_s = t.seconds / t.passes;
            if (p_.scraped) sim::observe(itl, Seconds{pass_s}, t.decodes);
            if (pass_s > p_.itl_s) served.slow_share += 1.0 / engines;
        }
        rounding += queue_ / engines;
        const double queued = std::floor(rounding);
        rounding -= queued;
        send(engine, t, queued);
    }
}

void Engines::send(Engine& engine, const PassTotals& t, double queued) {
    if (p_.scraped) out_.emplace_back(report_of(role_, engine.id, ++engine.scrapes, t, queued, p_.isl));
}

EngineJoined Engines::joined(const Engine& engine) const {
    Capabilities card{{}, std::llround(pass_tokens), {}, {}, {}};
    if (p_.tells_slots) card.max_num_seqs = std::llround(p_.slots);
    return {role_, {engine.id, 0}, card, pool_.config.name};
}

void Engines::announce() const {
    for (const Engine& engine : ready_) out_.emplace_back(joined(engine));
}

void Engines::join() {
    ready_.push_back({pool_.config.name + (role_ == Role::prefill ? "p" : "d") + std::to_string(created_++)});
    out_.emplace_back(joined(ready_.back()));
}

void Engines::leave(std::size_t index) {
    out_.emplace_back(EngineLeft{role_, {ready_[index].id, 0}});
    ready_.erase(ready_.begin() + static_cast<std::ptrdiff_t>(index));
}

// An engine that leaves takes its running requests along. One that joins shares those of the others.
void Engines::count_working() {
    const auto now = static_cast<double>(std::ranges::count(ready_, false, &Engine::frozen));
    if (now == 0.0 && !pool_.config.name.empty()) batch_ = 0.0;
    if (now > working_) batch_ *= working_ / now;
    working_ = now;
}

std::int64_t Engines::in_stock(double now_s) const {
    std::int64_t count = target_;
    for (const StockOut& out : pool_.stock_outs) {
        if (now_s >= out.begin_s && now_s < out.end_s) count = std::min(count, out.replicas);
    }
    return count;
}

void Engines::start_replicas(double now_s) {
    if (placed_) return;
    while (!starting_.empty() && held() > in_stock(now_s)) starting_.pop_back();
    while (held() < in_stock(now_s)) {
        const double share = startups_.chance(p_.quick_starts) ? quick_start_share : 1.0;
        starting_.push_back(now_s + share * p_.startup_s * startups_.lognormal(p_.startup_spread));
    }
}

void Engines::set_target(std::int64_t target, double now_s) {
    target_ = target;
    start_replicas(now_s);
}

void Engines::set_slowness(double slowness) {
    p_ = p_.in_pool({pool_.config, slowness / pool_.slowness, pool_.startup_s});
    speed_ = p_.speed[role_];
    pool_.slowness = slowness;
}

void Engines::change(const PoolChange& later) {
    set_slowness(later.slowness);
    set_startup(later.startup_s);
    p_.slots = later.slots.value_or(p_.slots);
    if (pool_.config.name.empty()) return;
    out_.emplace_back(ConfigChanged{{{"pools." + pool_.config.name + ".price", later.price}}});
}

void Engines::reconcile(double now_s) {
    if (pool_.change && now_s >= pool_.change->at_s) change(*std::exchange(pool_.change, std::nullopt));
    while (!starting_.empty() && held() > in_stock(now_s)) starting_.pop_back();
    while (ready() > (placed_ ? placed_->ready : in_stock(now_s))) leave(ready_.size() - 1);
    while (placed_ && ready() < placed_->ready) join();
    for (auto due = std::erase_if(starting_, [&](double at_s) { return at_s <= now_s; }); due > 0; --due)
        join();
    if (rolling()) {
        const auto unavailable =
            std::max<std::int64_t>(1, std::llround(rolling_share_ * static_cast<double>(target_)));
        while (!ready_.empty() && ready_.front().outdated && ready() > in_stock(now_s) - unavailable)
            leave(0);
        if (ready() == in_stock(now_s) && std::ranges::none_of(ready_, &Engine::outdated))
            rolling_share_ = 0.0;
    }
    start_replicas(now_s);
    count_working();
    const Replicas unschedulable{p_.reports_unschedulable ? target_ - held() : 0};
    InventoryRead read{role_, Replicas{ready()}, Replicas{target_}, rolling(), {},
                       {},    pool_.config.name, unschedulable};
    if (placed_) read.terminating = Replicas{placed_->terminating};
    out_.emplace_back(std::move(read));
}

std::int64_t Engines::part(double share) const {
    return std::min(ready(), whole(share * static_cast<double>(ready())));
}

std::int64_t Engines::lose(double share) {
    const std::int64_t count = part(share);
    for (std::int64_t i = 0; i < count; ++i) leave(0);
    count_working();
    return count;
}

std::int64_t Engines::freeze(double share) {
    const std::int64_t count = part(share);
    std::for_each_n(ready_.begin(), count, [](Engine& engine) { engine.frozen = true; });
    count_working();
    return count;
}

void Engines::freeze_all_but(std::int64_t oldest) {
    for (Engine& engine : ready_) engine.frozen = oldest-- <= 0;
    count_working();
}

void Engines::thaw() {
    for (Engine& engine : ready_) engine.frozen = false;
    count_working();
}

void Engines::begin_rolling_update(double share) {
    rolling_share_ = share;
    for (Engine& engine : ready_) engine.outdated = true;
}

}  // namespace dynaplan::unattended
