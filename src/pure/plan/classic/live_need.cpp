#include "plan/classic/live_need.hpp"

#include <algorithm>
#include <cmath>

namespace dynaplan::plan {

namespace {

constexpr Seconds until_acted{10.0};   // from an arrival to the decision that it brings
constexpr double late_prompts = 0.03;  // part of the prompts that may wait too long
constexpr double full_use = 0.95;      // of what a replica carries at the target
constexpr double shrink_margin = 1.1;  // demand has to have fallen by a tenth
// Prompts and answers share the passes of an aggregated engine: what it carries shows only when it is full.
constexpr double shrink_margin_agg = 1.3;
constexpr Seconds drain_least{60.0};  // to work off a backlog in
constexpr double smoothing = 0.1;     // of a load tick
constexpr double prompts_in_a_pass = 3.0;

}  // namespace

LiveNeed::LiveNeed(const PlannerConfig& c)
    : mode_{c.mode},
      entry_{entry_role(c.mode)},
      engine_silent_{c.policy.engine_silent},
      ttft_{c.ttft},
      itl_{c.itl} {}

void LiveNeed::reconfigure(const PlannerConfig& c) {
    ttft_ = c.ttft;
    itl_ = c.itl;
}

// A prompt counts in the pass that finishes it.
void LiveNeed::passed(Role role, const ForwardPass& pass, const Capabilities& capabilities) {
    const ScheduledRequests& s = pass.scheduled;
    if (role == Role::decode) arrivals_.answered(s.num_decode_requests);
    if (role != entry_) return;
    counts_whole_ = capabilities.max_num_batched_tokens.value_or(0) > 0;
    arrivals_.passed(finished_prompts(s, capabilities.max_num_batched_tokens.value_or(0)),
                     s.sum_prefill_tokens);
    waited_ += pass.wall_time * static_cast<double>(pass.queued.num_prefill_requests);
}

void LiveNeed::resume() {
    arrivals_.lose_sight();
    looked_at_.reset();
}

void LiveNeed::look(const FpmSnapshot& engines, const PerRole<RoleFacts>& roles, TimePoint now) {
    // Silence is not a lack of requests. One replica in four may be lost: the readings make up for it. Those
    // that were taken away report until they are empty, and are silent then by right.
    constexpr double heard_least = 0.75;
    std::int64_t heard = 0;
    double waiting = 0.0;
    double tokens = 0.0;
    for (const EngineObservation& e : engines[entry_]) {
        if (now - e.heard_at > engine_silent_) continue;
        ++heard;
        waiting += static_cast<double>(e.pass.queued.num_prefill_requests);
        tokens += static_cast<double>(e.pass.queued.sum_prefill_tokens);
    }
    const double expected = static_cast<double>(roles[entry_].ready.count()) * roles[entry_].ranks;
    if (heard == 0 || static_cast<double>(heard) < heard_least * expected) return arrivals_.lose_sight();
    arrivals_.look(waiting, tokens, now);
}

void LiveNeed::read(const Reading<Traffic>& traffic, Seconds window, TimePoint now) {
    arrivals_.read(traffic.is_known() ? traffic.value().num_req : 0.0, window, counts_whole_, now);
}

std::optional<double> LiveNeed::service_time(Role role, const ReplicaNeed& need, const EngineLoad& load,
                                             const RoleFacts& facts) const {
    const double rps = need(role, load, facts).engine_rps;
    if (!(rps > 0.0) || !std::isfinite(rps)) return std::nullopt;
    const double alone = 1.0 / rps;
    const auto room = facts.capabilities.max_num_batched_tokens;
    if (role != Role::prefill || !room || need.interpolates()) return alone;
    const double prompt = load.traffic.isl * (1.0 - load.kv_hit_rate);
    const double together = std::min(prompts_in_a_pass * prompt, static_cast<double>(*room));
    return together > 0.0 ? std::min(alone, prompt / together * facts.models->fleet().fit()(together))
                          : alone;
}

// A model that is rejected for a while does not make the planner blind: the last answer stands.
void LiveNeed::learn_service(Role role, const ReplicaNeed& need, const EngineLoad& load,
                             const RoleFacts& facts) {
    const std::optional<double> found = service_time(role, need, load, facts);
    double& service = service_[role];
    if (found) service = service > 0.0 ? service + smoothing * (*found - service) : *found;
}

Replicas LiveNeed::replicas(Role role, double rps, double osl, const RoleFacts& facts) const {
    const double busy = rps * service_[role];
    double n = 0.0;  // engines
    if (role == Role::prefill && Seconds{service_[role]} >= ttft_) {
        n = std::ceil(busy / full_use);  // a target that an empty engine misses buys no replicas (case A08)
    } else if (role == Role::prefill) {
        constexpr double patience_least = 0.05;  // prompts that miss the target alone are not waited for
        const double left = std::max(ttft_.count() - 2.0 * service_[role], ttft_.count() / 4.0);
        const double patience = std::max(left / service_[role], patience_least);
        // The formulas have service times that vary like those of chance, by 1. Where lengths vary more, the
        // short prompts wait behind the long ones as if they came in bursts.
        const double burstiness =
            std::max({arrivals_.burstiness(), arrivals_.work_dispersion() - 1.0, queue_burstiness_});
        n = servers_for(busy, patience, late_prompts, burstiness);
    } else {
        const double in_flight = std::max(1.0, rps * osl * itl_.count() / 2.0);
        n = std::ceil(busy / full_use * (1.0 + std::sqrt(arrivals_.burstiness() / in_flight)));
    }
    constexpr double most = 1e6;
    n = std::ceil(n / facts.ranks - 1e-9);
    return std::max(Replicas{static_cast<std::int64_t>(std::min(n, most))}, facts.minimum);
}

// Requests that come together wait for each other however few they are: prompts that a batch job sends all at
// once. Steps of ten seconds do not show that, but the queues do. The median of ten minutes, so that a
// shortage is not taken for it.
void LiveNeed::learn_burstiness(double engines, TimePoint now) {
    if (!looked_at_) {  // what waited before the first look waited for an unknown time
        looked_at_ = now;
        waited_ = 0.0;
    }
    const Seconds since = now - *looked_at_;
    if (since < ArrivalMeter::step) return;
    const double wait = waited_ / since.count() / std::max(arrivals_.rate(), 1e-9) / service_[entry_];
    const double busy = arrivals_.rate() * service_[entry_];
    looked_at_ = now;
    waited_ = 0.0;
    constexpr double full = 0.9;
    constexpr std::size_t remembered = 60;
    if (!(busy > 0.0) || busy > full * engines) return;
    found_.push_back(burstiness_of(wait, busy, engines));
    if (found_.size() > remembered) found_.erase(found_.begin());
    std::vector<double> sorted = found_;
    const auto middle = sorted.begin() + std::ssize(sorted) / 2;
    std::ranges::nth_element(sorted, middle);
    queue_burstiness_ = *middle;
}

// What will wait when replicas that are ordered now begin to serve: what waits already, and what those that
// serve until then leave. It costs as many replica hours to work that off quickly as slowly, but for the
// start-ups: so within such a time.
double LiveNeed::drain_rps(Seconds startup, Seconds ahead, const RoleFacts& facts) {
    const double rate = arrivals_.rate();
    const auto left_by = [&](Replicas n, Seconds time) {
        const double served = static_cast<double>(n.count()) * facts.ranks / service_[entry_];
        return (rate - served) * std::max(0.0, time.count());
    };
    const bool starting = facts.standing() > facts.ready;
    const Seconds until_more = starting ? std::max(Seconds{0.0}, startup - facts.starting_for) : ahead;
    double waiting = std::max(0.0, arrivals_.waiting() - rate * ttft_.count());
    waiting = std::max(0.0, waiting + left_by(facts.ready, until_more));
    waiting = std::max(0.0, waiting + left_by(facts.standing(), ahead - until_more));
    return waiting / std::max(drain_least, ahead).count();
}

// What shrinking leaves room for: a tenth more demand, or four deviations of a forecast where few requests
// come. It goes by those of four minutes, and carrying a trend on doubles their deviation.
double LiveNeed::margin(double rps) const {
    constexpr double seen_s = 240.0;
    constexpr double deviations = 2.0 * 4.0;
    const double by_chance =
        1.0 + deviations * std::sqrt(arrivals_.burstiness() / std::max(1.0, rps * seen_s));
    return std::max(by_chance, mode_ == Mode::agg ? shrink_margin_agg : shrink_margin);
}

std::optional<LiveNeed::Answer> LiveNeed::operator()(const ReplicaNeed& need, EngineLoad load,
                                                     Seconds startup, const PerRole<RoleFacts>& roles) {
    const Seconds ahead = startup + until_acted;
    const std::optional<double> demand = arrivals_.demand(ahead);
    constexpr double absurd = 1e9;
    if (!demand || !(*demand < absurd)) return std::nullopt;
    load.duration = Seconds{1.0};
    load.traffic.num_req = *demand;
    load.traffic.isl *= arrivals_.prompt_shift();
    load.traffic.osl *= arrivals_.answer_shift();
    Answer answer;
    answer.demand_rps = *demand;
    answer.fallen = arrivals_.fallen();
    double drain = 0.0;
    double handed_on = 0.0;  // what prefill may send to decode each second while it works off a backlog
    for (const Role role : roles_in(mode_)) {
        learn_service(role, need, load, roles[role]);
        const double service = service_[role];
        if (!(service > 0.0)) return std::nullopt;
        const double ranks = roles[role].ranks;
        answer.engine_rps[role] = ranks / service;
        if (role == Role::prefill)
            learn_burstiness(static_cast<double>(roles[role].ready.count()) * ranks, load.now);
        if (role == entry_) drain = drain_rps(startup, ahead, roles[role]);
        const double rps = std::max(*demand + drain, handed_on);
        answer.replicas[role] = replicas(role, rps, load.traffic.osl, roles[role]);
        answer.with_margin[role] = replicas(role, margin(*demand) * *demand, load.traffic.osl, roles[role]);
        if (role == Role::prefill && drain > 0.0)
            handed_on = static_cast<double>(answer.replicas[role]->count()) * ranks / service;
    }
    return answer;
}

}  // namespace dynaplan::plan
