#include "plan/pipeline/measure/meter.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "plan/pipeline/measure/prefetch.hpp"
#include "plan/pipeline/measure/scales.hpp"
#include "plan/pipeline/measure/selection.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double stall_factor = 4.0;      // times the prediction; noise stays well below this
constexpr double stall_least_s = 0.25;    // shorter delays are ordinary jitter
constexpr double assumed_output = 256.0;  // tokens, until a request has been counted
constexpr double peak_expiry_s = 240.0;   // a stray batch is forgotten within twice this time
constexpr double least_slowdown = 0.5;    // bounds what an engine that seems fast is trusted with
constexpr double max_skewed_share = 1.5;  // a router that prefers an engine moves on when it is this busy
constexpr double sticky_share = 2.0;      // more is traffic that sticks to the engine
constexpr double least_own_share = 0.01;  // of a request's context is not shared
constexpr double least_mixed_requests = 40.0;  // a mean of fewer is mostly chance, so a young one keeps them
constexpr double wrong_limit_factor = 1.1;     // a smaller difference may be an error of the measurement
constexpr double unused_limit_factor = 1.5;    // a limit this far above its highest use holds nothing back
constexpr double lasting_queue_s = 30.0;       // gives several measurements of the largest pass
constexpr double sampled_share = 0.1;          // of the passes; with fewer missing, the admissions show
constexpr double least_handover_share = 0.7;   // of the admissions, whose estimate is rarely too high

EngineLimits limits_of(const Capabilities& card, const EngineLimits& otherwise) {
    const auto number = [](const std::optional<std::int64_t>& n, double fallback) {
        return n ? static_cast<double>(*n) : fallback;
    };
    return {number(card.max_num_batched_tokens, otherwise.pass_tokens),
            number(card.max_num_seqs, otherwise.sequences), number(card.max_kv_tokens, otherwise.kv_tokens)};
}

// vLLM counts no pass that gives no request a token, so the first chunks of a prompt on an idle engine are
// missing. Their fixed cost would pass for work.
PassTotals with_all_chunks(PassTotals t, double pass_tokens) {
    if (t.decodes < t.passes) t.passes = std::max(t.passes, t.decodes + t.prompt_tokens / pass_tokens);
    return t;
}

}  // namespace

double Meter::Confirmed::add(double growth) {
    const double now = ahead[0] + growth;
    const double median = std::clamp(now, std::min(ahead[0], ahead[1]), std::max(ahead[0], ahead[1]));
    ahead = {now - median, ahead[0] - median};
    return median;
}

Meter::Meter(const PlannerConfig& c, Role role)
    : policy_{c.policy},
      rules_{c.rules_left_out},
      model_{{c.max_num_fpm_samples, c.fpm_sample_bucket_size, c.load_min_observations,
              c.policy.warmup_outlier, c.policy.model_error_max}},
      dialect_{kind_of(c.mode, role), c.policy.engine_silent} {
    cost_.kind = kind_of(c.mode, role);
    pools_.configure(c.pools);
}

bool Meter::take(const EngineObservation& report, TimePoint now, const PassTotals* totals) {
    if (totals == nullptr) {
        const ReportFacts facts = dialect_.read(report, now);
        if (facts.missing_steady) count(report, *facts.missing_steady, nullptr, now);
        if (facts.missing_like_last) count(report, *facts.missing_like_last, nullptr, now);
        return count(report, facts, nullptr, now);
    }
    const double pass_tokens =
        std::max(card_.pass_tokens > 0.0 ? card_.pass_tokens : Dialect::assumed_pass_tokens, pass_tokens_);
    const PassFacts facts = dialect_.read(
        report, with_all_chunks(*totals, card_.pass_tokens > 0.0 ? pass_tokens : HUGE_VAL), pass_tokens, now);
    if (facts.late_s <= 0.0) {
        late_.remove(report.engine);
        return count(report, facts, totals, now);
    }
    const Work others = std::exchange(open_, {});
    const bool usable = count(report, facts, totals, now);
    late_.add(report.engine, std::exchange(open_, others), facts.late_s);
    return usable;
}

