// The latency that each engine has now, and the summary of a role's engines at a tick.
#include <algorithm>
#include <cmath>
#include <utility>

#include "plan/pipeline/measure/meter.hpp"
#include "plan/pipeline/measure/prefetch.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double itl_span_share = 0.4;     // of the output length; a request's ITL is a mean over its passes
constexpr double min_span_passes = 20.0;   // for a breach; fewer follow single prompts
constexpr double max_span_passes = 256.0;  // more hide a breach for too long
constexpr double back_to_back_share = 0.15;  // of a pass; a shorter pause is delivery jitter
constexpr double least_overflow = 20.0;      // waiting requests; a shorter queue may exceed a small batch
constexpr double slow_engine_factor = 1.5;   // worth naming in the explanation
constexpr double min_hot_s = 20.0;           // a router corrects a shorter imbalance by itself
constexpr Seconds longest_sampling{120.0};   // an engine that is silent for longer has left

}  // namespace

void Meter::track_latency(EngineIndex index, const PassFacts& facts, double seconds, double lasting) {
    Engine& e = engines_[number_of(index)];
    const model::PassShape& shape = facts.shape;
    if (shape.batch <= 0.0 && cost_.kind == EngineKind::aggregated) {
        e.paused_s += facts.weight * seconds;
        e.joining += facts.weight * (facts.started * e.paused_s + (facts.continued ? seconds : 0.0));
    }
    if (shape.batch > 0.0) {
        // An engine that runs prefill in passes of its own pauses the requests that were decoding.
        const double waited = std::exchange(e.paused_s, 0.0) - std::exchange(e.joining, 0.0) / shape.batch;
        const double paused = ratio(std::max(0.0, waited), facts.weight);
        if (paused > 0.0) open_.pausing_passes += facts.weight;
        e.pass_now = std::min(
            seconds, pools_.slowdown(e.pool) * model_.predict(index, {0.0, 0.0, shape.batch, shape.kv}));
        if (cost_.kind == EngineKind::decode) e.pass_now = std::max(e.pass_now, lasting);
        const EngineLimits own = e.batch.limits(known_limits(e));
        e.at_limit =
            std::max(ratio(shape.batch, own.sequences), ratio(shape.kv, own.kv_tokens)) >= full_batch_share;
        const double span = std::clamp(cost_.decode_passes * itl_span_share, 1.0, max_span_passes);
        const auto follow = [&](double& mean, double passes) {
            if (e.decodes <= 0.0) mean = e.pass_now;
            mean += std::min(1.0, facts.weight / passes) * (seconds + paused - mean);
        };
        follow(e.pass_recent, std::max(span, min_span_passes));
        follow(e.request_itl, span);
        e.decode_time += facts.weight * shape.batch * (std::max(seconds, facts.seconds) + paused);
        e.decodes += facts.weight * shape.batch;
    }
    if (!cost_.known || e.request_itl <= cost_.configured.pass) return;
    const bool avoidable = !e.hot && e.request_itl > cost_.planned.pass;
    (avoidable ? open_.late_decodes : open_.unavoidable_decodes) += facts.weight * shape.batch;
}

