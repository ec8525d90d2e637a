#include "plan/pipeline/batch/batch_stage.hpp"

#include <utility>

#include "plan/pipeline/batch/leases.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr Seconds absence{300.0};       // a dispatcher restarts within this time, and keeps its deadline
constexpr double recent_fade_s = 15.0;  // the level of the load has followed a jump by then
constexpr double most_requests = 1e9;
constexpr double longest_closure_s = 900.0;  // a breach or a scale-down is over by then

// The engines' counts stay as they are, and so does what waits or was turned away.
void take_out(double share, double running, Work& work) {
    const Work all = work;
    work.scale(1.0 - share);
    for (const auto member : {&Work::elapsed, &Work::reports, &Work::queued_tokens, &Work::queued_requests,
                              &Work::rejected, &Work::held_back})
        work.*member = all.*member;
    work.running = all.running - std::clamp(running, std::min(0.0, all.running), std::max(0.0, all.running));
}

// By how many requests all limits may rise at a tick. Their prompts must not make others late, and starts
// that are spread over time stay so.
double ramp_step(double whole, const RequestPrice& price, const RoleOutcome& entry, const Cost& cost) {
    constexpr double slack_share = 0.3;  // of the time that a prompt may wait
    constexpr double shortest_ramp_s = 10.0;
    constexpr double longest_ramp_s = 60.0;
    const double slack_s = slack_share * std::max(0.0, cost.planned.ttft - cost.best.ttft);
    const double prompts =
        entry.staying_engines() * std::max(1.0, ratio(slack_s, price.prompt_s, most_requests));
    return std::min(prompts, whole * max_step_s / std::clamp(price.seconds, shortest_ramp_s, longest_ramp_s));
}

// `in_reach` is the share of the needed rate that the role can get.
DispatcherResult with_end(const Dispatcher& d, double in_reach, TimePoint now) {
    constexpr double longest_s = 1e9;
    DispatcherResult out = d.result(now);
    if (!(d.backlog > 0)) return out;
    double end_s = ratio(d.remaining(), d.rps, HUGE_VAL);
    if (d.has_deadline(now)) {
        const double left_s = out.deadline_in->count();
        // More replicas do not help a dispatcher that leaves its lease unused.
        if (d.uses_lease()) end_s = std::min(end_s, ratio(left_s, std::min(1.0, in_reach), end_s));
    }
    if (end_s < longest_s) out.ends_in = Seconds{std::round(end_s)};
    out.late = out.deadline_in && end_s > out.deadline_in->count();
    return out;
}

}  // namespace

void BatchStage::take(const BatchReported& report, TimePoint now) {
    auto found = std::ranges::find(dispatchers_, report.dispatcher, &Dispatcher::name);
    if (found == dispatchers_.end()) {
        if (dispatchers_.size() >= BatchReported::max_dispatchers) {
            const auto gone =
                std::ranges::find_if(dispatchers_, [&](const auto& d) { return d.expired(now); });
            if (gone == dispatchers_.end()) return;
            dispatchers_.erase(gone);
        }
        dispatchers_.push_back(
            {.name = report.dispatcher, .reported_at = now, .within_at = now, .counted_at = now});
        found = std::prev(dispatchers_.end());
    }
    found->report(report, now);
}

std::optional<std::int64_t> BatchStage::lease_of(std::string_view name) const {
    const auto found = std::ranges::find(dispatchers_, name, &Dispatcher::name);
    return found != dispatchers_.end() ? std::optional{found->limit} : std::nullopt;
}

void BatchStage::resume() {
    for (Dispatcher& d : dispatchers_) d.limit = 0;
}

