#include "plan/fleet/dialect.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace dynaplan::plan {

namespace {

constexpr std::int64_t largest_count = 1'000'000'000'000;  // keeps sums of counts exact
constexpr double shortest_pass_s = 1e-6;
constexpr double longest_pass_s = 600.0;
constexpr Seconds idle_after{5.0};  // heartbeats for this long are no longer one long pass
constexpr double delivery_jitter_s = 2.0;
constexpr double relay_memory_s =
    2.0;                             // of reported passes; after that, a relay has stopped dropping reports
constexpr double catching_up = 0.5;  // of its pass time; a report that follows sooner was waiting to be read
constexpr double continuous_batch = 4.0;      // this many requests do not all finish in the same pass
constexpr std::int64_t round_prompt = 128;    // a multiple of this is a benchmark prompt, not a remainder
constexpr double most_chunks = 64.0;          // of one prompt
constexpr double overhead_window_s = 1000.0;  // of engine time
constexpr double overhead_evidence_s = 20.0;
constexpr double overhead_least = 1.01;  // less is delivery jitter
constexpr double stall_factor = 4.0;     // times a pass; a longer pause is no overhead
constexpr double smoothing = 0.01;
constexpr double most_tokens_per_pass = 8.0;
constexpr double speculating = 1.15;      // tokens per pass; less is noise
constexpr double accept_window = 2000.0;  // passes
constexpr double accept_evidence = 200.0;
constexpr double limit_evidence =
    10.0;  // limited passes in a period; fewer may be cancelled requests or cache hits
constexpr double cache_in_use = 0.02;
constexpr double usual_scrape_s = 1.0;   // what the first report of a scraped engine covers
constexpr double full_mean_share = 0.5;  // of the token limit; many passes behind such a mean were full
constexpr double fewest_passes = 1e-3;
constexpr double level_window = 100.0;  // reports
constexpr double negligible_share = 1e-6;
constexpr double rarely_replaced = 0.05;  // of the gaps; with more, their growth can pass for speculation
constexpr double often_replaced = 0.12;   // with more, a tenth of the admissions leave no trace

std::int64_t bounded(std::int64_t count) { return std::min(count, largest_count); }

Backlog backlog_of(const QueuedRequests& q) {
    return {static_cast<double>(bounded(q.sum_prefill_tokens)),
            static_cast<double>(bounded(q.num_prefill_requests)),
            static_cast<double>(bounded(q.num_decode_requests))};
}

// Some servers compute a token or two on an idle engine to see that it works. The rest of a prompt can be as
// short, but it has a context or follows a pass that was full.
bool is_health_check(const model::PassShape& shape, double context, const model::PassShape& before) {
    constexpr double check_tokens = 8.0;  // prompt and output together; no request for a model is shorter
    const double tokens = shape.tokens + shape.kv + context;
    return tokens > 0.0 && tokens <= check_tokens && shape.batch <= 1.0 && before.tokens <= check_tokens;
}

// The reports that a late one was overtaken by are not missing.
double skipped_before(const Dialect::Engine& e, std::int64_t counter) {
    const std::int64_t last =
        counter > e.highest_counter ? std::max(e.highest_counter, e.counter) : e.counter;
    return std::max(0.0, static_cast<double>(counter) - static_cast<double>(last) - 1.0);
}

bool stayed_busy(const Dialect::Engine& e, const PassFacts& facts) {
    return !e.queue.empty() || std::min(e.last.batch, facts.shape.batch) >= continuous_batch;
}

// No pass is longer than the time since the one before, whose report may have come `late`.
double longest_pass(const Dialect::Engine& e, Seconds late, TimePoint now) {
    if (!e.baseline || e.last.empty()) return longest_pass_s;
    return std::clamp((now - e.passed_at + late).count(), shortest_pass_s, longest_pass_s);
}

// The tokens that each request gained in each of the `passes` between two of the same batch size.
std::optional<double> growth_of(const model::PassShape& before, const model::PassShape& after,
                                double passes) {
    if (after.batch <= 0.0 || after.batch != before.batch) return std::nullopt;
    return (after.kv - before.kv) / (after.batch * passes);
}

// Reports that come faster than their passes ran are the late ones of a pause. Once a report does not, the
// rest of the pause had reports that a relay dropped and did not count. Returns those seconds.
double settle_pause(Dialect::Engine& e, double seconds, double elapsed) {
    if (elapsed >= catching_up * seconds) return std::exchange(e.paused, 0.0);
    const double made_up = std::min(e.paused, seconds - elapsed);
    e.paused -= made_up;
    e.unexplained += made_up;
    return 0.0;
}

// The passes that a report stands for although the counter has no gap. An engine that had work before and
// after a pause in its reports was busy throughout. `adjacent`: no pass can lie between this report and the
// last.
double weight_of(Dialect::Engine& e, const PassFacts& facts, double elapsed, double overhead, bool adjacent) {
    if (facts.seconds <= 0.0 || !e.baseline) {
        e.paused = 0.0;
        return 1.0;
    }
    const double dropped = settle_pause(e, facts.seconds, elapsed / overhead);
    e.unexplained += elapsed / overhead;
    const double fitting = e.unexplained / facts.seconds;
    const bool thinned = stayed_busy(e, facts) && fitting >= 2.0 && !adjacent;
    // A pause counts at once if most reports have lately been dropped.
    const bool lost = thinned && e.dropped_s + dropped > facts.seconds;
    double weight = lost ? fitting : 1.0;
    if (thinned && !lost) e.paused += e.unexplained - facts.seconds;
    e.dropped_s =
        std::clamp(e.dropped_s + dropped + (lost ? weight - 2.0 : -1.0) * facts.seconds, 0.0, relay_memory_s);
    if (fitting < 1.0) weight = std::clamp(fitting + 1.0 + delivery_jitter_s / facts.seconds, 0.0, 1.0);
    e.unexplained = std::min(e.unexplained - weight * facts.seconds, 0.0);
    return (adjacent ? std::min(weight, 1.0) : weight) + dropped / facts.seconds;
}

PassFacts assumed_passes(const Dialect::Sample& like, double passes) {
    PassFacts facts;
    facts.assumed = true;
    facts.weight = passes;
    facts.shape = like.shape;
    facts.seconds = facts.longest_s = like.seconds;
    facts.prompts = like.prompts;
    facts.running = like.shape.batch + like.prompts;
    return facts;
}

PassFacts mean_pass(const PassTotals& t) {
    const auto capped = [](double n) { return std::clamp(n, 0.0, static_cast<double>(largest_count)); };
    PassFacts facts;
    facts.averaged = true;
    facts.running = capped(t.running);
    if (t.passes < fewest_passes) return facts;
    facts.weight = capped(t.passes);
    const auto mean = [&](double total) { return capped(total / t.passes); };
    const double context = capped((t.cached_tokens + t.prompt_tokens / 2.0) / std::max(1.0, t.requests));
    facts.shape = {mean(t.prompt_tokens), mean(t.prompt_tokens) * context, mean(t.decodes),
                   mean(t.kv_tokens)};
    if (t.seconds > 0.0) facts.seconds = std::clamp(mean(t.seconds), shortest_pass_s, longest_pass_s);
    facts.started = mean(t.requests);
    facts.prompts = facts.shape.has_prefill() ? facts.started : 0.0;
    facts.cached = mean(t.cached_tokens);
    facts.shared = std::min(t.shared_tokens, facts.shape.kv / std::max(fewest_passes, facts.shape.batch));
    facts.sequences = capped(std::max(1.0, t.sequences));
    facts.cut = mean(t.cut_tokens / t.accept_length);
    return facts;
}

}  // namespace

