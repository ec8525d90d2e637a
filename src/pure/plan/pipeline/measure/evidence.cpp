#include "plan/pipeline/measure/evidence.hpp"

#include "plan/pipeline/measure/risk.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double missed_reports = 3.0;       // show that a source is gone
constexpr double samples_per_target = 20.0;  // bounds the list of arrivals
constexpr double gauge_deviations = 3.5;     // of a random count; a gauge is read many times
constexpr double queue_gone_s = 20.0;        // without a waiting request; the earlier ones have given up
constexpr double max_itl_excess = 1.1;     // measured over estimated; less comes from how means are weighted
constexpr double least_ended_share = 0.5;  // of the requests that started in time; fewer show an earlier time
constexpr double narrow_requests = 10.0;   // in one bucket show that the ITLs spread less than it does
constexpr double least_answered = 0.5;     // requests; less is an error of the estimated departures

double bounded_count(double count) { return count > 0.0 ? std::min(count, max_count) : 0.0; }

TimePoint expiry(TimePoint now, Seconds window) {
    return now + Seconds{missed_reports * std::clamp(window.count(), max_step_s, outcome_window_s)};
}

}  // namespace

// Requests that were pending one target ago, and that the first tokens since then cannot account for.
double Evidence::count_overdue(double pending, TimePoint now, Seconds target) {
    while (arrived_.size() > 1 && arrived_[1].first <= now - target) arrived_.erase(arrived_.begin());
    if (arrived_.empty() || now - arrived_.back().first >= target / samples_per_target)
        arrived_.emplace_back(now, first_tokens_ + pending);
    const auto& [at, arrived] = arrived_.front();
    return at <= now - target ? std::clamp(arrived - first_tokens_, 0.0, pending) : 0.0;
}

// Requests that come into view, or leave it, have not just arrived or ended. They count as counted already,
// as they are after a restart of the planner.
void Evidence::take_found(double requests) {
    first_tokens_ -= requests;
    overdue_ = std::max(0.0, overdue_ + requests);
}

void Evidence::take(const LatencyObserved& e, TimePoint now, const PlannerConfig& config) {
    if (e.from_engines && frontend_until_ >= now) return;
    if (e.from_engines && !e.ttft && !e.itl && e.window <= Seconds{0.0})
        return take_found(bounded_count(e.pending.value_or(0.0)) - bounded_count(e.abandoned.value_or(0.0)));
    if (!e.ttft && !e.itl) return;
    if (e.ttft && e.pending && !e.from_engines && !sees_first_tokens(now)) {
        arrived_.clear();
        overdue_ = bounded_count(*e.pending);
    }
    open_.seconds += std::clamp(e.window.count(), 0.0, outcome_window_s);
    latency_until_ = expiry(now, e.window);
    if (e.ttft && !e.from_engines) readable_until_ = frontend_until_ = latency_until_;
    if (e.itl) {
        open_.tokens += bounded_count(count_of(*e.itl));
        open_.itl_ms += bounded_count(e.itl->sum_ms);
        open_.slow_tokens += bounded_count(count_above(*e.itl, config.itl).max);
    }
    open_.preempted += bounded_count(e.preempted.value_or(0.0));
    if (e.request_itl) {
        const double ended = bounded_count(count_of(*e.request_itl));
        const Bounded slow = count_above(*e.request_itl, config.itl);
        open_.ended += ended;
        open_.slow_min += bounded_count(slow.min);
        open_.slow_max += bounded_count(slow.max);
        in_one_bucket_ = count_around(*e.request_itl, config.itl) >= ended ? in_one_bucket_ + ended : 0.0;
        if (in_one_bucket_ >= narrow_requests && ended > 1.0) {
            // The more requests share a sum, the less it says about each.
            const double unknown = ended / (ended + narrow_requests);
            const double above = e.request_itl->sum_ms > ended * config.itl.count() ? ended : 0.0;
            open_.unspread += unknown * ended;
            open_.unspread_slow += unknown * above;
            open_.slow += (1.0 - unknown) * above;
        } else {
            open_.slow += bounded_count(slow.likely);
        }
    }
    if (!e.ttft) return;
    const double served = bounded_count(count_of(*e.ttft));
    // Engines do not see the wait in front of them. Each request takes an equal share of it along.
    const double in_front = waiting_.prefill.value_or(0.0) + waiting_.decode.value_or(0.0);
    const double share_s = ratio(waited_s_, served + in_front + bounded_count(e.pending.value_or(0.0)));
    waited_s_ = std::max(0.0, waited_s_ - served * share_s);
    const Millis waited = Seconds{e.from_engines ? share_s : 0.0};
    const Bounded late = count_above(*e.ttft, config.ttft - waited);
    open_.first_tokens += served;
    const double departed = std::min(served, bounded_count(e.departed.value_or(0.0)));
    open_.departed += departed;
    open_.ttft_ms += bounded_count(e.ttft->sum_ms - bounded_count(e.departed_ms.value_or(0.0)) +
                                   (served - departed) * waited.count());
    if (arrived_.empty()) arrived_.emplace_back(now - Seconds{config.ttft}, first_tokens_ + overdue_);
    // These no longer count as overdue: they were rejected, or have had their first token before.
    const double abandoned = bounded_count(e.abandoned.value_or(0.0));
    first_tokens_ += served + abandoned;
    const double pending = e.from_engines ? e.pending.value_or(0.0) + in_front : e.pending.value_or(in_front);
    const double overdue = count_overdue(bounded_count(pending), now, config.ttft);
    // An overdue request that is cancelled stays counted as missed. A small fall is noise of the gauge, and
    // its return is no new miss.
    const double more = std::max(overdue - overdue_, -bounded_count(late.max) - abandoned);
    const double noise = gauge_deviations * std::sqrt(overdue);
    overdue_ = std::min(overdue_ + more, overdue + noise);
    open_.requests += served + more;
    for (const auto bound : {&Bounded::min, &Bounded::likely, &Bounded::max})
        open_.late.*bound += std::max(-abandoned, bounded_count(late.*bound) + more);
}