bool Meter::count(const EngineObservation& report, const PassFacts& facts, const PassTotals* totals,
                  TimePoint now) {
    const std::size_t index = number_of(report.engine);
    if (index >= engines_.size()) engines_.resize(index + 1);
    const double seen_passes = facts.averaged ? std::max(1.0, facts.weight) : 1.0;
    if (dialect_.find(report.engine)->gaps.too_sparse()) return true;
    if (!facts.assumed) open_.reports += seen_passes;
    Engine& e = engines_[index];
    const auto confirm = [&facts](Confirmed& count, double growth) {
        return facts.late_s > 0.0 ? growth : count.add(growth);
    };
    if (!facts.assumed) {
        open_.queued_tokens += confirm(e.tokens, facts.queue_growth.tokens);
        open_.queued_requests += confirm(e.requests, facts.queue_growth.requests);
        e.arrivals += facts.queue_growth.prompts + facts.queue_growth.requests;
        if (cost_.kind != EngineKind::prefill) open_.running += confirm(e.running, facts.batch_growth);
    }
    if (facts.shape.empty()) return true;

    model::FleetPassModel::Observed seen;
    const double slower = pools_.slowdown(e.pool);
    if (facts.assumed || !pools_.teaches(e.pool)) seen.typical = model_.predict(std::nullopt, facts.shape);
    if (facts.assumed)
        seen.own = model_.predict(report.engine, facts.shape);
    else if (facts.seconds > 0.0 && seen.typical <= 0.0)
        seen = model_.observe(report.engine, {facts.shape, facts.seconds / slower}, e.slowdown);
    copy_slowdown(report.engine);
    seen.own *= slower;
    // A prediction for a shape that was never seen can be far off.
    double seconds = facts.seconds > 0.0 && !seen.outlier
                         ? facts.seconds
                         : std::min(slower * model_.predict(report.engine, facts.shape), facts.longest_s);
    if (seconds <= 0.0) {
        open_.untimed += seen_passes;
        return true;
    }
    // Three consecutive slow passes are not treated as stalls.
    const double lasting = std::min({facts.seconds, e.before[0], e.before[1]});
    if (!facts.assumed) e.before = {facts.seconds, e.before[0]};
    if (seen.own > 0.0 && seconds > stall_factor * std::max(seen.own, lasting) + stall_least_s) {
        if (!facts.assumed) stalled_ += seen_passes * (seconds - seen.own);
        seconds = seen.own;
    }
    const Backlog queue = dialect_.queue_of(*dialect_.find(report.engine));
    e.card = limits_of(report.capabilities, card_);
    for (std::size_t i = 0; !e.working && i < engines_.size(); ++i) {
        const Engine& other = engines_[i];
        if (other.card == e.card && other.pool == e.pool && other.batch.valid_s() > e.batch.valid_s())
            e.batch.inherit(other.batch);
    }
    e.working = true;
    add_work(e, facts, seconds, seen.typical);
    prompts_.observe(facts, e.prompts);
    if (facts.assumed) assumed_passes_ += facts.weight;
    if (e.pool && seen.typical > 0.0 && facts.seconds > 0.0 && !seen.outlier) {
        pools_.all()[*e.pool].seconds += facts.weight * seconds;
        pools_.all()[*e.pool].predicted += facts.weight * seen.typical;
        pools_.all()[*e.pool].pass = facts.shape;
    }
    const EngineLimits limits = known_limits(e);
    e.batch.observe(facts, queue, limits, ceiling_.is_in_doubt());
    cost_.averaged = facts.averaged;
    if (totals != nullptr) {
        (e.pool ? pools_.all()[*e.pool].slots : slots_)
            .observe(facts, queue, {0.0, e.card.sequences, limits.kv_tokens}, cost_);
        e.pass_tokens = std::max(e.pass_tokens, totals->pass_tokens);
    }
    const double held = facts.running + queue.prompts + queue.requests;
    e.busy_s += facts.weight * seconds;
    e.held_s += facts.weight * seconds * held;
    if (facts.shape.batch > 0.0) in_flight_.observe(facts, held);
    if (seen.refitted && mix_.passes <= 0.0) update_cost();  // a breach can come before the first tick
    track_latency(report.engine, facts, seconds, std::min(seconds, lasting));
    // Assumed passes follow the last reported one without a pause.
    const TimePoint end = facts.assumed ? std::min(now, e.last_at + Seconds{facts.weight * seconds}) : now;
    track_first_tokens(e, facts, seconds, queue, end);
    return !seen.outlier;
}