QueuedRequests canonical_queue(EngineKind kind, const QueuedRequests& reported) {
    if (kind != EngineKind::decode) return reported;
    QueuedRequests q;
    q.num_decode_requests = bounded(reported.num_decode_requests) + bounded(reported.num_prefill_requests);
    q.sum_decode_kv_tokens = bounded(reported.sum_decode_kv_tokens) + bounded(reported.sum_prefill_tokens);
    q.var_decode_kv_tokens = reported.var_decode_kv_tokens;
    return q;
}

Dialect::Engine& Dialect::engine_of(const EngineObservation& report, TimePoint now) {
    const std::size_t i = number_of(report.engine);
    if (i >= engines_.size()) engines_.resize(i + 1);
    Engine& e = engines_[i];
    if (e.known) return e;
    const std::size_t worker = number_of(report.worker);
    if (worker >= workers_.size()) workers_.resize(worker + 1);
    workers_[worker].ranks += 1.0;
    e.known = true;
    e.worker = report.worker;
    e.heard_at = e.passed_at = now;
    return e;
}

Backlog Dialect::set_queue(Engine& e, const Backlog& queue) {
    Backlog growth = queue;
    growth.add(e.queue, -1.0);
    workers_[number_of(e.worker)].queue.add(growth, 1.0);
    e.queue = queue;
    return growth;
}

