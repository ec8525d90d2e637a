#include "plan/pipeline/demand/traffic.hpp"

#include <utility>

#include "model/estimate.hpp"
#include "plan/demand/forecast_span.hpp"
#include "plan/pipeline/demand/headroom.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double disagreement_factor = 1.3;     // traffic readings and FPMs differ by less than this
constexpr double min_itl_correction = 1.1;      // a smaller difference comes from how means are weighted
constexpr double max_itl_correction = 1.5;      // no scheduler adds more to a pass
constexpr std::int64_t max_unread_windows = 3;  // a source that misses more of them is gone

// The traffic of a usable reading. Without requests, the lengths mean nothing.
std::optional<Traffic> traffic_of(const Reading<Traffic>& reading, Seconds window) {
    if (reading.is_unknown()) return std::nullopt;
    Traffic t = reading.is_known() ? reading.value() : Traffic{};
    if (!(t.duration > Seconds{0.0})) t.duration = window;
    const auto sound = [](double x) { return std::isfinite(x) && x >= 0.0; };
    if (t.num_req == 0.0 || (sound(t.num_req) && sound(t.isl) && sound(t.osl))) return t;
    return std::nullopt;
}

bool agrees(double factor) { return factor <= disagreement_factor && factor * disagreement_factor >= 1.0; }

}  // namespace

TrafficAdvisor::TrafficAdvisor(const PlannerConfig& c)
    : forecast_{c},
      profile_{{c.no_correction ? profile::CorrectionRule::off : profile::CorrectionRule::bounded}} {}

double TrafficAdvisor::hit_rate() const { return model::clamp_kv_hit_rate(hit_rate_); }
double TrafficAdvisor::tokens_per_pass() const {
    return model::tokens_per_pass(accept_length_ ? accept_length_ : engine_accept_length_, draft_tokens_);
}

void TrafficAdvisor::feed(double num_req, double isl, double osl) {
    if (num_req > 0.0) {
        forecast_.add(num_req, isl, osl);
    } else {
        forecast_.add_idle();
    }
}

void TrafficAdvisor::reset_forecasts(const PlannerConfig& c) { forecast_ = DemandForecast{c}; }

void TrafficAdvisor::warm(std::span<const Traffic> windows) {
    for (const Traffic& t : windows) feed(t.num_req, t.isl, t.osl);
    forecast_.end_warm_up();
}

Result<void> TrafficAdvisor::use_profile(const std::optional<profile::PrefillSweep>& prefill,
                                         const std::optional<profile::DecodeSweep>& decode) {
    if (prefill) profile_.use(profile::PrefillInterpolator{*prefill});
    if (!decode) return {};
    return profile::DecodeInterpolator::make(*decode).map(
        [this](profile::DecodeInterpolator made) { profile_.use(std::move(made)); });
}

void TrafficAdvisor::add(Role role, const Arrivals& arrivals) {
    Arrivals& window = roles_[role].window;
    window.work.add(arrivals.work);
    window.load += arrivals.load;
    window.requests += arrivals.requests;
    double& counted = roles_[role].advice.counted_load;
    if (disagreement_factor * arrivals.load >= counted * arrivals.work.elapsed) counted = 0.0;
}

void TrafficAdvisor::observe(const Reading<Traffic>& reading, Seconds window, const PlannerConfig& c) {
    const std::optional<Traffic> t = traffic_of(reading, window);
    const bool arrivals = t && t->num_req > 0.0;
    counted_rps_ = t ? std::optional{ratio(t->num_req, t->duration.count())} : std::nullopt;
    idle_for_ = t && !arrivals ? idle_for_ + window : Seconds{0.0};
    if (arrivals && t->kv_hit_rate && !std::isnan(*t->kv_hit_rate)) {
        hit_rate_ = t->kv_hit_rate;
        unread_.hit_rate = 0;
    }
    if (arrivals && t->accept_length) {
        accept_length_ = t->accept_length;
        unread_.accept_length = 0;
    }
    for (const Role role : all_roles) {
        roles_[role].advice.arrivals = arrivals;
        roles_[role].advice.idle = idle_for_ >= idle_time(c);
    }
}

