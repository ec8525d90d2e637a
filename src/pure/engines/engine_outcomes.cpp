#include "engines/engine_outcomes.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "engines/engine_counters.hpp"

namespace dynaplan::engines {

namespace {

constexpr Seconds outcome_window{0.9};  // a little less than the usual scrape interval
constexpr Seconds longest_gap{120.0};
constexpr Seconds least_expiry{10.0};
constexpr double bounds_per_doubling = 4.0;
constexpr double most_doublings = 24.0;  // from 1 ms
constexpr double peak_kept = 0.999;      // per scrape
constexpr double errors_kept = 0.99;
constexpr double clear_excess = 3.0;
constexpr double requests_kept = 0.95;        // per scrape with requests
constexpr double least_streamed_share = 0.1;  // of the requests; fewer do not speak for the rest

// The tokens of one engine and scrape have nearly the same ITL.
LatencyCounts counts_at_mean(double count, double seconds) {
    if (count <= 0.0) return {};
    const double ms = 1e3 * seconds;
    const double step =
        std::ceil(bounds_per_doubling * std::min(std::log2(std::max(1.0, ms / count)), most_doublings));
    const auto bound = [](double n) {
        return std::round(100.0 * std::exp2(n / bounds_per_doubling)) / 100.0;
    };
    return {{{bound(step - 1.0), 0.0}, {bound(step), count}}, ms};
}

LatencyCounts counts_without_buckets(double count, double seconds) {
    if (count <= 1.0) return counts_at_mean(count, seconds);
    return {{{HUGE_VAL, count}}, 1e3 * seconds, true};
}

LatencyCounts counts_in_buckets(const wire::PageBuckets& before, const wire::PageBuckets& now,
                                double seconds) {
    LatencyCounts out{{}, 1e3 * seconds};
    double below = 0.0;
    for (const auto& [bound, up_to] : now) {
        const auto earlier = before.find(bound);
        const double count = std::max(0.0, up_to - (earlier == before.end() ? 0.0 : earlier->second) - below);
        out.by_bound[std::round(bound * 1e9) / 1e6] += count;  // so that 2.2 s is exactly 2,200 ms
        below += count;
    }
    return out;
}

void add_counts(std::optional<LatencyCounts>& sum, const std::optional<LatencyCounts>& more) {
    constexpr std::size_t max_bounds = 250;
    if (!more) return;
    if (!sum) sum.emplace();
    for (const auto& [bound, count] : more->by_bound) {
        const bool fits = sum->by_bound.size() < max_bounds || sum->by_bound.contains(bound);
        sum->by_bound[fits ? bound : HUGE_VAL] += count;
    }
    sum->sum_ms += more->sum_ms;
    sum->departed += more->departed;
    sum->departed_ms += more->departed_ms;
    sum->bucketless = sum->bucketless || more->bucketless;
}

double total_count(const LatencyCounts& counts) {
    double sum = 0.0;
    for (const auto& entry : counts.by_bound) sum += entry.second;
    return sum;
}

std::optional<LatencyHistogram> histogram_from(const std::optional<LatencyCounts>& counts, double later_ms) {
    if (!counts) return std::nullopt;
    LatencyHistogram out{{}, {}, counts->sum_ms + later_ms * total_count(*counts)};
    if (counts->bucketless) return LatencyHistogram{{HUGE_VAL}, {total_count(*counts)}, out.sum_ms};
    for (const auto& [bound, count] : counts->by_bound) {
        if (out.up_to_ms.empty() || out.up_to_ms.back() < bound + later_ms) {
            out.up_to_ms.push_back(bound + later_ms);
            out.counts.push_back(0.0);
        }
        out.counts.back() += count;
    }
    return out;
}

double level(const wire::EnginePage& page, wire::Quantity q) { return page.total(q).value_or(0.0); }

double increase_between(const wire::EnginePage& before, const wire::EnginePage& now, wire::Quantity q) {
    return std::max(0.0, level(now, q) - level(before, q));
}

}  // namespace

// Without streaming, older SGLang's TTFT covers the first decode passes too, which its ITL then omits. Where
// a label tells such requests apart, the streamed ones stand for them.
std::optional<LatencyCounts> OutcomeReader::first_tokens(const wire::EnginePage& before,
                                                         const wire::EnginePage& now) {
    using enum wire::Quantity;
    const auto increase = [&](wire::Quantity q) { return increase_between(before, now, q); };
    const double streamed = std::max(0.0, increase(requests) - increase(unstreamed));
    if (increase(requests) > 0.0) {
        requests_ = requests_kept * requests_ + increase(requests);
        streamed_ = requests_kept * streamed_ + streamed;
    }
    const bool mixed = !now.total(unstreamed) && !now.total(request_itl_seconds) &&
                       level(now, decode_tokens) - level(now, itl_count) >
                           2.0 * (std::max(level(now, requests), level(now, admitted)) + level(now, running));
    if (!now.total(ttft_seconds) || mixed || streamed_ < least_streamed_share * requests_)
        return std::nullopt;
    LatencyCounts counts =
        now.ttft_buckets.size() < 2
            ? counts_without_buckets(streamed, increase(ttft_seconds))
            : counts_in_buckets(before.ttft_buckets, now.ttft_buckets, increase(ttft_seconds));
    const double weight = streamed_ > 0.0 ? requests_ / streamed_ : 1.0;
    for (auto& entry : counts.by_bound) entry.second *= weight;
    counts.sum_ms *= weight;
    return counts;
}

EngineOutcome OutcomeReader::read(const wire::EnginePage& before, const wire::EnginePage& now, Role role) {
    using enum wire::Quantity;
    const auto increase = [&](wire::Quantity q) { return increase_between(before, now, q); };
    EngineOutcome out;
    if (role != Role::prefill || !now.engine->decode_has_ttft) out.ttft = first_tokens(before, now);
    const Departures left = out.ttft && role == Role::decode
                                ? departures_.mark(before, now, out.ttft->by_bound, out.ttft->sum_ms)
                                : Departures{};
    out.cut_tokens = left.cut_tokens;
    if (out.ttft) {
        out.ttft->departed = left.first_tokens;
        out.ttft->departed_ms = left.ttft_ms;
    }
    if (now.engine->counts_preemption_at_once) out.preempted = increase(preemptions);
    const bool starts = std::exchange(first_, false) && level(before, requests) <= level(before, running);
    // An engine that counts first tokens when their request ends would make them look overdue.
    if (out.ttft && !now.total(pass_seconds)) {
        out.pending = level(now, waiting);
        out.pending_before = starts ? 0.0 : level(before, waiting);
    }
    if (role == Role::decode && now.request_itl_buckets.size() > 1 && now.total(request_itl_seconds))
        out.request_itl = counts_in_buckets(before.request_itl_buckets, now.request_itl_buckets,
                                            increase(request_itl_seconds));
    const double lost = losses_.count(before, now, left.refused).value_or(0.0);
    // A preempted request is pending too, and stops being so without a first token.
    out.abandoned = lost + increase(preemptions);
    if (role == Role::decode && now.total(itl_seconds))
        out.itl = counts_at_mean(increase(itl_count) + increase(accepted_tokens), increase(itl_seconds));
    // Without streaming, SGLang times no single token.
    if (!out.itl && out.request_itl) {
        const double tokens = std::max(0.0, increase(ended_tokens) - increase(ended));
        out.itl =
            counts_at_mean(tokens, tokens * quotient(increase(request_itl_seconds), increase(completed)));
    }
    const double held =
        std::max(level(before, running) + level(before, waiting), level(now, running) + level(now, waiting));
    const double rejected = rejections(increase(errors), held);
    if (now.total(errors) || lost > 0.0) out.rejected = rejected + lost;
    return out;
}

// Admission control rejects requests only while the engine holds about as many as it ever does. Errors that
// also occur at other times have another cause, which replicas do not remove.
double OutcomeReader::rejections(double errors, double held) {
    peak_held_ = std::max(peak_kept * peak_held_, held);
    const bool at_peak = held >= std::max(1.0, peak_held_ - std::sqrt(peak_held_));
    for (Errors* sum : {&at_peak_, &below_}) *sum = {errors_kept * sum->count, errors_kept * sum->scrapes};
    Errors& own = at_peak ? at_peak_ : below_;
    own = {own.count + errors, own.scrapes + 1.0};
    // An engine that is nearly always full also rejects between its rare scrapes below the peak.
    const double unrelated =
        below_.count * at_peak_.scrapes / std::max({1.0, below_.scrapes, at_peak_.scrapes / 4.0});
    return at_peak_.count > clear_excess * (1.0 + unrelated) ? errors : 0.0;
}

std::vector<EventBody> FleetOutcomes::add(const std::string& worker_id, Role role,
                                          const EngineOutcome& outcome, Seconds now) {
    if (!opened_at_ || now - *opened_at_ > longest_gap) {
        *this = {};
        opened_at_ = now;
    }
    std::vector<EventBody> events;
    if (now - *opened_at_ >= outcome_window) events = close(now);
    add_counts(ttft_[role], outcome.ttft);
    add_counts(itl_, outcome.itl);
    add_counts(request_itl_, outcome.request_itl);
    abandoned_[role] += outcome.abandoned.value_or(0.0);
    preempted_ += outcome.preempted;
    if (outcome.rejected) rejected_ = rejected_.value_or(0.0) + *outcome.rejected;
    if (outcome.pending) {
        Pending& last = pending_[role].try_emplace(worker_id, Pending{0.0, now, now}).first->second;
        found_[role] += outcome.pending_before.value_or(last.requests) - last.requests;
        last = {*outcome.pending, now, now + std::max(least_expiry, 2.0 * (now - last.at))};
    }
    return events;
}

// A request that passes two roles gets the TTFT of the prefill engine, and then that of the decode engine.
std::vector<EventBody> FleetOutcomes::close(Seconds now) {
    const Seconds window = now - std::exchange(*opened_at_, now);
    const auto expired = [now](const auto& entry) { return now > entry.second.until; };
    for (const Role role : all_roles) {
        for (const auto& entry : pending_[role]) found_[role] -= expired(entry) ? entry.second.requests : 0.0;
        std::erase_if(pending_[role], expired);
    }
    const auto ttft = std::exchange(ttft_, {});
    if (ttft.decode && total_count(*ttft.decode) > 0.0)
        decode_ttft_ms_ = ttft.decode->sum_ms / total_count(*ttft.decode);
    const Role first = ttft.prefill || !pending_.prefill.empty() ? Role::prefill : Role::decode;
    LatencyObserved latency{window,
                            histogram_from(ttft[first], first == Role::prefill ? decode_ttft_ms_ : 0.0),
                            histogram_from(std::exchange(itl_, std::nullopt), 0.0), 0.0, true};
    for (const auto& entry : pending_[first]) *latency.pending += entry.second.requests;
    const auto request_itl = std::exchange(request_itl_, std::nullopt);
    if (request_itl && total_count(*request_itl) > 0.0)
        latency.request_itl = histogram_from(request_itl, 0.0);
    if (const double abandoned = std::exchange(abandoned_, {})[first]; abandoned > 0.0)
        latency.abandoned = abandoned;
    if (const auto& counts = ttft[first]; counts && counts->departed > 0.0) {
        latency.departed = counts->departed;
        latency.departed_ms = counts->departed_ms;
    }
    if (preempted_ > 0.0) latency.preempted = std::exchange(preempted_, 0.0);
    std::vector<EventBody> events;
    if (const double found = std::exchange(found_, {})[first]; found != 0.0)
        events.emplace_back(LatencyObserved{
            .pending = std::max(0.0, found), .from_engines = true, .abandoned = std::max(0.0, -found)});
    if (latency.ttft || latency.itl) events.emplace_back(std::move(latency));
    if (rejected_)
        events.emplace_back(UnservedObserved{
            .window = window, .rejected = std::exchange(rejected_, 0.0), .from_engines = true});
    return events;
}

}  // namespace dynaplan::engines