ReportFacts Dialect::read(const EngineObservation& report, TimePoint now) {
    const ForwardPass& pass = report.pass;
    Engine& e = engine_of(report, now);
    if (now - e.heard_at > silent_after_ + Seconds{pass.wall_time}) e.baseline = false;
    const double skipped = skipped_before(e, pass.counter_id);
    const double elapsed = (now - e.heard_at).count();
    const double batch_before = e.last.batch;
    Backlog queue = backlog_of(canonical_queue(kind_, pass.queued));
    if (kind_ == EngineKind::prefill) queue.requests = 0.0;

    ReportFacts facts;
    facts.shape = model::PassShape::of(pass.scheduled);
    const auto context = static_cast<double>(pass.scheduled.sum_prefill_kv_tokens);
    if (is_health_check(facts.shape, context, e.last)) facts.shape = {};
    if (!facts.shape.empty() && pass.wall_time > 0.0)
        facts.seconds = std::clamp(pass.wall_time, shortest_pass_s, longest_pass(e, silent_after_, now));
    facts.longest_s = elapsed + delivery_jitter_s;
    fill_gap(e, skipped, elapsed, context, facts);
    if (facts.shape.empty()) {
        e.paused = 0.0;
        // After lost reports the old queue may well have been served.
        const bool heartbeat = pass.wall_time <= 0.0 && skipped <= 0.0;
        if (heartbeat && queue.empty()) queue = e.queue;
        if (!heartbeat || (queue.empty() && now - e.passed_at >= idle_after)) e.last = {};
        if (e.queue.empty() && e.last.empty()) e.passed_at = now;
        e.unexplained = std::min(e.unexplained + elapsed, 0.0);
    } else {
        read_pass(e, pass.scheduled, skipped, now, facts);
    }
    e.newest = {facts.shape, facts.seconds, facts.prompts, facts.started, context};
    if (facts.seconds > 0.0 && !facts.shape.has_prefill()) e.steady = e.newest;
    facts.running = facts.shape.batch + facts.prompts;
    e.highest_counter = std::max({e.highest_counter, e.counter, pass.counter_id});
    e.counter = pass.counter_id;
    conclude(e, queue, batch_before, now, facts);
    return facts;
}