void Evidence::take(const UnservedObserved& e, TimePoint now, Mode mode) {
    if (e.from_engines) {
        engine_rejected_ += bounded_count(e.rejected.value_or(0.0));
        engine_s_ += e.window.count();
        engines_until_ = expiry(now, e.window);
        return;
    }
    if (e.can_wake && std::exchange(can_wake_, e.can_wake) != e.can_wake) can_wake_since_ = now;
    PerRole<std::optional<double>> waiting = e.waiting;
    if (mode == Mode::agg && waiting.prefill)
        waiting = {std::nullopt, *waiting.prefill + waiting.decode.value_or(0.0)};
    double seen = e.rejected.value_or(0.0) + e.unrouted.value_or(0.0);
    double found = 0.0;
    const double growth_before = growth_.prefill + growth_.decode;
    for (const Role role : all_roles) {
        std::optional<double> count;
        if (waiting[role] && has_role(mode, role)) count = bounded_count(*waiting[role]);
        // What the first report holds arrived at an unknown time.
        if (count && waiting_[role]) growth_[role] += *count - *waiting_[role];
        if (count && !waiting_[role]) found += *count;
        waiting_[role] = count;
        seen += count.value_or(0.0);
        waited_s_ += count.value_or(0.0) * std::min(e.window.count(), outcome_window_s);
    }
    // A frontend's pending requests include those that wait.
    take_found(sees_first_tokens(now) ? std::max(0.0, found - overdue_) : found);
    largest_step_ = std::max(largest_step_, growth_.prefill + growth_.decode - growth_before);
    if (seen > 0.0) unserved_at_ = now;
    open_.rejected += bounded_count(e.rejected.value_or(0.0));
    rejected_rps_ = e.rejected >= 0.0 ? std::optional{rejected_rps_.value_or(0.0)} : std::nullopt;
    unserved_s_ += e.window.count();
    unserved_until_ = expiry(now, e.window);
    if (e.rejected || e.waiting.prefill || e.waiting.decode) readable_until_ = unserved_until_;
}

