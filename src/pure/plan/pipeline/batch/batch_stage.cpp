#include "plan/pipeline/batch/batch_stage.hpp"

#include <utility>

#include "plan/pipeline/batch/leases.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr Seconds absence{300.0};            // a dispatcher restarts within this time, and keeps its deadline
constexpr double recent_fade_s = 15.0;       // the level of the load has followed a jump by then
constexpr double unheard_share = 0.4;        // of the heard load; with more, misses could go unnoticed
constexpr double first_requests = 2.0;       // of a lease, or one for each engine
constexpr double longest_closure_s = 900.0;  // a breach or a scale-down is over by then

// The engines' counts stay as they are, and so does what was turned away.
void take_out(double share, double queued_share, double running, Work& work) {
    const Work all = work;
    work.scale(1.0 - share);
    for (const auto member : {&Work::elapsed, &Work::reports, &Work::rejected, &Work::held_back})
        work.*member = all.*member;
    for (const auto member : {&Work::queued_tokens, &Work::queued_requests})
        work.*member = (1.0 - queued_share) * all.*member;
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
    if (!(d.backlog > 0) || d.expired(now)) return out;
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

void BatchStage::follow_lengths(Dispatcher& d, const RequestPrice& price, const Pricing& pricing) {
    constexpr double same_price_factor = 1.5;  // a mean of the recent answers changes less
    const auto before = d.priced_lengths ? price_of(*d.priced_lengths, passes_, pricing) : std::nullopt;
    const auto is_same = [&](Role role) {
        const double factor =
            ratio(price.work[role] * before->seconds, before->work[role] * price.seconds, 1.0);
        return factor < same_price_factor && factor * same_price_factor > 1.0;
    };
    if (before && std::ranges::all_of(pricing.roles, is_same)) return;
    d.priced_lengths = d.lengths;
    for (const Role role : pricing.roles) roles_[role].split.restate();
}

BatchStage::Granted BatchStage::close_dispatchers(const Pricing& pricing, TimePoint now, double elapsed) {
    Granted granted;
    served_ = {};
    for (Dispatcher& d : dispatchers_) {
        const Dispatcher::Held held = d.close(now);
        const std::optional<RequestPrice> price = price_of(d.lengths, passes_, pricing);
        if (!price) continue;
        const double requests = held.request_s / price->seconds;
        d.measure(requests, price->seconds, elapsed);
        if (held.request_s <= 0.0) continue;
        follow_lengths(d, *price, pricing);
        for (const Role role : pricing.roles) {
            granted.work[role] += requests * price->work[role] + held.growth * price->prompt_work[role];
            granted.ramp[role] += held.growth * price->prompt_work[role];
        }
        granted.growth += held.growth;
        granted.decoding_s += requests * price->decode_s;
        granted.any = true;
        granted.guessed = granted.guessed || !d.lengths.isl || !d.lengths.osl;
        served_.requests += ratio(requests, elapsed);
        served_.input_tokens += ratio(requests * price->input_tokens, elapsed);
        served_.tokens += ratio(requests * price->tokens, elapsed);
    }
    return granted;
}

// Reports that the engines contradict say nothing, so the load is taken to be what it was before.
WorkSplit::Split BatchStage::split_load(Role role, const MixedLoad& load, bool has_batch_work,
                                        bool contradicted) {
    constexpr double deviations = 1.5;
    constexpr double unproved_fall_s = 1800.0;  // a scale-down has ended the leases by then
    RoleState& own = roles_[role];
    const double faded = std::exp(-load.elapsed_s / recent_fade_s);
    WorkSplit::Split split =
        contradicted ? WorkSplit::Split{std::min(own.ordinary, load.total)} : own.split.measure(load);
    if (!has_batch_work) split = {load.total};
    own.ordinary += (split.ordinary - own.ordinary) * (own.ordinary > 0.0 ? 1.0 - faded : 1.0);
    own.load = load.total - split.ordinary;
    own.total += (load.total - own.total) * (1.0 - faded);
    const double doubt = std::min(deviations * split.deviation, own.split.price_factor() * load.stated);
    const auto follow = [faded](double& recent, double present) {
        recent = std::max(present, recent * faded);
        if (recent < negligible_load) recent = 0.0;
    };
    follow(own.recent, own.load);
    follow(own.doubt.below, doubt);
    // A quick fall of the load is certain only once it has been measured without batch work.
    own.highest = has_batch_work
                      ? std::max(own.highest * std::exp(-load.elapsed_s / unproved_fall_s), own.ordinary)
                      : own.ordinary;
    const double unproved = has_batch_work ? std::min(own.highest, load.total) - own.ordinary : 0.0;
    follow(own.doubt.above, contradicted ? own.load : std::max(doubt, unproved));
    return split;
}

bool BatchStage::deduct(PerRole<Work>& work, const Pricing& pricing, TimePoint now, bool all_engines_report) {
    const double elapsed = work[pricing.roles.back()].elapsed;
    if (work.decode.decodes > 0.0)
        passes_ = {work.decode.decode_time / work.decode.decodes, work.decode.kv / work.decode.decodes};
    const Granted granted = close_dispatchers(pricing, now, elapsed);
    const double running = ratio(work.decode.decode_time, elapsed);
    const double reported = ratio(granted.decoding_s, elapsed);
    const double decodes =
        ratio(work.decode.decodes, elapsed) * std::max(0.0, 1.0 - ratio(reported, running));

    bool any = false;
    PerRole<double> total;
    for (const Role role : pricing.roles) {
        RoleState& own = roles_[role];
        const Cost& cost = pricing.meters[role]->cost();
        if (dispatchers_.empty() || !own.split.started())
            own.split.start(ratio(cost.per_request, pricing.meters.decode->cost().decode_passes));
        total[role] =
            cost.known && !dispatchers_.empty() ? std::max(0.0, ratio(cost.load(work[role]), elapsed)) : 0.0;
        const MixedLoad load{.total = total[role],
                             .decodes = dispatchers_.empty() ? 0.0 : decodes,
                             .stated = std::max(0.0, ratio(granted.work[role], elapsed)),
                             .ramp = ratio(granted.ramp[role], elapsed),
                             .request_s = cost.per_request,
                             .elapsed_s = elapsed,
                             .guessed = granted.guessed};
        const WorkSplit::Split split =
            split_load(role, load, granted.any, ReportCheck::exceeds(reported, running));
        own.window_granted += own.load * elapsed;
        own.window_all += total[role] * elapsed;
        if (own.load <= 0.0) continue;
        const double share = own.load / total[role];
        take_out(share, std::max(share, split.batch_noise), role == Role::decode ? granted.growth : 0.0,
                 work[role]);
        any = true;
    }
    if (check_.measure(
            {total.decode, roles_.decode.load, running, all_engines_report ? reported : 0.0, elapsed}))
        suspects_.accuse(dispatchers_, running, now);
    suspects_.follow(dispatchers_, running, closed_s_ <= 0.0, now);
    return any;
}

void BatchStage::scale(Role role, double factor) {
    RoleState& own = roles_[role];
    own.split.scale(factor);
    own.ordinary *= factor;
    own.highest *= factor;
    own.total *= factor;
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

bool BatchStage::may_explain(const Measurement& measured) const {
    constexpr double harmless_share = 0.02;  // of the engines
    return roles_[measured.tick.role].recent > harmless_share * measured.tick.ready_engines() &&
           !measured.demand.overloaded;
}

bool BatchStage::takes_blame(const Misses& misses, const Measurement& measured) {
    roles_[measured.tick.role].caution.measure(misses, measured.work.elapsed);
    return may_explain(measured);
}

Limited BatchStage::await_drain(Limited limited, Replicas staying_anyway, const Facts& facts) const {
    const RoleTick& tick = facts.tick;
    const double batch = roles_[tick.role].recent;
    if (batch <= 0.0 && !check_.is_in_doubt()) return limited;
    const double load =
        std::max(facts.demand.forecast + facts.demand.doubt.likely() + batch, roles_[tick.role].total);
    const Replicas needed =
        check_.is_in_doubt() ? tick.ready : tick.replicas_for(facts.capacity.engines_for(load));
    const Replicas kept = std::min({needed, tick.ready, tick.desired()});
    if (kept > std::max(limited.result.replicas, staying_anyway))
        limited.result = {kept, Reason::batch_draining};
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
        // Without the leases, it shows whether a replica is needed.
        const auto needed = [&facts](double load) {
            return facts.tick.replicas_for(facts.capacity.engines_for(load));
        };
        const bool undecided = needed(facts.demand.forecast + facts.demand.doubt.batch.below) >
                               std::max(needed(facts.demand.forecast), own.replicas);
        // A load that seems to have halved may be hidden by requests that are only reported.
        const double likely = facts.demand.load + facts.demand.doubt.likely();
        const bool hidden = facts.demand.doubt.batch.above > std::max(likely, facts.tick.ranks);
        const bool unheard = facts.demand.doubt.implied > unheard_share * facts.demand.load;
        return !facts.demand.measured || facts.demand.filling || undecided || hidden || unheard ||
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
    // The requests of this price that fill the unused capacity.
    const auto whole_of = [&](const std::optional<RequestPrice>& price) {
        double requests = price ? most_requests : 0.0;
        for (const Role role : price ? pricing.roles : std::span<const Role>{}) {
            const double unused = room[role] - peak_within(price->seconds, *outcomes[role].facts, config);
            requests = std::min(requests, ratio(std::max(0.0, unused), roles_[role].split.price_factor() *
                                                                           price->place(role, utilization)));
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
        // A lease at most doubles, so the engines price its requests before they can do harm.
        const double doubling = std::max({first_requests, outcomes[entry].staying_engines(), wish.held});
        wish.wanted = wish.held + std::min({std::ceil(step / static_cast<double>(active)), doubling,
                                            static_cast<double>(d.backlog.value_or(INT64_MAX))});
        if (d.has_deadline(tick.now))
            wish.due =
                d.remaining() * prices[i]->seconds /
                working_time_s((*d.deadline - tick.now).count(), prices[i]->seconds, tick.startup.count());
        used += ratio(wish.held, wish.whole, wish.held > 0.0 ? 1.0 : 0.0);
    }
    const std::vector<std::int64_t> limits = divide_unused(wishes);
    const double planned_reach = plan_deadlines(prices, outcomes, pricing);
    // While leases stay closed, replicas do not help.
    closed_s_ = out.state == SpareState::open ? 0.0 : closed_s_ + outcomes[entry].facts->work.elapsed;
    const double in_reach = closed_s_ > longest_closure_s ? 0.0 : planned_reach;
    for (std::size_t i = 0; i < limits.size(); ++i) {
        dispatchers_[i].limit = suspects_.bound(dispatchers_[i], limits[i]);
        out.dispatchers.push_back(prices[i] ? with_end(dispatchers_[i], in_reach, tick.now)
                                            : dispatchers_[i].result(tick.now));
    }
    const double whole = whole_of(usual);
    out.spare = std::llround(std::floor(whole * std::max(0.0, 1.0 - used)));
    if (out.state == SpareState::open && whole < 1.0) out.state = SpareState::full;
    return out;
}

}  // namespace dynaplan::plan::pipeline