void Dialect::fill_gap(Engine& e, double skipped, double elapsed, double context, ReportFacts& facts) {
    const Sample next{facts.shape, facts.seconds};
    const Sample& steady = facts.seconds > 0.0 && !facts.shape.has_prefill() ? next : e.steady;
    const ReportGaps::Gap gap{.reports = skipped,
                              .seconds = elapsed / overhead() - facts.seconds,
                              .last_s = e.newest.seconds,
                              .steady_s = kind_ == EngineKind::aggregated ? steady.seconds : 0.0,
                              .after_prompt = e.newest.shape.has_prefill(),
                              .before_prompt = facts.shape.has_prefill()};
    if (elapsed > 0.0) e.gaps.judge(gap, facts.shape.empty() && e.newest.shape.empty());
    if (!e.baseline) return;
    const ReportGaps::Passes passes = e.gaps.fill(gap);
    if (passes.steady > 0.0) facts.missing_steady = assumed_passes(steady, passes.steady);
    if (passes.like_last <= 0.0) return;
    PassFacts& missing = facts.missing_like_last.emplace(assumed_passes(e.newest, passes.like_last));
    if (kind_ == EngineKind::decode || !missing.shape.has_prefill()) return;
    // A full pass leaves the rest of a prompt to the next one.
    missing.full = is_full(missing.shape);
    const bool chunked = missing.full && (reports_context_ || chunks_left_ > 0.0 || context > 0.0);
    missing.started = chunked ? missing.prompts - 1.0 : e.newest.started;
    missing.continued = missing.started < missing.prompts;
    missing.cached = missing.continued ? 0.0 : e.newest.context;
}

void Dialect::read_pass(Engine& e, const ScheduledRequests& scheduled, double skipped, TimePoint now,
                        ReportFacts& facts) {
    const double elapsed = (now - e.heard_at).count();
    const bool consecutive = e.baseline && skipped <= 0.0;
    const bool after_gap = e.baseline && skipped > 0.0;
    const std::optional<double> growth =
        e.baseline ? growth_of(e.last, facts.shape, skipped + 1.0) : std::nullopt;
    const auto context = static_cast<double>(scheduled.sum_prefill_kv_tokens);
    // These prove that no pass lies between two reports, even if a relay renumbers them.
    const bool next_chunk = consecutive && facts.shape.has_prefill() && e.last.has_prefill() &&
                            context == e.last_context && is_full(e.last);
    const double paused_before = e.paused;
    if (after_gap) {
        facts.weight = 1.0;
        e.paused = e.unexplained = 0.0;
    } else {
        facts.weight = weight_of(e, facts, elapsed, overhead(), growth == 1.0 || next_chunk);
    }
    const bool single = facts.weight <= 1.0 && e.paused <= paused_before;
    // The time of all passes since the last report.
    const double seconds = facts.seconds + (after_gap ? skipped * e.newest.seconds : 0.0);
    if (growth && !e.last.has_prefill()) {
        const bool replaced = after_gap && (growth < 1.0 || growth > most_tokens_per_pass);
        replaced_in_gaps_ += ((replaced ? 1.0 : 0.0) - replaced_in_gaps_) / level_window;
        if (replaced_in_gaps_ < negligible_share) replaced_in_gaps_ = 0.0;
        if (elapsed < 2.0 * overhead() * seconds && (consecutive || replaced_in_gaps_ < rarely_replaced))
            count_accepted(*growth, 1.0, facts.shape.batch);
    }
    if (kind_ == EngineKind::decode) {
        facts.counted = e.baseline && single;
        facts.started = count_admissions(e.last, facts.shape, skipped + 1.0);
        if (facts.counted && e.last.batch > 0.0 && growth != 0.0) {  // unchanged KV tokens show no balance
            const bool balanced =
                growth && (tokens_per_pass_ > speculating ? facts.started <= 0.0 : growth == 1.0);
            facts.started +=
                hidden_.take({facts.shape.batch, facts.shape.batch - e.last.batch, facts.started, balanced},
                             static_cast<double>(engines_.size()));
        }
    } else if (facts.shape.has_prefill()) {
        count_prompts(e, scheduled, consecutive, facts);
        // The first chunk of its prompt was in the gap.
        if (after_gap && facts.continued && !is_full(e.last) && context != e.last_context)
            facts.started += 1.0;
        if (kind_ == EngineKind::aggregated)
            facts.weight *= e.gaps.prompt_weight(facts.seconds, e.steady.seconds);
    }
    const bool speculated = growth >= 1.0 && growth <= most_tokens_per_pass && accept_length() && single;
    const bool timed =
        facts.seconds > 0.0 && (consecutive || (e.newest.seconds > 0.0 && !e.last.has_prefill()));
    if (timed && (growth == 1.0 || next_chunk || speculated)) {
        const double kept = std::max(0.0, 1.0 - seconds / overhead_window_s);
        spacing_s_ = kept * spacing_s_ + std::min((now - e.passed_at).count(), stall_factor * seconds);
        reported_s_ = kept * reported_s_ + seconds;
    }
    e.last = facts.shape;
    e.last_context = facts.shape.tokens + context;
    e.passed_at = now;
}