void Evidence::close(PerRole<Work>& work, TimePoint now, const PlannerConfig& config) {
    const double covered_s = std::max({open_.seconds, unserved_s_, engine_s_});
    if (unserved_until_ < now) {
        waiting_ = {};
        growth_per_s_ = {};
        rejected_rps_.reset();
        if (can_wake_.value_or(false)) take(UnservedObserved{.can_wake = false}, now, config.mode);
    } else if (unserved_s_ > 0.0) {
        for (const Role role : all_roles) growth_per_s_[role] = ratio(growth_[role], unserved_s_);
        if (rejected_rps_) rejected_rps_ = ratio(open_.rejected, unserved_s_);
    }
    if (unserved_at_ < now - Seconds{queue_gone_s}) waited_s_ = 0.0;
    // A gateway may count the engines' rejections too, so the two are not added.
    if (engine_s_ > 0.0) engine_rejected_rps_ = engine_rejected_ / std::exchange(engine_s_, 0.0);
    if (engines_until_ < now) engine_rejected_rps_.reset();
    open_.rejected = std::max(open_.rejected, std::exchange(engine_rejected_, 0.0));
    steady_growth_ = ratio(growth_.prefill + growth_.decode - std::exchange(largest_step_, 0.0), unserved_s_);
    growth_ = {};
    unserved_s_ = 0.0;
    if (latency_until_ < now) {
        latency_until_.reset();
        arrived_.clear();
        overdue_ = std::min(overdue_, waiting_.prefill.value_or(0.0) + waiting_.decode.value_or(0.0));
    }
    for (const Role role : all_roles) work[role].held_back = growth_per_s_[role] * work[role].elapsed;
    Work& entry = work[entry_role(config.mode)];
    entry.rejected = rejected_rps().value_or(0.0) * entry.elapsed;

    // Requests that share their passes have nearly the same ITL. Only the FPMs show how the engines differ.
    const Work& decode = work.decode;
    const double estimated = ratio(decode.late_decodes + decode.unavoidable_decodes, decode.decodes);
    const double guessed = decode.decodes > 0.0 ? estimated * open_.unspread : open_.unspread_slow;
    open_.slow = std::min(std::max(open_.slow + guessed, open_.slow_min), open_.slow_max);

    // The histogram counts tokens, but the target applies to a request's mean. The FPMs show how many
    // requests share a slow engine, unless the measured mean proves them too optimistic. The slow tokens then
    // stand for their requests.
    open_.decodes = decode.decodes > 0.0 ? decode.decodes : open_.tokens;
    if (open_.slow_tokens > 0.0 || open_.tokens <= 0.0) {
        const Seconds explained{max_itl_excess * ratio(decode.decode_time, decode.decodes)};
        const bool unexplained =
            Millis{ratio(open_.itl_ms, open_.tokens)} > std::max(config.itl, Millis{explained});
        open_.slow_share = std::max({estimated, ratio(open_.slow_min, open_.ended),
                                     unexplained ? open_.slow_tokens / open_.tokens : 0.0});
    }

    open_.end = now;
    // The window begins with the first report, and then goes on through silence. If it began anew, the
    // requests that are reported late would pass for a high rate.
    open_.seconds = closed_.empty() ? std::min(covered_s, outcome_window_s) : entry.elapsed;
    if (covered_s > 0.0 || latency_until_ || rejected_rps() || !closed_.empty()) closed_.push_back(open_);
    open_ = {};
    // By their middle, so that jitter of the ticks does not decide.
    std::erase_if(closed_, [&](const Interval& i) {
        return (now - i.end).count() + i.seconds / 2.0 >= outcome_window_s;
    });
}

void Evidence::resume() {
    const Evidence before = std::exchange(*this, {});
    readable_until_ = before.readable_until_;
    can_wake_ = before.can_wake_;
    can_wake_since_ = before.can_wake_since_;
}