void Meter::add_work(Engine& e, const PassFacts& facts, double seconds, double predicted) {
    const double n = facts.weight;
    // Until the speed of a pool is known, its work is what the model predicts.
    const double busy = !pools_.teaches(e.pool) && predicted > 0.0
                            ? n * predicted
                            : n * seconds / (e.slowdown * pools_.slowdown(e.pool));
    open_.busy += busy;
    open_.modelled += predicted > 0.0 ? busy : 0.0;
    const bool is_measured = seconds == facts.seconds && !facts.assumed && facts.late_s <= 0.0;
    if (cost_.kind != EngineKind::prefill && is_measured && has_known_speed(e)) {
        curve_.add({facts.shape, ratio(busy, n)}, n);
        open_.taught += busy;
    }
    open_.predicted += n * predicted;
    open_.passes += n;
    if (facts.shape.has_prefill()) (facts.shape.batch > 0.0 ? open_.mixed_passes : open_.prompt_passes) += n;
    open_.cut += n * facts.cut;
    open_.tokens += n * facts.shape.tokens;
    open_.attention += n * facts.shape.attention;
    open_.decodes += n * facts.shape.batch;
    open_.kv += n * facts.shape.kv;
    open_.shared_kv += n * facts.shape.batch * facts.shared;
    open_.decode_time += n * cost_.overhead * facts.shape.batch * std::max(seconds, facts.seconds);
    const double started = facts.counted
                               ? facts.started
                               : facts.shape.batch * ratio(mix_.requests, mix_.decodes, 1.0 / assumed_output);
    open_.requests += n * started;
    open_.siblings += n * started * (1.0 - 1.0 / facts.sequences);
    e.arrivals += n * started;
    if (!facts.assumed) open_.seen_starts += facts.started;
    if (!facts.continued) {
        open_.cached += n * facts.cached;
        open_.cached_among += n * facts.started;
    }
}

// Between sampled reports, requests replace each other unseen. The prefill role has counted them all.
void Meter::count_handovers(double requests, double kept) {
    const bool sampled = assumed_passes_ > sampled_share * open_.passes || dialect_.misses_admissions();
    if (open_.passes <= 0.0) return;
    admitted_ = sampled ? kept * admitted_ + open_.requests : 0.0;
    handed_over_ = sampled ? kept * handed_over_.value_or(0.0) + requests : 0.0;
    if (sampled && trusts_handovers()) open_.requests = requests;
}

// Prefill engines that are not heard count too few.
bool Meter::trusts_handovers() const { return handed_over_ >= least_handover_share * admitted_; }

Work Meter::close(Seconds elapsed, std::optional<double> handed_over) {
    model_.elapse(elapsed.count());
    late_.close(elapsed.count(), open_);
    drop_samples_of_other_speed();
    teacher_.watched_s -= elapsed.count();
    if (teacher_.watched_s <= 0.0) teacher_ = {};
    const double kept = std::exp(-elapsed / policy_.averages_window);
    if (handed_over) count_handovers(*handed_over, kept);
    assumed_passes_ = 0.0;
    // Stalls count as work, but spread out so that one of them does not look like a burst.
    const double stalls = open_.passes > 0.0 ? stalled_ * (1.0 - kept) : 0.0;
    stalled_ *= kept;
    open_.busy += stalls;
    open_.modelled += stalls;
    open_.taught += stalls;
    // A profile, or the checkpoint of an earlier release, may know more than the first interval.
    if (!curve_.ready() && cost_.kind != EngineKind::prefill) curve_.start_from(model_.typical().samples());
    open_.expected = curve_.close(elapsed.count());
    open_.elapsed = elapsed.count();
    // A gauge is read at one moment, and batches grow only by the requests that start.
    if (cost_.averaged) open_.running = std::min(open_.running, open_.requests);
    const Work work = std::exchange(open_, {});
    close_engines(work);
    if (work.passes > 0.0) {  // an idle role keeps its last request mix
        worked_s_ += work.elapsed;
        const double age = cost_.averaged
                               ? worked_s_ * std::max(1.0, ratio(least_mixed_requests, mix_.requests, 1.0))
                               : worked_s_;
        mix_.scale(retained(work.elapsed, 2.0 * policy_.averages_window.count(), age));
        mix_.add(work);
        prompts_.age(work.elapsed);
        batch_ += (work.decodes / work.passes - batch_) *
                  std::min(1.0, ratio(work.elapsed, std::min(worked_s_, swing_window_s)));
        largest_batch_.add(batch_, work.elapsed);
    }
    const Cost before = cost_;
    update_cost();
    reprice(before, work);
    return work;
}