PassFacts Dialect::read(const EngineObservation& report, const PassTotals& totals, double pass_tokens,
                        TimePoint now) {
    Engine& e = engine_of(report, now);
    // A first report can be late too, which only the time of its passes shows.
    const Seconds elapsed =
        std::max(now - e.heard_at, Seconds{e.baseline ? 0.0 : std::min(totals.seconds, longest_pass_s)});
    const double batch_before = e.last.batch;
    PassFacts facts = mean_pass(totals);
    const double passes = facts.weight / std::max(1.0, totals.requests);  // of one request
    if (is_health_check({passes * facts.shape.tokens, 0.0, facts.shape.batch, passes * facts.shape.kv},
                        passes * facts.cached, {}))
        facts = mean_pass({});
    facts.longest_s = std::max(elapsed.count(), usual_scrape_s) / std::max(1.0, facts.weight);
    const double span_s = elapsed > silent_after_ ? std::max(1.0, elapsed.count()) : 1.0;
    facts.weight /= span_s;
    if (facts.shape.batch > 0.0)
        count_accepted(std::min(totals.accept_length, most_tokens_per_pass), facts.weight, facts.shape.batch);
    const double size = facts.shape.tokens + facts.shape.batch;
    largest_pass_ = pass_tokens > 0.0 ? pass_tokens : assumed_pass_tokens;
    facts.full = size >= full_mean_share * largest_pass_;
    if (!facts.shape.empty() || e.queue.empty()) e.passed_at = now;
    e.last = facts.running > 0.0 ? facts.shape : model::PassShape{};
    conclude(e, backlog_of(canonical_queue(kind_, report.pass.queued)), batch_before, now, facts);
    if (elapsed <= silent_after_) return facts;
    facts.late_s = span_s;
    facts.queue_growth.add(Backlog{facts.queue_growth}, 1.0 / span_s - 1.0);
    facts.batch_growth /= span_s;
    return facts;
}

void Dialect::conclude(Engine& e, const Backlog& queue, double batch_before, TimePoint now,
                       PassFacts& facts) {
    const Backlog growth = set_queue(e, queue);
    if (e.baseline) {  // what the first report holds arrived at an unknown time
        facts.queue_growth = growth;
        facts.batch_growth = e.last.batch - batch_before;
    }
    e.baseline = true;
    e.heard_at = now;
}

double Dialect::overhead() const {
    if (reported_s_ < overhead_evidence_s) return 1.0;
    const double factor = spacing_s_ / reported_s_;
    return factor > overhead_least ? factor : 1.0;
}

bool Dialect::is_full(const model::PassShape& shape) const {
    return shape.has_prefill() && shape.tokens + shape.batch >= largest_pass_;
}