Traffic TrafficAdvisor::from_engines(const PerRole<RoleInput>& roles, const PlannerConfig& c) const {
    const Role entry = entry_role(c.mode);
    const Arrivals& window = roles_[entry].window;
    const Cost& cost = roles[entry].meter->cost();
    Traffic t;
    t.duration = c.throughput_adjustment_interval;
    t.num_req = std::max(0.0, ratio(window.requests, window.work.elapsed)) * t.duration.count();
    t.osl = roles.decode.meter->cost().decode_passes * tokens_per_pass();
    t.isl = c.mode == Mode::decode ? std::max(0.0, ratio(window.work.kv, window.work.decodes) - t.osl / 2.0)
                                   : ratio(cost.prompt_tokens, cost.computed_share);
    return t;
}

void TrafficAdvisor::close(const Reading<Traffic>& reading, const PerRole<RoleInput>& roles,
                           const PlannerConfig& c, TickResult& out) {
    const Role entry = entry_role(c.mode);
    const RoleTick& tick = *roles[entry].tick;
    const Seconds interval = c.throughput_adjustment_interval;
    const std::optional<Traffic> read = traffic_of(reading, interval);
    ever_read_ = c.enable_throughput_scaling && (ever_read_ || read);
    std::optional<Traffic> seen = read;
    if (!ever_read_ && roles_[entry].window.work.elapsed > 0.0) seen = from_engines(roles, c);

    std::optional<DemandForecast::Window> next;
    if (seen) {
        feed(seen->num_req, seen->isl, seen->osl);
        next = forecast_.busiest(windows_covered(interval, tick.startup));
    }
    if (next) {
        const DemandForecast::Interval range = forecast_.interval(next->ahead);
        out.diagnostics.predicted_num_req = next->num_req;
        out.diagnostics.predicted_isl = next->isl;
        out.diagnostics.predicted_osl = next->osl;
        out.diagnostics.predicted_kv_hit_rate = hit_rate_;
        out.predicted_num_req_low = range.low;
        out.predicted_num_req_high = range.high;
    }
    if (roles_[entry].window.work.passes > 0.0) expire_corrections();
    if (read && read->num_req > 0.0) {
        profile_.observe(reading, roles.decode.tick != nullptr ? roles.decode.tick->ready : Replicas{0},
                         tokens_per_pass());
        correct_itl(*read);
    }
    for (const Role role : all_roles) {
        if (roles[role].tick == nullptr) continue;
        RoleState& state = roles_[role];
        TrafficAdvice& advice = state.advice;
        const Work& work = state.window.work;
        const bool measured = work.passes > 0.0 && 2.0 * work.elapsed >= interval.count();
        advice.unreadable_since =
            ever_read_ && !read ? std::optional{advice.unreadable_since.value_or(tick.now)} : std::nullopt;
        advice.window_load = std::max(0.0, ratio(state.window.load, work.elapsed));
        advice.predicted_load = advice.counted_load = 0.0;
        advice.read = read.has_value();
        // Readings that contradicted the engines stay suspect while the engines are not heard.
        if (2.0 * work.elapsed >= interval.count()) advice.disagrees = false;
        if (read || measured) advice.floor.reset();
        if (next && read) {
            const bool by_lengths =
                !measured || !c.enable_load_scaling || c.throughput_method == ThroughputMethod::interpolation;
            if (by_lengths && !advice.idle && !advice.disagrees)
                size_by_lengths(roles[role], *next, read->duration, c);
            if (!by_lengths) compare(roles[role], *read);
        }
        if (next && c.predicts_change() && !advice.disagrees && !advice.idle) {
            const double more_rps = (next->num_req - seen->num_req) / seen->duration.count();
            advice.predicted_load =
                advice.window_load + more_rps * roles[role].meter->cost().per_request / advice.request_scale;
        }
        if (const auto& most = c.max_throughput_scaling_replicas) {
            const RoleTick& own = *roles[role].tick;
            if (advice.floor && read)
                advice.floor = std::clamp(*advice.floor, own.counted_replicas - Replicas{*most},
                                          own.counted_replicas + Replicas{*most});
            advice.predicted_load =
                std::min(advice.predicted_load, advice.window_load + own.ranks * static_cast<double>(*most));
        }
        if (uses_profile(role, c)) out.correction[role] = profile_.correction(role).factor();
        state.window = {};
    }
}

bool TrafficAdvisor::uses_profile(Role role, const PlannerConfig& c) const {
    return profile_.has(role) && c.mode != Mode::agg && c.throughput_method != ThroughputMethod::regression;
}