bool BatchStage::deduct(PerRole<Work>& work, const Pricing& pricing, TimePoint now, bool all_engines_report) {
    const double elapsed = work[pricing.roles.back()].elapsed;
    if (work.decode.decodes > 0.0)
        passes_ = {work.decode.decode_time / work.decode.decodes, work.decode.kv / work.decode.decodes};
    PerRole<double> granted;  // engine-seconds
    double growth = 0.0;
    double decoding_s = 0.0;
    served_ = {};
    for (Dispatcher& d : dispatchers_) {
        const Dispatcher::Held held = d.close(now);
        const std::optional<RequestPrice> price = price_of(d.lengths, passes_, pricing);
        if (!price) continue;
        const double requests = held.request_s / price->seconds;
        for (const Role role : pricing.roles)
            granted[role] += requests * price->work[role] + held.growth * price->prompt_work[role];
        growth += held.growth;
        decoding_s += requests * price->decode_s;
        served_.requests += ratio(requests, elapsed);
        served_.input_tokens += ratio(requests * price->input_tokens, elapsed);
        served_.tokens += ratio(requests * price->tokens, elapsed);
        d.measure(requests, price->seconds, elapsed);
    }
    const double decoding = ratio(work.decode.decode_time, elapsed);

    bool any = false;
    PerRole<double> load;
    for (const Role role : pricing.roles) {
        RoleState& own = roles_[role];
        const Cost& cost = pricing.meters[role]->cost();
        const double all = cost.known && !dispatchers_.empty() ? cost.load(work[role]) : 0.0;
        const double taken = std::clamp(granted[role], 0.0, std::max(0.0, all));
        load[role] = ratio(all, elapsed);
        own.load = ratio(taken, elapsed);
        own.recent = std::max(own.load, own.recent * std::exp(-elapsed / recent_fade_s));
        if (own.recent < negligible_load) own.recent = 0.0;
        own.window_granted += taken;
        own.window_all += all;
        if (taken <= 0.0) continue;
        take_out(taken / all, role == Role::decode ? growth : 0.0, work[role]);
        any = true;
    }
    const ReportedWork reported{load.decode, roles_.decode.load, decoding,
                                all_engines_report ? ratio(decoding_s, elapsed) : 0.0, elapsed};
    // The one that has reported the most work lately gets the blame.
    if (check_.measure(reported) && !dispatchers_.empty())
        std::ranges::max_element(dispatchers_, {}, [&](const Dispatcher& d) {
            return d.trusted(now) ? d.rps * d.request_s : 0.0;
        })->distrust(now);
    return any;
}

double BatchStage::end_window() {
    double share = 0.0;
    for (const Role role : all_roles) {
        RoleState& own = roles_[role];
        share = std::max(share,
                         ratio(std::exchange(own.window_granted, 0.0), std::exchange(own.window_all, 0.0)));
    }
    return share;
}

bool BatchStage::takes_blame(const Misses& misses, const Measurement& measured) {
    constexpr double harmless_share = 0.02;  // of the engines
    RoleState& own = roles_[measured.tick.role];
    own.caution.measure(misses, measured.work.elapsed);
    return own.recent > harmless_share * measured.tick.ready_engines() && !measured.demand.overloaded;
}

Limited BatchStage::await_drain(Limited limited, const Facts& facts) const {
    const RoleTick& tick = facts.tick;
    const double batch = roles_[tick.role].recent;
    if (batch <= 0.0 && !check_.is_in_doubt()) return limited;
    const Replicas needed =
        check_.is_in_doubt() ? tick.ready
                             : tick.replicas_for(facts.capacity.engines_for(facts.demand.forecast + batch));
    const Replicas kept = std::min({needed, tick.ready, tick.desired()});
    if (kept > limited.result.replicas) limited.result = {kept, Reason::batch_draining};
    return limited;
}

SpareState BatchStage::state_of(const PerRole<RoleOutcome>& outcomes, const Pricing& pricing,
                                const PlannerConfig& config) {
    bool breach = false;
    for (const Role role : pricing.roles)
        breach =
            roles_[role].caution.observe(*outcomes[role].facts, roles_[role].recent > 0.0, config) || breach;
    const auto any = [&](const auto& test) {
        return std::ranges::any_of(pricing.roles, [&](Role role) { return test(outcomes[role]); });
    };
    const auto unknown = [](const RoleOutcome& own) {
        const Facts& facts = *own.facts;
        return !facts.demand.measured || facts.demand.filling || facts.demand.unheard_since ||
               facts.last_need || facts.tick.restraint.ready_unknown;
    };
    if (any([](const RoleOutcome& own) { return own.facts->tick.restraint.closed == Reason::standby; }))
        return SpareState::standby;
    if (config.measure_only || !config.enable_load_scaling || any(unknown)) return SpareState::load_unknown;
    if (breach) return SpareState::breach;
    return any([](const RoleOutcome& own) { return own.draining; }) ? SpareState::scale_down
                                                                    : SpareState::open;
}

// Returns the share of the rate that the deadlines need which every role can get.
double BatchStage::plan_deadlines(const Prices& prices, const PerRole<RoleOutcome>& outcomes,
                                  const Pricing& pricing) {
    double in_reach = HUGE_VAL;
    for (const Role role : pricing.roles) {
        const RoleTick& tick = outcomes[role].facts->tick;
        BacklogLoad backlogs;
        for (std::size_t i = 0; i < prices.size(); ++i) {
            if (const auto& price = prices[i]) backlogs.add(dispatchers_[i], *price, tick);
        }
        RoleState& own = roles_[role];
        in_reach =
            std::min(in_reach, own.deadlines.plan(backlogs, outcomes[role], own.caution.usable_share()));
    }
    return in_reach;
}

