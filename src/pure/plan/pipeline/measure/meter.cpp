#include "plan/pipeline/measure/meter.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "plan/pipeline/measure/tuning.hpp"

namespace dynaplan::plan::pipeline {

namespace {

EngineLimits limits_of(const Capabilities& card, const EngineLimits& otherwise) {
    const auto number = [](const std::optional<std::int64_t>& n, double fallback) {
        return n ? static_cast<double>(*n) : fallback;
    };
    return {number(card.max_num_batched_tokens, otherwise.pass_tokens),
            number(card.max_num_seqs, otherwise.sequences), number(card.max_kv_tokens, otherwise.kv_tokens)};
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
      model_{{c.max_num_fpm_samples, c.fpm_sample_bucket_size, c.load_min_observations,
              c.policy.warmup_outlier, c.policy.model_error_max}},
      dialect_{kind_of(c.mode, role), c.policy.engine_silent} {
    cost_.kind = kind_of(c.mode, role);
}

bool Meter::take(const EngineObservation& report, TimePoint now, const PassTotals* totals) {
    const PassFacts facts = totals == nullptr ? dialect_.read(report, now)
                                              : dialect_.read(report, *totals, card_.pass_tokens, now);
    const std::size_t index = number_of(report.engine);
    if (index >= engines_.size()) engines_.resize(index + 1);
    const double seen_passes = facts.averaged ? std::max(1.0, facts.weight) : 1.0;
    open_.reports += seen_passes;
    Engine& e = engines_[index];
    open_.queued_tokens += e.tokens.add(facts.queue_growth.tokens);
    open_.queued_requests += e.requests.add(facts.queue_growth.requests);
    e.arrivals += facts.queue_growth.prompts + facts.queue_growth.requests;
    if (cost_.kind != EngineKind::prefill) open_.running += e.running.add(facts.batch_growth);
    if (facts.shape.empty()) return true;

    model::FleetPassModel::Observed seen;
    if (facts.seconds > 0.0) seen = model_.observe(report.engine, {facts.shape, facts.seconds}, e.slowdown);
    double seconds =
        facts.seconds > 0.0 && !seen.outlier ? facts.seconds : model_.predict(report.engine, facts.shape);
    if (seconds <= 0.0) {
        open_.untimed += seen_passes;
        return true;
    }
    // Three consecutive slow passes are not treated as stalls.
    const double lasting = std::min({facts.seconds, e.before[0], e.before[1]});
    e.before = {facts.seconds, e.before[0]};
    if (seen.own > 0.0 &&
        seconds > tuning::stall_factor * std::max(seen.own, lasting) + tuning::stall_least_s) {
        stalled_ += seen_passes * (seconds - seen.own);
        seconds = seen.own;
    }
    const Backlog queue = dialect_.queue_of(*dialect_.find(report.engine));
    e.card = limits_of(report.capabilities, card_);
    for (std::size_t i = 0; !e.working && i < engines_.size(); ++i) {
        const Engine& other = engines_[i];
        if (other.card == e.card && other.batch.valid_s() > e.batch.valid_s()) e.batch.inherit(other.batch);
    }
    e.working = true;
    add_work(e, facts, seconds, seen.typical);
    e.batch.observe(facts, queue, e.card);
    const double held = facts.running + queue.prompts + queue.requests;
    e.busy_s += facts.weight * seconds;
    e.held_s += facts.weight * seconds * held;
    if (facts.shape.batch > 0.0) in_flight_.observe(facts, held);
    if (seen.refitted && mix_.passes <= 0.0) update_cost();  // a breach can come before the first tick
    track_latency(report.engine, facts, seconds, std::min(seconds, lasting));
    track_first_tokens(e, facts, seconds, queue, now);
    return !seen.outlier;
}

void Meter::add_work(Engine& e, const PassFacts& facts, double seconds, double predicted) {
    const double n = facts.weight;
    const double busy = n * seconds / e.slowdown;
    open_.busy += busy;
    open_.modelled += predicted > 0.0 ? busy : 0.0;
    // Prompt tokens activate experts too.
    const double active = std::clamp(cost_.batch, facts.shape.batch,
                                     facts.shape.batch > 0.0 ? facts.shape.batch + facts.shape.tokens : 0.0);
    open_.first_bend += n * std::min(active, model::PassFit::bend_batches[0]);
    open_.second_bend += n * std::min(active, model::PassFit::bend_batches[1]);
    open_.predicted += n * predicted;
    open_.passes += n;
    open_.tokens += n * facts.shape.tokens;
    open_.attention += n * facts.shape.attention;
    open_.decodes += n * facts.shape.batch;
    open_.kv += n * facts.shape.kv;
    open_.decode_time += n * cost_.overhead * facts.shape.batch * std::max(seconds, facts.seconds);
    const double started =
        facts.counted ? facts.started
                      : facts.shape.batch * ratio(mix_.requests, mix_.decodes, 1.0 / tuning::assumed_size);
    open_.requests += n * started;
    e.arrivals += n * started;
    open_.seen_starts += facts.started;
    if (!facts.continued) {
        open_.cached += n * facts.cached;
        open_.cached_among += n * facts.started;
    }
}

void Meter::track_latency(EngineIndex index, const PassFacts& facts, double seconds, double lasting) {
    Engine& e = engines_[number_of(index)];
    const model::PassShape& shape = facts.shape;
    if (shape.batch <= 0.0 && cost_.kind == EngineKind::aggregated) {
        e.paused_s += facts.weight * seconds;
        e.joining += facts.weight * facts.started;
    }
    if (shape.batch > 0.0) {
        // An engine that runs prefill in passes of its own pauses the requests that were decoding.
        const double paused = ratio(std::exchange(e.paused_s, 0.0), facts.weight) *
                              std::max(0.0, 1.0 - std::exchange(e.joining, 0.0) / shape.batch);
        e.pass_now = std::min(seconds, model_.predict(index, {0.0, 0.0, shape.batch, shape.kv}));
        if (cost_.kind == EngineKind::decode) e.pass_now = std::max(e.pass_now, lasting);
        const EngineLimits own = e.batch.limits(e.card);
        e.at_limit =
            std::max(ratio(shape.batch, own.sequences), ratio(shape.kv, own.kv_tokens)) >= tuning::most_share;
        const double span = std::clamp(cost_.decode_passes * tuning::itl_span_share, tuning::min_samples,
                                       tuning::assumed_size);
        if (e.decodes <= 0.0) e.pass_recent = e.pass_now;
        e.pass_recent += std::min(1.0, facts.weight / span) * (seconds + paused - e.pass_recent);
        e.decode_time += facts.weight * shape.batch * (std::max(seconds, facts.seconds) + paused);
        e.decodes += facts.weight * shape.batch;
    }
    if (!cost_.known || e.pass_recent <= cost_.configured.pass) return;
    const bool avoidable = !e.hot && e.pass_recent > cost_.planned.pass;
    (avoidable ? open_.late_decodes : open_.unavoidable_decodes) += facts.weight * shape.batch;
}

// A request waits for the rest of the running pass, then for the queue, and then for its own pass.
void Meter::track_first_tokens(Engine& e, const PassFacts& facts, double seconds, const Backlog& queue,
                               TimePoint now) {
    const double pause = (now - std::exchange(e.last_at, now)).count() - seconds * cost_.overhead;
    const bool decoding = facts.shape.batch > (cost_.kind == EngineKind::decode ? facts.started : 0.0);
    const double before = decoding || pause < (1.0 - tuning::most_share) * seconds ? e.last_s : 0.0;
    e.last_s = seconds;
    const double allowed = cost_.known ? cost_.planned.ttft - cost_.elsewhere : HUGE_VAL;
    // `alone` is the time that the request needs on an idle engine.
    const auto count_late = [&](double requests, double running, double after, double alone) {
        const double share =
            std::clamp(ratio(running + after - allowed, running, after > allowed ? 1.0 : 0.0), 0.0, 1.0);
        (e.hot || alone > allowed ? open_.unavoidable_requests : open_.late_requests) += requests * share;
    };
    if (facts.continued) {
        if (e.prompt_s <= allowed && e.prompt_s + seconds > allowed)
            open_.unavoidable_requests += facts.weight;
        e.prompt_s += seconds;
    }

    const double started = facts.weight * facts.started;
    const double growth = facts.queue_growth.prompts + facts.queue_growth.requests;
    const double arrived = std::max(0.0, started + growth);
    const double unqueued = std::clamp(arrived - queue.prompts - queue.requests, 0.0, started);
    if (started > 0.0) {
        e.prompt_s = seconds;
        // A prompt may go on after a full pass, and a mean pass is shorter than one with a prompt.
        const double own = facts.full || facts.averaged ? std::max(seconds, cost_.prompt_s) : seconds;
        open_.unqueued += unqueued;
        open_.first_token_s += unqueued * (before / 2.0 + own);
        if (cost_.kind != EngineKind::decode)
            count_late(unqueued, before, own, own / std::max(1.0, facts.prompts));
    }
    if (queue.empty()) return;
    count_late(arrived - unqueued, seconds, wait(queue, e),
               ratio(queue.tokens, queue.prompts) * cost_.computed_share * cost_.per_token);
}

double Meter::wait(const Backlog& queue, const Engine& e) const {
    const double for_slots =
        (queue.requests > 0.0 && e.at_limit) || e.batch.blocked_s() > cost_.planned.ttft / 2.0
            ? queue.prompts + queue.requests - 1.0
            : 0.0;
    return std::max(queue.tokens * cost_.computed_share * cost_.per_token * e.slowdown,
                    for_slots * cost_.per_waiting);
}

Meter::Latency Meter::latency(const Dialect::Engine& facts, const Engine& e, double share_waiting) const {
    Latency l;
    l.ttft = cost_.best.ttft;
    l.pass = cost_.best.pass;
    double pass = 0.0;
    if (facts.last.batch > 0.0 && cost_.kind != EngineKind::prefill) {
        const bool mixed = cost_.kind == EngineKind::aggregated || e.pass_now <= 0.0;
        pass = mixed ? std::max(e.pass_now, e.pass_recent) : e.pass_now;
        l.pass = mixed ? std::max(e.pass_now, ratio(e.decode_time, e.decodes)) : e.pass_now;
    }
    if (e.paused_s > 0.0 && !facts.last.empty()) l.pass = std::max(l.pass, ratio(e.decode_time, e.decodes));
    l.severe = pass > tuning::clear_factor * cost_.planned.pass;
    if (const Backlog queue = dialect_.queue_of(facts); !queue.empty() || share_waiting > 0.0) {
        const double waiting = wait(queue, e) + share_waiting * cost_.per_waiting;
        const double max_queue = std::max(facts.last.batch, tuning::min_samples);
        const bool overflowing = queue.requests > max_queue;
        l.ttft += waiting;
        l.backlog = cost_.requests_in(queue.tokens, queue.requests + share_waiting) * cost_.per_waiting;
        if (overflowing) l.breach = EngineBreach{BreachKind::queue, queue.requests, max_queue};
        if (l.ttft > cost_.planned.ttft)
            l.breach = EngineBreach{BreachKind::ttft, 1e3 * l.ttft, 1e3 * cost_.planned.ttft};
        l.severe =
            l.severe || overflowing || waiting > std::max(2.0 * cost_.planned.ttft, tuning::long_wait_s);
    }
    if (pass > cost_.planned.pass)
        l.breach = EngineBreach{BreachKind::itl, 1e3 * pass, 1e3 * cost_.planned.pass};
    return l;
}

bool Meter::in_breach(EngineIndex index) const {
    const Dialect::Engine* facts = dialect_.find(index);
    return cost_.known && facts != nullptr && number_of(index) < engines_.size() &&
           latency(*facts, engines_[number_of(index)]).breach.has_value();
}

FleetSummary Meter::summarize(std::span<const EngineObservation> reports, TimePoint now, double waiting,
                              bool shedding) {
    FleetSummary s;
    const double share_waiting = ratio(waiting, static_cast<double>(reports.size()));
    s.held_back = shedding || share_waiting * cost_.per_waiting > cost_.planned.ttft;
    s.in_flight = in_flight_;
    if ((s.held_back && cost_.known) || in_flight_.pinned()) cap_engines();
    // What the running pass and a shared pass add to the TTFT of an idle engine.
    const double busy = mix_.unqueued > 0.0 ? ratio(mix_.first_token_s, mix_.unqueued) - cost_.prompt_s : 0.0;
    std::int64_t breaching = 0;
    std::int64_t severe = 0;
    bool outliers = false;
    for (const EngineObservation& report : reports) {
        const Dialect::Engine* facts = dialect_.find(report.engine);
        if (facts == nullptr || number_of(report.engine) >= engines_.size()) continue;
        Engine& e = engines_[number_of(report.engine)];
        e.breach = false;
        if (now - report.heard_at >= policy_.engine_silent) {
            if (!facts->queue.empty() && now - report.heard_at >= policy_.engine_stuck)
                dialect_.drop_queue(report.engine);
            ++s.silent;
            continue;
        }
        s.heard_at = std::max(s.heard_at.value_or(report.heard_at), report.heard_at);
        if (const Seconds still = now - facts->passed_at;
            still >= policy_.engine_silent && !facts->queue.empty()) {
            if (still < policy_.engine_stuck + Seconds{tuning::memory_s}) {
                s.stalled_since = std::max(s.stalled_since.value_or(facts->passed_at), facts->passed_at);
            } else if (is_idle_heartbeat(report.pass)) {
                dialect_.drop_queue(report.engine);
            }
            if (still >= policy_.engine_stuck) {
                ++s.stuck;
                continue;
            }
        }
        ++s.engines;
        if (!cost_.known) continue;
        const Latency l = latency(*facts, e, share_waiting);
        if (cost_.best.ttft > 0.0) s.ttft.add((l.ttft + busy) * cost_.overhead);
        if (cost_.kind != EngineKind::prefill) s.pass.add(l.pass * cost_.overhead);
        s.backlog.add(l.backlog);
        e.breach = l.breach.has_value();
        s.cause = l.breach;
        breaching += l.breach ? 1 : 0;
        severe += l.severe ? 1 : 0;
        outliers = outliers || l.breach || e.alone_since || slowdown_of(report.engine) > tuning::far_factor;
    }
    s.backlogged = severe;
    if (breaching < s.engines) s.cause.reset();
    s.breach = s.engines > 0 && (breaching == s.engines || shedding);
    s.severe = s.breach && (severe == s.engines || shedding);
    if (outliers) find_outliers(reports, breaching, now, s);
    return s;
}

void Meter::find_outliers(std::span<const EngineObservation> reports, std::int64_t breaching, TimePoint now,
                          FleetSummary& s) {
    double slowest = tuning::far_factor;
    for (std::size_t i = 0; i < reports.size(); ++i) {
        if (number_of(reports[i].engine) >= engines_.size()) continue;
        Engine& e = engines_[number_of(reports[i].engine)];
        const bool alone = e.breach && 2 * breaching <= s.engines;
        e.alone_since = alone ? std::optional{e.alone_since.value_or(now)} : std::nullopt;
        e.hot = e.alone_since && now - *e.alone_since >= Seconds{tuning::persist_s};
        if (e.hot && !s.hot) s.hot = i;
        const double slowdown = slowdown_of(reports[i].engine);
        if (slowdown > slowest && s.engines > 1 && now - reports[i].heard_at < policy_.engine_silent) {
            slowest = slowdown;
            s.slow = i;
        }
    }
}

Work Meter::close(Seconds elapsed) {
    const double kept = std::exp(-elapsed / policy_.averages_window);
    // Stalls count as work, but spread out so that one of them does not look like a burst.
    const double stalls = open_.passes > 0.0 ? stalled_ * (1.0 - kept) : 0.0;
    stalled_ *= kept;
    open_.busy += stalls;
    open_.modelled += stalls;
    open_.elapsed = elapsed.count();
    const Work work = std::exchange(open_, {});
    close_engines(work);
    if (work.passes > 0.0) {  // an idle role keeps its last request mix
        worked_s_ += work.elapsed;
        mix_.scale(retained(work.elapsed, 2.0 * policy_.averages_window.count(), worked_s_));
        mix_.add(work);
    }
    update_cost();
    return work;
}

double Meter::slowdown_of(EngineIndex index) const {
    const auto* modelled = model_.find(index);
    return modelled != nullptr ? modelled->slowdown : 1.0;
}

// Requests are held back in front of the engines, so these run the largest batch that they are given.
void Meter::cap_engines() {
    double peak = 0.0;
    for (const Engine& e : engines_)
        peak = std::max({peak, e.batch.peak_sequences(), e.batch.learned_sequences()});
    // To be pinned is stronger evidence, and takes longer to see again.
    const bool pinned = in_flight_.pinned();
    const double evidence_s =
        std::exchange(uncredited_s_, 0.0) * (pinned ? tuning::level_s / tuning::step_s : 1.0);
    for (Engine& e : engines_) {
        if (e.working) e.batch.cap(pinned ? in_flight_.held() : peak, evidence_s);
    }
}

void Meter::close_engines(const Work& work) {
    uncredited_s_ = work.elapsed;
    const bool expire = (expiry_s_ += work.elapsed) >= 2.0 * tuning::level_s;
    if (expire) {
        expiry_s_ = 0.0;
        dialect_.expire();
    }
    std::vector<double> slowdowns;
    double arrivals = 0.0;
    double known_cap = 0.0;
    double lowest_peak = HUGE_VAL;
    double clients = 0.0;
    for (std::uint32_t i = 0; i < engines_.size(); ++i) {
        const Engine& e = engines_[i];
        if (e.working) slowdowns.push_back(slowdown_of(EngineIndex{i}));
        clients += ratio(e.held_s, std::max(e.busy_s, work.elapsed / cost_.overhead - 2.0 * e.last_s));
        arrivals += std::max(0.0, e.arrivals);
        known_cap = std::max(known_cap, e.batch.learned_sequences());
        if (e.working) lowest_peak = std::min(lowest_peak, e.batch.peak_sequences());
    }
    in_flight_.close(work, cost_, clients, std::max(known_cap, lowest_peak));
    if (slowdowns.empty()) return;
    const double even = arrivals / static_cast<double>(slowdowns.size());
    // The lower quartile stays with one GPU type while the mix of types varies.
    const auto quartile = slowdowns.begin() + std::ssize(slowdowns) / 4;
    std::ranges::nth_element(slowdowns, quartile);
    const double typical = *quartile;
    const double kept = retained(work.elapsed, policy_.averages_window.count(), worked_s_);
    const double gain = 1.0 - std::exp(-work.elapsed / policy_.averages_window.count());
    for (std::uint32_t i = 0; i < engines_.size(); ++i) {
        Engine& e = engines_[i];
        e.decode_time *= kept;
        e.decodes *= kept;
        e.busy_s = e.held_s = 0.0;
        e.batch.close(work.elapsed, expire);
        // Healthy engines of one kind differ less than this, and so do the errors of the model.
        e.pace += gain * (ratio(slowdown_of(EngineIndex{i}), typical) - e.pace);
        e.slowdown = e.working && std::max(e.pace, 1.0 / e.pace) > tuning::clear_factor
                         ? std::max(e.pace, 1.0 / tuning::max_guess_factor)
                         : 1.0;
        const double own = std::max(0.0, std::exchange(e.arrivals, 0.0));
        if (e.working) e.share += gain / 2.0 * std::min(1.0, even) * (ratio(own, even) - e.share);
        e.skewed = (e.hot || e.skewed) && e.share > tuning::clear_factor;
        e.sticky = e.skewed && (e.sticky || e.share > tuning::max_guess_factor);
    }
}

// A share above the even one counts only once it has overloaded the engine. Many routers prefer an engine
// until it is busy. A far higher share is traffic that sticks to the engine, however many others there are.
void Meter::update_cost() {
    std::vector<EngineTraits> traits;
    traits.reserve(engines_.size());
    cost_.limits.pass_tokens = dialect_.largest_pass();
    cost_.limits.pass_prompts = 0.0;
    for (const Engine& e : engines_) {
        if (!e.working) continue;
        traits.push_back({e.batch.limits(e.card), e.slowdown,
                          std::min(e.share, e.skewed && !e.sticky ? tuning::far_factor : 1.0)});
        traits.back().limits.pass_tokens = cost_.limits.pass_tokens;
        cost_.limits.pass_prompts = std::max(cost_.limits.pass_prompts, traits.back().limits.pass_prompts);
    }
    cost_.overhead = dialect_.overhead();
    cost_.update(model_.typical(), mix_.passes > 0.0 ? mix_ : open_,
                 {targets_.ttft / cost_.overhead, targets_.pass / cost_.overhead}, hit_rate_, traits);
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

Cost Meter::predicted_cost(double isl, double osl) const {
    Cost cost;
    cost.kind = cost_.kind;
    cost.elsewhere = cost_.elsewhere;
    cost.limits = cost_.known ? cost_.limits : card_;
    const double prompt = std::max(1.0, isl * (1.0 - hit_rate_));
    cost.limits.pass_tokens =
        card_.pass_tokens > 0.0 ? card_.pass_tokens : std::max(prompt, dialect_.largest_pass());
    const Work work = predicted_work(cost.kind, model_.typical(), cost.limits, prompt, isl + osl / 2.0,
                                     std::max(1.0, osl / tokens_per_pass_));
    cost.update(model_.typical(), work, targets_, hit_rate_);
    if (cost.kind == EngineKind::prefill)
        cost.per_request = work.busy;  // no evidence that prompts share passes
    return cost;
}

void Meter::forget(EngineIndex index) {
    model_.forget(index);
    dialect_.forget(index);
    if (number_of(index) < engines_.size()) engines_[number_of(index)] = {};
}

void Meter::resume() {
    dialect_.resume();
    open_ = {};
}

}  // namespace dynaplan::plan::pipeline