// The curve moves a little in each interval, and a new price rescales days of history.
void Meter::reprice(const Cost& before, const Work& work) {
    constexpr double least_change = 0.02;
    repriced_ = cost_.repriced_from(before, mix_, ratio(work.decodes, work.passes));
    relearned_ *= cost_.relearned_from(before, mix_);
    // A learned limit takes over what a batch limit has changed, and must not take this for a part of it.
    if (std::abs(relearned_ - 1.0) >= least_change && !repriced_.by_batch_limit)
        repriced_.factor *= std::exchange(relearned_, 1.0);
}

void Meter::copy_slowdown(EngineIndex index) {
    if (const auto* modelled = model_.find(index)) engines_[number_of(index)].modelled = modelled->slowdown;
}

void Meter::close_engines(const Work& work) {
    const bool expire = (expiry_s_ += work.elapsed) >= peak_expiry_s;
    if (expire) {
        expiry_s_ = 0.0;
        dialect_.expire();
    }
    slots_.close(work.elapsed, expire && !ceiling_.is_in_doubt());
    if (!pools_.empty()) close_pools(work.elapsed, expire);
    std::vector<double> slowdowns;
    slowdowns.reserve(engines_.size());
    const double engine_s = work.elapsed / cost_.overhead;
    double arrivals = 0.0;
    double known_cap = 0.0;
    double lowest_peak = HUGE_VAL;
    double clients = 0.0;
    double blocked = 0.0;
    for (std::size_t i = 0; i < engines_.size(); ++i) {
        prefetch_ahead(engines_, i);
        const Engine& e = engines_[i];
        if (e.working) slowdowns.push_back(e.modelled);
        blocked += e.batch.blocked_s() > 0.0 ? 1.0 : 0.0;
        clients += ratio(e.held_s, std::max(e.busy_s, engine_s - 2.0 * e.last_s));
        arrivals += std::max(0.0, e.arrivals);
        // The engine's own slots say nothing about a router in front of it.
        if (e.batch.learned_sequences() != e.card.sequences)
            known_cap = std::max(known_cap, e.batch.learned_sequences());
        if (e.working) lowest_peak = std::min(lowest_peak, e.batch.peak_sequences());
    }
    in_flight_.close(work, cost_, clients, std::max(known_cap, lowest_peak));
    if (slowdowns.empty()) return;
    ceiling_.observe(work, static_cast<double>(slowdowns.size()), blocked);
    if (pools_.empty()) cliff_.observe(work, std::ssize(slowdowns));  // each pool would have its own
    const double even = arrivals / static_cast<double>(slowdowns.size());
    // The lower quartile stays with one GPU type while the mix of types varies.
    const double typical = nth_smallest(slowdowns, slowdowns.size() / 4);
    typical_ = typical;
    const double kept = retained(work.elapsed, policy_.averages_window.count(), worked_s_);
    const double gain = 1.0 - std::exp(-work.elapsed / policy_.averages_window.count());
    const double share_gain = gain / 2.0 * std::min(1.0, even);
    for (Engine& e : engines_) {
        e.decode_time *= kept;
        e.decodes *= kept;
        e.busy_s = e.held_s = 0.0;
        e.batch.close(work.elapsed, expire);

        e.pace += gain * (ratio(e.modelled, typical) - e.pace);
        const bool distinct = e.pace > distinct_pace_factor || e.pace < 1.0 / distinct_pace_factor;
        e.slowdown = e.working && distinct ? std::max(e.pace, least_slowdown) : 1.0;
        const double own = std::max(0.0, std::exchange(e.arrivals, 0.0));
        const PoolSpeed* pool = e.pool ? &pools_.all()[*e.pool] : nullptr;
        if (e.working)
            e.share +=
                share_gain * (ratio(own, pool != nullptr ? pool->arrivals / pool->working : even) - e.share);
        e.skewed = (e.hot || e.skewed) && e.share > clear_change_factor;
        e.sticky = e.skewed && (e.sticky || e.share > sticky_share);
    }
}