void TrafficAdvisor::size_by_lengths(const RoleInput& in, const DemandForecast::Window& next,
                                     Seconds duration, const PlannerConfig& c) {
    const Role role = in.tick->role;
    const Cost cost = in.meter->predicted_cost(next.isl, next.osl);
    double replica_rps = 0.0;
    if (uses_profile(role, c)) {
        const profile::Demand demand{next.num_req, next.isl, next.osl, duration};
        profile::Terms terms{in.gpus, Replicas{0}, role == Role::prefill ? c.ttft : c.itl, tokens_per_pass()};
        auto need = profile_.need(role, demand, terms);
        if (need && !need->target_met) {
            terms.target += need->latency;
            need = profile_.need(role, demand, terms);
        }
        if (need) replica_rps = need->engine_rps;
    } else if (cost.known) {
        replica_rps = ratio(in.tick->ranks, cost.per_request);
    }
    if (!(replica_rps > 0.0)) return;
    TrafficAdvice& advice = roles_[role].advice;
    advice.rps = next.num_req / duration.count();
    advice.replica_rps = replica_rps;
    // A floor covers the mean load, unless the configuration asks for more.
    const double load = std::min(*advice.rps / replica_rps * in.tick->ranks, most_replicas);
    const bool headroom = c.target_utilization || (c.ttft_percentile && cost.kind != EngineKind::decode) ||
                          (c.itl_percentile && cost.kind != EngineKind::prefill);
    advice.floor =
        in.tick->replicas_for(headroom ? initial_capacity(cost, std::nullopt, c).engines_for(load) : load);
}

// Requests and tokens are compared separately: chunks distort the one, cache hits and unfinished requests the
// other.
void TrafficAdvisor::compare(const RoleInput& in, const Traffic& t) {
    const RoleTick& tick = *in.tick;
    RoleState& state = roles_[tick.role];
    TrafficAdvice& advice = state.advice;
    const Work& work = state.window.work;
    const Cost& cost = in.meter->cost();
    const double counted = t.num_req / t.duration.count() * work.elapsed;
    const double by_requests = counted / std::max(1.0, state.window.requests);
    const double by_tokens =
        cost.kind == EngineKind::decode || work.tokens <= 0.0
            ? ratio(counted * t.osl / tokens_per_pass(), work.decodes, by_requests)
            : ratio(counted * t.isl, ratio(work.tokens, cost.computed_share) + work.queued_tokens,
                    by_requests);
    if (agrees(by_tokens) && !agrees(by_requests / by_tokens)) advice.request_scale = by_requests / by_tokens;
    if (agrees(by_requests)) advice.request_scale = 1.0;
    advice.disagrees = !agrees(by_tokens) && !agrees(by_requests);
    // Either requests wait in front of the engines, or the count is wrong. A trial tells which.
    if (advice.disagrees && by_tokens > 1.0) advice.counted_load = by_tokens * advice.window_load;
}

// After a few windows with work but without a reading, the engines' own figures apply again.
void TrafficAdvisor::expire_corrections() {
    const auto expired = [](std::int64_t& windows) {
        windows = std::min(windows, max_unread_windows) + 1;
        return windows > max_unread_windows;
    };
    if (expired(unread_.hit_rate)) hit_rate_.reset();
    if (expired(unread_.accept_length)) accept_length_.reset();
    if (expired(unread_.itl)) itl_ratio_ = itl_correction_ = 1.0;
}

void TrafficAdvisor::correct_itl(const Traffic& t) {
    const Work& work = roles_.decode.window.work;
    if (!t.itl || !std::isfinite(t.itl->count()) || work.decodes <= 0.0) return;
    const double now =
        ratio(Seconds{*t.itl}.count() * tokens_per_pass(), work.decode_time / work.decodes, 1.0);
    unread_.itl = 0;
    const double lasting = std::min(now, std::exchange(itl_ratio_, now));
    itl_correction_ = lasting < min_itl_correction ? 1.0 : std::min(lasting, max_itl_correction);
}

void TrafficAdvisor::cap_floor(Role role, Replicas most) {
    if (std::optional<Replicas>& floor = roles_[role].advice.floor) floor = std::min(*floor, most);
}

}  // namespace dynaplan::plan::pipeline