// A request waits for the rest of the running pass, then for the queue, and then for its own pass.
void Meter::track_first_tokens(Engine& e, const PassFacts& facts, double seconds, const Backlog& queue,
                               TimePoint now) {
    const double pause = (now - std::exchange(e.last_at, now)).count() - seconds * cost_.overhead;
    const bool decoding = facts.shape.batch > (cost_.kind == EngineKind::decode ? facts.started : 0.0);
    const double before = decoding || pause < back_to_back_share * seconds ? e.last_s : 0.0;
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

inline double Meter::wait(const Backlog& queue, const Engine& e) const {
    const double for_slots =
        (queue.requests > 0.0 && e.at_limit) || e.batch.blocked_s() > cost_.planned.ttft / 2.0
            ? queue.prompts + queue.requests - 1.0
            : 0.0;
    return std::max(queue.tokens * cost_.computed_share * cost_.per_token * e.slowdown *
                        (pools_.slowdown(e.pool) / cost_.pace),
                    for_slots * cost_.per_waiting);
}

[[gnu::always_inline]] inline Meter::Latency Meter::latency(const Dialect::Engine& facts,
                                                            const Engine& e) const {
    Latency l;
    l.ttft = cost_.best.ttft;
    l.pass = cost_.best.pass;
    if (facts.last.batch > 0.0 && cost_.kind != EngineKind::prefill) {
        const bool mixed = cost_.kind == EngineKind::aggregated || e.pass_now <= 0.0;
        l.recent_pass = mixed ? std::max(e.pass_now, e.pass_recent) : e.pass_now;
        l.pass = mixed ? std::max(e.pass_now, ratio(e.decode_time, e.decodes)) : e.pass_now;
    }
    if (e.paused_s > 0.0 && !facts.last.empty()) l.pass = std::max(l.pass, ratio(e.decode_time, e.decodes));
    l.severe = l.recent_pass > distinct_pace_factor * cost_.planned.pass;
    l.breach = l.recent_pass > cost_.planned.pass;
    if (const Backlog queue = dialect_.queue_of(facts); !queue.empty()) {
        const double waiting = wait(queue, e);
        l.queued = queue.requests;
        l.max_queued = std::max(facts.last.batch, least_overflow);
        const bool overflowing = l.queued > l.max_queued;
        l.ttft += waiting;
        l.backlog = cost_.requests_in(queue.tokens, queue.requests) * cost_.per_waiting;
        l.late = l.ttft > cost_.planned.ttft;
        l.breach = l.breach || overflowing || l.late;
        l.severe = l.severe || overflowing || waiting > std::max(2.0 * cost_.planned.ttft, chance_queue_s);
    }
    return l;
}

EngineBreach Meter::cause_of(const Latency& l) const {
    if (l.recent_pass > cost_.planned.pass)
        return {BreachKind::itl, 1e3 * l.recent_pass, 1e3 * cost_.planned.pass};
    if (l.late) return {BreachKind::ttft, 1e3 * l.ttft, 1e3 * cost_.planned.ttft};
    return {BreachKind::queue, l.queued, l.max_queued};
}

bool Meter::in_breach(EngineIndex index) const {
    const Dialect::Engine* facts = dialect_.find(index);
    return cost_.known && facts != nullptr && number_of(index) < engines_.size() &&
           latency(*facts, engines_[number_of(index)]).breach;
}

FleetSummary Meter::summarize(std::span<const EngineObservation> reports, TimePoint now, double waiting) {
    FleetSummary s;
    const double in_front = ratio(waiting, static_cast<double>(reports.size())) * cost_.per_waiting;
    s.in_flight = in_flight_;
    // What the running pass and a shared pass add to the TTFT of an idle engine.
    const double busy = mix_.unqueued > 0.0 ? ratio(mix_.first_token_s, mix_.unqueued) - cost_.prompt_s : 0.0;
    std::int64_t breaching = 0;
    std::int64_t severe = 0;
    bool any_alone = false;
    double slowest = slow_engine_factor;
    TimePoint newest = TimePoint::min();
    for (PoolSpeed& pool : pools_.all()) pool.reporting = pool.heard = pool.stuck = 0;
    for (std::size_t i = 0; i < reports.size(); ++i) {
        prefetch_ahead(reports, i);
        const EngineObservation& report = reports[i];
        const Dialect::Engine* facts = dialect_.find(report.engine);
        if (facts == nullptr || number_of(report.engine) >= engines_.size()) continue;
        Engine& e = engines_[number_of(report.engine)];
        e.breach = false;
        PoolSpeed* pool = e.pool ? &pools_.all()[*e.pool] : nullptr;
        if (pool != nullptr) ++pool->reporting;
        if (facts->gaps.too_sparse() && now - report.heard_at < longest_sampling) {
            e.working = false;
            ++s.silent;
            ++s.sparse;
            continue;
        }
        const bool late = late_.has(report.engine);
        if (!late && now - report.heard_at >= policy_.engine_silent) {
            if (!facts->queue.empty() && now - report.heard_at >= policy_.engine_stuck)
                dialect_.drop_queue(report.engine);
            ++s.silent;
            continue;
        }
        if (e.modelled > slowest) {
            slowest = e.modelled;
            s.slow = i;
        }
        newest = std::max(newest, late ? now : report.heard_at);
        if (const Seconds still = (late ? report.heard_at : now) - facts->passed_at;
            still >= policy_.engine_silent && !facts->queue.empty()) {
            if (still < policy_.engine_stuck + Seconds{stuck_queue_s}) {
                s.stalled_since = std::max(s.stalled_since.value_or(facts->passed_at), facts->passed_at);
            } else if (is_idle_heartbeat(report.pass)) {
                dialect_.drop_queue(report.engine);
            }
            if (still >= policy_.engine_stuck && !facts->queue.empty()) {
                ++s.stuck;
                if (pool != nullptr) ++pool->stuck;
                continue;
            }
        }
        ++s.engines;
        if (pool != nullptr) ++pool->heard;
        if (!cost_.known) continue;
        const Latency l = latency(*facts, e);
        if (cost_.best.ttft > 0.0) s.ttft.add((l.ttft + busy + in_front) * cost_.overhead);
        if (cost_.kind != EngineKind::prefill) s.pass.add(l.pass * cost_.overhead);
        s.backlog.add(l.backlog);
        e.breach = l.breach;
        breaching += l.breach ? 1 : 0;
        if (breaching == s.engines) s.cause = cause_of(l);
        severe += l.severe ? 1 : 0;
        any_alone = any_alone || l.breach || e.alone_since;
    }
    if (newest > TimePoint::min()) s.heard_at = newest;
    if (s.silent > 0 && s.heard_at) leave_out_departed(reports, *s.heard_at);
    s.backlogged = severe;
    if (!s.slow && s.pass.most > slow_engine_factor * s.pass.least) s.slow = newly_slow(reports);
    if (s.engines <= 1 || !cost_.known) s.slow.reset();
    if (breaching < s.engines) s.cause.reset();
    s.breach = s.engines > 0 && breaching == s.engines;
    s.severe = s.breach && severe == s.engines;
    if (any_alone) find_hot_engines(reports, breaching, now, s);
    return s;
}

// An engine that slows down gets larger batches, and the role's model soon takes those for the cause of its
// long passes. They are not, if another engine decodes as much and would run the same pass much faster. The
// oldest is asked, because a new engine has no model of its own.
std::optional<std::size_t> Meter::newly_slow(std::span<const EngineObservation> reports) const {
    const auto engine_of = [this](const EngineObservation& report) -> const Engine* {
        const std::size_t i = number_of(report.engine);
        return i < engines_.size() && engines_[i].working && engines_[i].decodes > 0.0 ? &engines_[i]
                                                                                       : nullptr;
    };
    const auto itl_of = [&](const EngineObservation& report) {
        const Engine* e = engine_of(report);
        return e != nullptr ? e->decode_time / e->decodes : 0.0;
    };
    const auto slowest = std::ranges::max_element(reports, {}, itl_of);
    const Engine* own = slowest != reports.end() ? engine_of(*slowest) : nullptr;
    const Dialect::Engine* facts = own != nullptr ? dialect_.find(slowest->engine) : nullptr;
    if (facts == nullptr || facts->last.empty()) return std::nullopt;
    const auto passes_of = [&](const EngineObservation& report) {
        const Engine* e = engine_of(report);
        const auto* modelled = model_.find(report.engine);
        return e != nullptr && e != own && e->pool == own->pool && modelled != nullptr
                   ? modelled->model.passes()
                   : 0;
    };
    const EngineObservation& oldest = *std::ranges::max_element(reports, {}, passes_of);
    if (passes_of(oldest) == 0) return std::nullopt;
    const double elsewhere = pools_.slowdown(own->pool) * model_.predict(oldest.engine, facts->last);
    const bool is_slow = itl_of(*slowest) > slow_engine_factor * itl_of(oldest) &&
                         own->decodes < same_load_factor * engine_of(oldest)->decodes && elsewhere > 0.0 &&
                         std::min(own->before[0], own->pass_recent) > slow_engine_factor * elsewhere;
    return is_slow ? std::optional{static_cast<std::size_t>(slowest - reports.begin())} : std::nullopt;
}

// Without discovery, only its silence shows that an engine has left. It counts again with its next pass.
// The silence is measured against the `newest` report, so that an outage of the bus removes no engine.
void Meter::leave_out_departed(std::span<const EngineObservation> reports, TimePoint newest) {
    const Seconds silence = std::max(policy_.engine_silent, policy_.engine_stuck);
    for (const EngineObservation& report : reports) {
        if (newest - report.heard_at >= silence && !late_.has(report.engine) &&
            number_of(report.engine) < engines_.size())
            engines_[number_of(report.engine)].working = false;
    }
}

void Meter::find_hot_engines(std::span<const EngineObservation> reports, std::int64_t breaching,
                             TimePoint now, FleetSummary& s) {
    const bool minority = 2 * breaching <= s.engines;
    for (std::size_t i = 0; i < reports.size(); ++i) {
        if (number_of(reports[i].engine) >= engines_.size()) continue;
        Engine& e = engines_[number_of(reports[i].engine)];
        if (minority && e.breach) {
            if (!e.alone_since) e.alone_since = now;
            e.hot = now - *e.alone_since >= Seconds{min_hot_s};
        } else {
            e.alone_since.reset();
            e.hot = false;
        }
        if (!s.hot && e.hot) s.hot = i;
    }
}

}  // namespace dynaplan::plan::pipeline