// Reports count a shared prefix for each request, and the cache holds it once. So it holds more of those
// tokens than its size.
EngineLimits Meter::known_limits(const Engine& e) const {
    EngineLimits limits = e.card;
    if (shared_kv_ > 0.0 && limits.kv_tokens > context_) {
        const double own = std::max(context_ - shared_kv_, least_own_share * context_);
        limits.kv_tokens = (limits.kv_tokens - shared_kv_) / own * context_;
    }
    if (const double slots = (e.pool ? pools_.all()[*e.pool].slots : slots_).slots();
        slots > 0.0 && (limits.sequences <= 0.0 || slots < limits.sequences))
        limits.sequences = slots;
    return limits;
}

// FPMs do not show the use of the cache. Their cache hits count as shared once a batch has had more KV tokens
// than the cache holds.
void Meter::update_sharing(const Work& mix) {
    context_ = ratio(mix.kv, mix.decodes);
    shared_kv_ = ratio(mix.shared_kv, mix.decodes);
    if (cost_.averaged || mix.cached <= 0.0) return;
    const bool proved = std::ranges::any_of(engines_, [](const Engine& e) {
        return e.card.kv_tokens > 0.0 && e.batch.peak_kv_tokens() > wrong_limit_factor * e.card.kv_tokens;
    });
    if (proved) shared_kv_ = std::min(context_, ratio(mix.cached, mix.cached_among));
}

void Meter::find_wrong_limits(CapacityResult& out) const {
    if (card_.pass_tokens > 0.0 && pass_tokens_ > wrong_limit_factor * card_.pass_tokens)
        out.wrong_max_num_batched_tokens = {card_.pass_tokens, pass_tokens_};
    if (!cost_.averaged) return;
    for (const Engine& e : engines_) {
        const double given = e.card.sequences;
        const double slots = (e.pool ? pools_.all()[*e.pool].slots : slots_).slots();
        // Requests keep waiting, and neither the slots nor the cache explain it.
        const bool roomy = slots <= 0.0 && e.batch.peak_sequences() != given &&
                           unused_limit_factor * e.batch.peak_kv_tokens() < e.card.kv_tokens;
        if (roomy && e.batch.blocked_s() >= lasting_queue_s && e.pass_tokens > 0.0 &&
            card_.pass_tokens > unused_limit_factor * pass_tokens_)
            out.wrong_max_num_batched_tokens = {card_.pass_tokens, pass_tokens_};
        if (given <= 0.0) continue;
        if (e.batch.peak_sequences() > given) out.wrong_max_num_seqs = {given, e.batch.peak_sequences()};
        if (slots > 0.0 && given > wrong_limit_factor * slots) out.wrong_max_num_seqs = {given, slots};
    }
}

// A share above the even one counts only once it has overloaded the engine. Many routers prefer an engine
// until it is busy. A far higher share is traffic that sticks to the engine, however many others there are.
void Meter::update_cost() {
    std::vector<EngineTraits> traits;
    traits.reserve(engines_.size());
    const Work& mix = mix_.passes > 0.0 ? mix_ : open_;
    update_sharing(mix);
    cost_.limits.pass_tokens = dialect_.largest_pass();
    pass_tokens_ = 0.0;
    double pass_prompts = 0.0;
    const bool unequal = rules_.has(Rule::unequal_engines);
    const bool cards_hold = pools_.empty() && shared_kv_ <= 0.0 && slots_.slots() <= 0.0;
    for (const Engine& e : engines_) {
        if (!e.working) continue;
        EngineTraits& own = traits.emplace_back();
        own.limits = e.batch.limits(cards_hold ? e.card : known_limits(e));
        own.limits.sequences = cliff_.limit(own.limits.sequences);
        pass_tokens_ = std::max(pass_tokens_, e.pass_tokens);
        own.limits.pass_tokens = cost_.limits.pass_tokens;
        pass_prompts = std::max(pass_prompts, own.limits.pass_prompts);
        if (!unequal) continue;
        own.slowdown = e.slowdown;
        own.share = std::min(e.share, e.skewed && !e.sticky ? max_skewed_share : 1.0);
    }
    cost_.limits.pass_prompts = pass_prompts;
    cost_.overhead = dialect_.overhead();
    cost_.seen_batch = largest_batch_.size;
    cost_.pace = pools_.slowdown(pools_.reference());
    if (!pools_.empty()) price_as_reference(traits);
    update(cost_, mix, {targets_.ttft / cost_.overhead, targets_.pass / cost_.overhead}, traits);
    if (!pools_.empty()) price_pools(mix);
}