BatchResult BatchStage::grant(const PerRole<RoleOutcome>& outcomes, const Pricing& pricing,
                              const PlannerConfig& config) {
    const Role entry = pricing.roles.front();
    const RoleTick& tick = outcomes[entry].facts->tick;
    std::erase_if(dispatchers_, [&](const Dispatcher& d) {
        return tick.now - d.reported_at > absence && d.trusted(tick.now);
    });
    const std::optional<RequestPrice> usual = price_of({}, passes_, pricing);
    BatchResult out{.state = state_of(outcomes, pricing, config),
                    .rps = served_.requests,
                    .input_tokens_per_s = served_.input_tokens,
                    .tokens_per_s = served_.tokens};
    if (!usual && out.state == SpareState::open) out.state = SpareState::load_unknown;
    check_.follow_leases(out.state == SpareState::open, out.state == SpareState::scale_down);

    Prices prices;
    double longest_s = 0.0;
    for (const Dispatcher& d : dispatchers_) {
        const auto& price = prices.emplace_back(price_of(d.lengths, passes_, pricing));
        if (price && (d.deadline || d.prepaid)) longest_s = std::max(longest_s, price->seconds);
    }
    PerRole<double> room;
    for (const Role role : pricing.roles) {
        const Facts& facts = *outcomes[role].facts;
        RoleState& own = roles_[role];
        if (facts.demand.measured) {
            const auto needed = static_cast<double>(facts.needed.value_or(Replicas{0}).count());
            own.deadlines.measure(
                peak_within(longest_s, facts, config),
                own.caution.usable_share() * load_within_targets(needed * facts.tick.ranks, facts.capacity),
                facts.work.elapsed);
        }
        if (out.state == SpareState::open)
            room[role] = own.caution.usable_share() *
                         load_within_targets(outcomes[role].staying_engines(), facts.capacity);
        out.load += own.load / facts.tick.ranks;
        if (role == Role::prefill) out.prefill_load = out.load;
    }
    const double utilization = ratio(room.decode, outcomes[pricing.roles.back()].staying_engines());
    // The requests of this price that fill the spare capacity.
    const auto whole_of = [&](const std::optional<RequestPrice>& price) {
        double requests = price ? most_requests : 0.0;
        for (const Role role : price ? pricing.roles : std::span<const Role>{}) {
            const double spare = room[role] - peak_within(price->seconds, *outcomes[role].facts, config);
            requests = std::min(requests, ratio(std::max(0.0, spare), price->place(role, utilization)));
        }
        return requests;
    };

    const auto active =
        std::ranges::count_if(dispatchers_, [&](const auto& d) { return d.may_lease(tick.now); });
    std::vector<LeaseWish> wishes(dispatchers_.size());
    double used = 0.0;
    for (std::size_t i = 0; i < wishes.size(); ++i) {
        const Dispatcher& d = dispatchers_[i];
        if (!prices[i] || !d.may_lease(tick.now)) continue;
        LeaseWish& wish = wishes[i] = {.whole = whole_of(prices[i]), .held = d.granted};
        const double step = ramp_step(wish.whole, *prices[i], outcomes[entry], pricing.meters[entry]->cost());
        wish.wanted = wish.held + std::min(std::ceil(step / static_cast<double>(active)),
                                           static_cast<double>(d.backlog.value_or(INT64_MAX)));
        if (d.has_deadline(tick.now))
            wish.due =
                d.remaining() * prices[i]->seconds /
                working_time_s((*d.deadline - tick.now).count(), prices[i]->seconds, tick.startup.count());
        used += ratio(wish.held, wish.whole, wish.held > 0.0 ? 1.0 : 0.0);
    }
    const std::vector<std::int64_t> limits = divide_spare(wishes);
    const double planned_reach = plan_deadlines(prices, outcomes, pricing);
    // While leases stay closed, replicas do not help.
    closed_s_ = out.state == SpareState::open ? 0.0 : closed_s_ + outcomes[entry].facts->work.elapsed;
    const double in_reach = closed_s_ > longest_closure_s ? 0.0 : planned_reach;
    for (std::size_t i = 0; i < limits.size(); ++i) {
        dispatchers_[i].limit = limits[i];
        out.dispatchers.push_back(prices[i] ? with_end(dispatchers_[i], in_reach, tick.now)
                                            : dispatchers_[i].result(tick.now));
    }
    const double whole = whole_of(usual);
    out.spare = std::llround(std::floor(whole * std::max(0.0, 1.0 - used)));
    if (out.state == SpareState::open && whole < 1.0) out.state = SpareState::full;
    return out;
}

}  // namespace dynaplan::plan::pipeline