// A request counts at its first token, and gets the ITL of the time after that. So in a congestion, the same
// requests miss both targets.
Bounded Evidence::count_in_time(const Interval& sum) const {
    const Seconds decoding = Millis{ratio(sum.itl_ms, sum.first_tokens)} + Seconds{max_step_s};
    Bounded prompt;     // requests that met the TTFT target
    Bounded estimated;  // and also the ITL target, by the engines' passes
    double late_and_slow = 0.0;
    const auto fast_share = [&sum](double slow) { return 1.0 - std::min(1.0, ratio(slow, sum.ended)); };
    for (auto first = closed_.begin(); first != closed_.end(); ++first) {
        Interval next;
        for (auto later = first; later != closed_.end() && later->end - first->end <= decoding; ++later) {
            next.decodes += later->decodes;
            next.slow_tokens += later->decodes * later->slow_share;
            next.ended += later->ended;
            next.slow += later->slow;
        }
        const Bounded opposite{first->late.max, first->late.likely, first->late.min};
        for (const auto bound : {&Bounded::min, &Bounded::likely, &Bounded::max}) {
            const double count = std::max(0.0, first->requests - opposite.*bound);
            prompt.*bound += count;
            estimated.*bound += count * (1.0 - ratio(next.slow_tokens, next.decodes));
        }
        late_and_slow += first->late.likely * ratio(next.slow, next.ended, ratio(sum.slow, sum.ended));
    }
    if (sum.ended <= 0.0 || sum.ended < least_ended_share * (sum.first_tokens - sum.late.min))
        return estimated;
    // The two kinds of misses are at least independent, and at most the same requests.
    const double requests = std::max(sum.requests, prompt.max);
    const double fast = requests * fast_share(sum.slow);
    return {prompt.min * fast_share(sum.slow_max),
            std::max(prompt.likely * fast_share(sum.slow),
                     std::min({prompt.likely - (requests - fast) + late_and_slow, prompt.likely, fast})),
            std::min(prompt.max, requests * fast_share(sum.slow_min))};
}

bool Evidence::has_rejections() const {
    return rejected_rps() > 0.0 ||
           std::ranges::any_of(closed_, [](const Interval& i) { return i.rejected > 0.0; });
}

std::optional<MeasuredOutcomes> Evidence::measured(TimePoint now) const {
    const bool latency = latency_until_ >= now;
    if (!latency && !rejected_rps() && !waiting_.prefill && !waiting_.decode) return std::nullopt;
    Interval sum;
    Millis paused{0.0};
    for (const Interval& i : closed_) {
        sum.late.min += i.late.min;
        paused += i.preempted * (now - i.end + Seconds{i.seconds});
        for (const auto member :
             {&Interval::seconds, &Interval::requests, &Interval::first_tokens, &Interval::ttft_ms,
              &Interval::tokens, &Interval::itl_ms, &Interval::rejected, &Interval::ended, &Interval::slow,
              &Interval::slow_min, &Interval::slow_max, &Interval::departed})
            sum.*member += i.*member;
    }
    const Bounded good = count_in_time(sum);
    MeasuredOutcomes m;
    m.window = Seconds{std::min(outcome_window_s, std::round(sum.seconds))};
    m.requests = std::max(sum.requests + sum.rejected, good.max);
    m.rejected_rps = rejected_rps();
    if (waiting_.prefill || waiting_.decode)
        m.waiting = waiting_.prefill.value_or(0.0) + waiting_.decode.value_or(0.0);
    if (!latency) return m;
    const double answered = sum.first_tokens - sum.departed;
    if (answered > std::min(sum.departed, least_answered)) m.ttft = Millis{sum.ttft_ms / answered};
    if (sum.departed > 0.0) m.departed = sum.departed;
    if (sum.tokens > 0.0 && paused > Millis{0.0}) m.itl_max = (Millis{sum.itl_ms} + paused) / sum.tokens;
    if (sum.tokens > 0.0) m.itl = Millis{sum.itl_ms / sum.tokens};
    // Without a TTFT histogram, nothing counts the requests that were served.
    if (m.requests > 0.0 && !arrived_.empty()) {
        m.attainment = good.likely / m.requests;
        m.attainment_min = good.min / m.requests;
        m.attainment_max = good.max / m.requests;
    }
    return m;
}

// Within a bucket, the estimate decides: a guess that is slightly too high would add replicas for ever.
Misses Evidence::corrected(Misses m, const Work& work) const {
    if (!latency_until_) return m;
    const auto latest =
        std::find_if(closed_.rbegin(), closed_.rend(), [](const Interval& i) { return i.requests > 0.0; });
    if (latest == closed_.rend()) return m;
    const auto share = [&](double late) { return std::clamp(late / latest->requests, 0.0, 1.0); };
    const double unavoidable = ratio(work.unavoidable_requests, work.requests);
    m.ttft = std::min(std::max(m.ttft, share(latest->late.min) - unavoidable), share(latest->late.max));
    if (latest->tokens > 0.0)
        m.itl = std::max(0.0, latest->slow_share - ratio(work.unavoidable_decodes, work.decodes));
    return m;
}

}  // namespace dynaplan::plan::pipeline