// Until an interval has ended, only the model has learned anything.
void Meter::update(Cost& cost, const Work& mix, const Targets& targets,
                   std::span<const EngineTraits> engines) const {
    const model::PassModel& typical = model_.typical();
    if (curve_.ready() || cost.kind == EngineKind::prefill)
        return cost.update(typical, curve_, mix, targets, hit_rate_, engines);
    cost.update(typical, model::CurveEstimator::of(typical.samples()), mix, targets, hit_rate_, engines);
}

double Meter::set_targets(const Targets& targets, double allowed_misses, double hit_rate,
                          double tokens_per_pass) {
    cost_.spared_share = allowed_misses / 2.0;
    hit_rate_ = hit_rate;
    tokens_per_pass_ = tokens_per_pass;
    if (std::exchange(targets_, targets) == targets) return 1.0;
    const double before = cost_.per_request;
    update_cost();
    return ratio(cost_.per_request, before, 1.0);
}

void Meter::set_card(const Capabilities& card) { card_ = limits_of(card, {}); }

Cost Meter::cost_under(const Targets& targets) const {
    Cost cost = cost_;
    update(cost, mix_.passes > 0.0 ? mix_ : open_,
           {targets.ttft / cost.overhead, targets.pass / cost.overhead});
    return cost;
}

Cost Meter::predicted_cost(double isl, double osl) const {
    Cost cost;
    cost.kind = cost_.kind;
    cost.elsewhere = cost_.elsewhere;
    cost.pace = cost.slowdown = cost_.pace;
    cost.limits = cost_.known ? cost_.limits : card_;
    const double prompt = std::max(1.0, isl * (1.0 - hit_rate_));
    cost.limits.pass_tokens = card_.pass_tokens > 0.0 ? std::max(card_.pass_tokens, pass_tokens_)
                                                      : std::max(prompt, dialect_.largest_pass());
    const Work work = predicted_work(cost.kind, model_.typical(), cost.limits, prompt, isl + osl / 2.0,
                                     std::max(1.0, osl / tokens_per_pass_));
    update(cost, work, targets_);
    if (cost.kind == EngineKind::prefill)
        cost.per_request = cost.pace * work.busy;  // no evidence that prompts share passes
    return cost;
}

// The role's model was learned on the oldest engine. Pools have a speed of their own.
void Meter::note_departure(EngineIndex index) {
    const auto* own = model_.find(index);
    if (own == nullptr || number_of(index) >= engines_.size() || !pools_.empty()) return;
    for (std::size_t i = 0; i < engines_.size(); ++i) {
        const auto* other = model_.find(static_cast<EngineIndex>(i));
        if (other != nullptr && other != own && other->model.passes() >= own->model.passes()) return;
    }
    teacher_ = {own->slowdown, level_window_s};
}

// A fit through the samples of two speeds takes their difference for a fixed cost. The speed of a new engine
// shows only after some reports.
void Meter::drop_samples_of_other_speed() {
    bool replaced = false;
    for (std::size_t i = 0; teacher_.watched_s > 0.0 && i < engines_.size(); ++i) {
        const auto* other = model_.find(static_cast<EngineIndex>(i));
        if (other == nullptr) continue;
        const double factor = teacher_.slowdown / other->slowdown;
        if (std::max(factor, 1.0 / factor) < distinct_pace_factor) return;
        replaced = true;
    }
    if (!replaced) return;
    model_.drop_samples();
    teacher_ = {};
}

void Meter::forget(EngineIndex index) {
    note_departure(index);
    model_.forget(index);
    drop_samples_of_other_speed();
    dialect_.forget(index);
    late_.remove(index);
    if (number_of(index) < engines_.size()) engines_[number_of(index)] = {};
}

void Meter::resume() {
    dialect_.resume();
    late_ = {};
    open_ = {};
}

}  // namespace dynaplan::plan::pipeline