// A continued prompt reads its earlier chunks as context. So does a prefix cache hit, which gives itself away
// by reading more than the previous pass left behind.
void Dialect::count_prompts(const Engine& e, const ScheduledRequests& s, bool consecutive, PassFacts& facts) {
    const auto context = static_cast<double>(s.sum_prefill_kv_tokens);
    const double size = std::min(facts.shape.tokens + facts.shape.batch, static_cast<double>(largest_count));
    const double left_behind = e.last.has_prefill() ? e.last_context : 0.0;
    largest_pass_ = std::max(largest_pass_, size);
    largest_recent_ = std::max(largest_recent_, size);
    const bool left_prompts = e.queue.prompts > static_cast<double>(s.num_prefill_requests);
    if (consecutive && (left_prompts || (context > 0.0 && context == left_behind))) limited_passes_ += 1.0;
    reports_context_ = reports_context_ || context > 0.0;
    if (consecutive) cache_hit_share_ += smoothing * ((context > left_behind ? 1.0 : 0.0) - cache_hit_share_);

    if (!reports_context_) {
        // Only the pattern tells: passes that fill a round token budget, and then a remainder.
        const bool follows_full = is_full(e.last) && s.num_prefill_requests <= 1 &&
                                  std::has_single_bit(static_cast<std::uint64_t>(largest_pass_));
        if (follows_full)
            chunks_left_ = static_cast<std::int64_t>(size) % round_prompt != 0
                               ? most_chunks
                               : std::max(0.0, chunks_left_ - 1.0);
        facts.continued = follows_full && chunks_left_ > 0.0;
    } else if (context > 0.0) {
        const bool plausible = !consecutive || context <= left_behind;
        facts.continued =
            is_full(e.last) || context == left_behind || (plausible && cache_hit_share_ < cache_in_use);
    }
    facts.full = is_full(facts.shape);
    facts.cached = facts.continued ? 0.0 : context;
    facts.prompts = std::max(1.0, static_cast<double>(s.num_prefill_requests));
    facts.started = facts.prompts - (facts.continued ? 1.0 : 0.0);
}

// Without admissions or completions, KV tokens grow by exactly the tokens generated. An admission that is
// hidden by a completion in the same pass breaks that balance.
double Dialect::count_admissions(const model::PassShape& before, const model::PassShape& after,
                                 double passes) const {
    if (after.batch != before.batch) return std::max(0.0, after.batch - before.batch);
    const double growth = (after.kv - before.kv) / (passes * std::max(1.0, before.batch));
    return growth < 0.0 || growth > (tokens_per_pass_ > speculating ? most_tokens_per_pass : 1.0) ? 1.0 : 0.0;
}

// A request that replaces another one moves the growth either way. A range that is symmetric around 1 keeps
// that from looking like speculation. A pass with fewer requests than usual counts for less.
void Dialect::count_accepted(double growth, double passes, double batch) {
    if (std::abs(growth - 1.0) >= most_tokens_per_pass) return;
    const double weight = passes * batch / std::max(batch, accept_batch_);
    accept_passes_ = std::min(accept_passes_ + weight, accept_window);
    const double samples = std::max(1.0, accept_passes_ / weight);
    tokens_per_pass_ += (growth - tokens_per_pass_) / samples;
    accept_batch_ += (batch - accept_batch_) / samples;
}

std::optional<double> Dialect::accept_length() const {
    if (accept_passes_ < accept_evidence || tokens_per_pass_ < speculating) return std::nullopt;
    return tokens_per_pass_;
}

bool Dialect::misses_admissions() const {
    return kind_ == EngineKind::decode && replaced_in_gaps_ > often_replaced;
}

// Passes that took all the work there was say nothing about the limit.
void Dialect::expire() {
    if (limited_passes_ >= limit_evidence) largest_pass_ = largest_recent_;
    limited_passes_ = largest_recent_ = 0.0;
}

void Dialect::drop_queue(EngineIndex index) {
    if (find(index) != nullptr) set_queue(engines_[number_of(index)], {});
}

void Dialect::forget(EngineIndex index) {
    if (find(index) == nullptr) return;
    Engine& e = engines_[number_of(index)];
    set_queue(e, {});
    Worker& worker = workers_[number_of(e.worker)];
    worker.ranks -= 1.0;
    if (worker.ranks <= 0.0) worker = {};  // another worker will get its index
    e = {};
    std::size_t used = 0;
    for (const Engine& other : engines_) {
        if (other.known) used = std::max<std::size_t>(used, number_of(other.worker) + 1);
    }
    workers_.resize(used);
}

void Dialect::resume() {
    for (Engine& e : engines_) e.baseline = false;
}

}  // namespace dynaplan::plan
