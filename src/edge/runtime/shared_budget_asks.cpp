// What the shared budget tells the arbiter of each planner: its asks and its proposals.
#include <algorithm>
#include <cmath>
#include <utility>

#include "runtime/shared_budget.hpp"

namespace dynaplan::runtime {

namespace {

// Of a decision that timed out or failed nobody knows for sure what stands: what it changed, or what was
// before. Both count for as long again.
bool is_unsure(const decision::DecisionRecord& d, std::int64_t wall_ms) {
    if (d.state == DecisionState::published) return true;
    if (d.state == DecisionState::acknowledged || !d.published_wall_ms) return false;
    const Seconds age = Millis{static_cast<double>(wall_ms - *d.published_wall_ms)};
    return age < 2.0 * d.timeout;
}

// The replicas that a decision removes have gone, and its answer is overdue. It may have been lost.
bool is_carried_out(const decision::DecisionRecord& d, const budget::ScopeCounts& counts,
                    const Service& service) {
    constexpr Millis answer_time{20'000.0};
    if (d.state == DecisionState::failed || !d.published_wall_ms) return false;
    return Millis{static_cast<double>(service.wall_ms() - *d.published_wall_ms)} >= answer_time &&
           std::ranges::all_of(counts.roles(), [&](Role role) {
               const Replicas running = counts.running(role, service.now());
               return counts.ordered(role, d).value_or(running) == running;
           });
}

// While its scale-downs fail, other deployments give their GPUs in its place.
bool fails_to_shrink(const budget::ScopeCounts& counts, const Service& service) {
    const decision::DecisionRecord* last = service.coordinator().current();
    if (last == nullptr || last->state != DecisionState::failed || !service.failures.holds(service.now()))
        return false;
    return std::ranges::any_of(counts.roles(), [&](Role role) {
        const Replicas running = counts.running(role, service.now());
        return counts.ordered(role, *last).value_or(running) < running;
    });
}

// A write is under way, or its answer was lost and the store has not been read since.
bool in_doubt(const decision::Coordinator& coordinator) {
    return coordinator.busy() || coordinator.owes_the_store();
}

// The newest decision before the current one that was carried out: it stands while the current one is open,
// and again if that fails.
const decision::DecisionRecord* standing_before(const decision::Coordinator& coordinator) {
    const decision::DecisionRecord* found = nullptr;
    for (const decision::DecisionRecord& d : coordinator.records()) {
        if (&d != coordinator.current() && d.state == DecisionState::acknowledged) found = &d;
    }
    return found;
}

// The planner of a standby hears of no decisions. Without an inventory, only the store tells what was
// ordered.
const decision::DecisionRecord* ordered_by_others(const Service& service, Role role) {
    if (service.planner().inventory(role).expected) return nullptr;
    const decision::DecisionRecord* newest = service.coordinator().current();
    const bool stands = newest != nullptr && newest->state == DecisionState::acknowledged;
    return stands ? newest : standing_before(service.coordinator());
}

// The requests that miss for each GPU that the deployment lacks. Small changes do not count, so that they
// neither move GPUs nor fill the journal.
double rps_per_gpu(const Service& service, double before) {
    constexpr double same_factor = 1.2;
    const plan::Planner& planner = service.planner();
    if (!service.diagnostics()) return before;
    double gpu_seconds = 0.0;  // of one request
    for (const Role role : roles_in(planner.config().mode)) {
        const std::optional<RoleWhy>& why = service.diagnostics()->why.role[role];
        if (!why || !(why->engine_rps > 0.0)) return before;
        const bool pooled = why->stages && !why->stages->pools.empty();
        const Gpus each = pooled ? planner.gpus_of(role, {{why->stages->reference_pool, Replicas{1}}})
                                 : budget::ScopeCounts{planner, {}}.unit(role);
        gpu_seconds += static_cast<double>(each.count()) / why->engine_rps.value_or(1.0);
    }
    const double now = 1.0 / gpu_seconds;
    return std::isfinite(now) && (now > same_factor * before || same_factor * now < before) ? now : before;
}

// The replicas that a role's needs include whatever its load is. With pools, they include the minimum.
Replicas stated_replicas(const PlannerConfig& config, Role role, const Stages& stages) {
    const Replicas scheduled = stages.schedule ? stages.schedule->replicas : Replicas{0};
    if (config.pools.empty()) return scheduled;
    Replicas of_pools{0};
    for (const PoolConfig& pool : config.pools) {
        if (pool.role == role) of_pools = of_pools + Replicas{pool.min_replicas};
    }
    return std::max({scheduled, config.minimum(role), of_pools});
}

// As in budget::RoleAsk. The load counts with its margin, so that one low estimate costs no replica.
std::optional<Replicas> load_within(const budget::RoleAsk& ask, const Service& service, Role role) {
    const auto& report = service.diagnostics();
    if (!report) return std::nullopt;
    const std::optional<RoleWhy>& why = report->why.role[role];
    if (!why || !why->stages) return std::nullopt;
    const Stages& stages = *why->stages;
    const auto stated =
        static_cast<double>(stated_replicas(service.planner().config(), role, stages).count());
    if (stated <= 0.0) return std::nullopt;
    const Replicas all = ask.present.value_or(ask.wanted);
    if (!stages.demand.load) return std::min(all, ask.running);
    const double needed = std::ceil((*stages.demand.load + stages.demand.margin.value_or(0.0)) /
                                    stages.capacity.utilization.value_or(1.0));
    if (!(needed < stated)) return std::nullopt;
    return Replicas{std::llround(std::ceil(static_cast<double>(all.count()) * needed / stated))};
}

// As in budget::RoleAsk. A higher weight need not wait for the GPUs that lower ones hold.
std::optional<Replicas> lasting_of(const budget::RoleAsk& ask, const Needs& needs, Gpus of_lower_weight) {
    if (!ask.present || !needs.present) return std::nullopt;
    const Replicas lasting{std::llround(needs.lasting_share * static_cast<double>(needs.present->count()))};
    const Replicas by_weight{of_lower_weight.count() / std::max(Gpus{1}, ask.each).count()};
    const Replicas count = std::max(lasting - needs.replacements, ask.target + by_weight);
    return count < *ask.present ? std::optional{count} : std::nullopt;
}

// A paused role starts no replica, so the rest of its minimum is free until the pause ends.
void lend_minimum(Role role, const budget::ScopeCounts& counts, budget::Ask& ask) {
    std::optional<budget::RoleAsk>& own = ask.role[role];
    if (!own || own->minimum <= own->target) return;
    ask.paused_minimum =
        ask.paused_minimum + counts.real_gpus(role, own->minimum) - counts.real_gpus(role, own->target);
    own->minimum = own->target;
}

}  // namespace

// Advice may never be followed, so it gets only the GPUs that no deployment would order.
bool SharedBudget::ranks_last(const Seat& seat) const {
    const auto seat_orders = [](const Seat& any) { return orders(any.member.service); };
    return !seat_orders(seat) && std::ranges::any_of(seats_, seat_orders);
}

// Across namespaces, only their weights count.
Gpus SharedBudget::gpus_of_lower_weight(const Seat& own) const {
    const auto& namespaces = arbiter_.config().quotas.namespaces;
    const auto team_weight = [&](const Seat& seat) {
        return budget::quota_of(namespaces, seat.member.name_space).weight;
    };
    Gpus gpus{0};
    for (const Seat& other : seats_) {
        const bool is_peer = namespaces.empty() || other.member.name_space == own.member.name_space;
        if (is_peer ? other.member.weight >= own.member.weight : team_weight(other) >= team_weight(own))
            continue;
        for (const Part& part : other.parts)
            gpus = gpus +
                   std::max(Gpus{0}, budget::targets_of(part.real_ask) - budget::minimum_of(part.real_ask));
    }
    return gpus;
}

// What the last tick wants, and the GPUs that are on their way out. Returns false before the first tick.
bool SharedBudget::update_wants(const Seat& seat, const Part& part, budget::Ask& ask) const {
    const budget::ScopeCounts counts{seat.member.service->planner(), part.scope};
    ask.terminating = {};
    for (const Role role : counts.roles()) {
        const std::optional<Replicas> wanted = counts.wanted(role);
        std::optional<budget::RoleAsk>& own = ask.role[role];
        if (!wanted || !own) return false;
        own->wanted = *wanted;
        const Needs needs = counts.needs(role);
        own->present = needs.present;
        if (needs.present) {
            // A replacement that is not ordered yet takes nothing that another deployment's load needs now.
            const Replicas now = std::clamp(own->target, *needs.present - needs.replacements, *needs.present);
            // A low estimate in one or two ticks must not cost a serving replica.
            own->present = std::max(now, std::min(own->running, std::ranges::max(part.recent_needs[role])));
        }
        own->forecast = needs.forecast ? std::max(needs.forecast, own->present) : std::nullopt;
        // No GPUs are set aside for replicas that the scheduler refuses.
        if (ranks_last(seat) || seat.member.service->failures.is_capped(seat.member.service->now())) {
            for (std::optional<Replicas>* tier : {&own->present, &own->forecast})
                *tier = std::min(tier->value_or(own->wanted), own->target);
        }
        own->lasting = lasting_of(*own, needs, gpus_of_lower_weight(seat));
        if (!arbiter_.config().quotas.namespaces.empty())
            own->load = load_within(*own, *seat.member.service, role);
        ask.terminating = ask.terminating + counts.use(role).terminating;
    }
    return true;
}

bool SharedBudget::update_ask(std::size_t member) {
    Seat& seat = seats_[member];
    if (seat.member.unplanned || (seat.learns_until && seat.has_predecessor)) return false;
    const Service& service = *seat.member.service;
    const decision::DecisionRecord* newest = service.coordinator().current();
    const auto decided =
        newest != nullptr ? std::optional{std::pair{newest->decision_id, newest->state}} : std::nullopt;
    if (seat.ticked_at == service.diagnostics_at() && seat.decided == decided) return false;
    const bool ticked = std::exchange(seat.ticked_at, service.diagnostics_at()) != service.diagnostics_at();
    seat.decided = decided;
    const std::vector<budget::Scope> scopes = scopes_of(seat.member);
    if (!std::ranges::equal(seat.parts, scopes, {}, &Part::scope)) {
        seat.parts.clear();
        for (const budget::Scope& scope : scopes) seat.parts.emplace_back().scope = scope;
    }
    std::vector<budget::Ask> asks;
    bool known = seat.told;
    for (Part& part : seat.parts) {
        const budget::ScopeCounts counts{service.planner(), part.scope};
        for (const Role role : ticked ? counts.roles() : std::span<const Role>{}) {
            const Needs needs = counts.needs(role);
            std::shift_right(part.recent_needs[role].begin(), part.recent_needs[role].end(), 1);
            part.recent_needs[role].front() = needs.present.value_or(Replicas{0}) - needs.replacements;
        }
        auto ask = ask_of(seat, part);
        if (!ask) return false;
        known = known && ask == part.ask && counts.in_real_gpus(*ask) == part.real_ask;
        asks.push_back(std::move(*ask));
    }
    if (known) return false;
    seat.told = true;
    tell(member, asks);
    return true;
}

void SharedBudget::tell(std::size_t member, const std::vector<budget::Ask>& asks) {
    Seat& seat = seats_[member];
    budget::Asked asked{static_cast<std::int64_t>(member), {}};
    for (std::size_t k = 0; k < asks.size(); ++k) {
        Part& part = seat.parts[k];
        part.ask = asks[k];
        part.real_ask = budget::ScopeCounts{seat.member.service->planner(), part.scope}.in_real_gpus(asks[k]);
        (k == 0 ? asked.ask : asked.further.emplace_back()) = part.real_ask;
    }
    call({{}, std::move(asked)});
    // Limits in replicas also depend on the asks.
    if (!arbiter_.config().quotas.empty()) hand_on_soon();
}

void SharedBudget::tell_unplanned(std::size_t member) {
    Seat& seat = seats_[member];
    const auto [type, gpus] = seat.member.unplanned.value();
    const Replicas count{gpus.count()};
    budget::Ask ask;
    ask.fixed = true;
    ask.name_space = seat.member.name_space;
    ask.role.decode = {.wanted = count, .running = count, .target = count};
    if (!arbiter_.config().quotas.types.empty())
        ask.gpu_type = budget::listed_type(arbiter_.config().quotas, type);
    if (seat.parts.size() == 1 && seat.parts.front().ask == ask) return;
    seat.parts = std::vector<Part>(1);
    seat.parts.front().ask = seat.parts.front().real_ask = ask;
    seat.told = false;
    call({{}, budget::Asked{static_cast<std::int64_t>(member), ask}});
}

// An order that the limit has cut would block the rest of the need until it is acknowledged. If GPUs are
// unused, the next tick orders all of it instead.
bool SharedBudget::awaits_higher_limit(std::size_t member, const std::vector<Gpus>& targets) {
    Seat& seat = seats_[member];
    // An order waits only once. If the next ticks have not repeated it, a later one is another order.
    const Seconds next_ticks = 2.0 * seat.member.service->planner().config().load_adjustment_interval;
    const bool has_waited = std::exchange(seat.deferred_at, std::nullopt) >= now() - next_ticks;
    if (has_waited || !arbiter_.settled() || !seat.told) return false;
    std::vector<budget::Ask> asks;
    bool is_cut = false;
    for (std::size_t k = 0; k < seat.parts.size(); ++k) {
        const Part& part = seat.parts[k];
        // The planner already counts the proposal among its targets, so those of the last ask stand.
        if (!part.ask || !update_wants(seat, part, asks.emplace_back(*part.ask))) return false;
        const budget::ScopeCounts counts{seat.member.service->planner(), part.scope};
        is_cut =
            is_cut || (budget::wanted_of(counts.in_real_gpus(asks[k])) > targets[k] && asks[k] != part.ask);
    }
    if (!is_cut) return false;
    const auto number = static_cast<std::int64_t>(member);
    const budget::Grants before = arbiter_.parts(number);
    tell(member, asks);
    if (!std::ranges::equal(arbiter_.parts(number), before, std::less_equal{}, &budget::Grant::limit,
                            &budget::Grant::limit))
        seat.deferred_at = now();
    return seat.deferred_at.has_value();
}

bool SharedBudget::permits(std::size_t member, const ScaleTo& scale) {
    Seat& seat = seats_[member];
    const bool has_waited = std::exchange(seat.is_settling, true);
    if (!knows_parts(seat)) return false;
    std::vector<Gpus> gpus(seat.parts.size());
    std::vector<PerRole<Replicas>> targets(seat.parts.size());
    for (std::size_t k = 0; k < seat.parts.size(); ++k) {
        const Part& part = seat.parts[k];
        const budget::ScopeCounts counts{seat.member.service->planner(), part.scope};
        for (const Role role : counts.roles()) {
            const Replicas standing =
                part.ask ? part.ask->role[role].value_or(budget::RoleAsk{}).target : Replicas{0};
            targets[k][role] = counts.ordered(role, scale)
                                   .value_or(std::max(standing, scale.observed[role].value_or(standing)));
            gpus[k] = gpus[k] + counts.real_gpus(role, targets[k][role]);
        }
    }
    if (awaits_higher_limit(member, gpus)) return false;
    const budget::Permission permission = permission_for(member, gpus);
    seat.is_settling = permission == budget::Permission::settling;
    seat.ends_wait = has_waited && permission == budget::Permission::granted;
    if (permission != budget::Permission::granted) {
        ++refused_[std::string{to_string(permission)}];
        return false;
    }
    for (std::size_t k = 0; k < seat.parts.size(); ++k) {
        Part& part = seat.parts[k];
        if (!in_doubt(seat.member.service->coordinator())) part.proposed = {};
        for (const Role role : all_roles)
            part.proposed[role] = std::max(part.proposed[role], targets[k][role]);
        if (part.ask) part.replaced = std::max(budget::targets_of(part.real_ask), part.ask->earlier);
    }
    seat.told = false;
    return true;
}

// While the bus is away and no inventory counts the replicas, what ran before counts: GPUs are not free
// because nobody speaks of them.
std::optional<budget::Ask> SharedBudget::ask_of(Seat& seat, Part& part) const {
    const Service& service = *seat.member.service;
    const plan::Planner& planner = service.planner();
    const decision::DecisionRecord* decided = service.coordinator().current();
    const budget::ScopeCounts counts{planner, part.scope};
    const bool unsure = decided != nullptr && is_unsure(*decided, service.wall_ms()) &&
                        !is_carried_out(*decided, counts, service);
    if (!in_doubt(service.coordinator())) {
        part.proposed = {};
        if (!unsure || budget::any_workload_missing(planner)) part.replaced = {};
    }
    budget::Ask ask;
    if (planner.config().measure_only) return ask;
    for (const Role role : counts.roles()) {
        budget::RoleAsk& r = ask.role[role].emplace();
        r.each = counts.unit(role);
        r.minimum = counts.minimum(role);
        if (!arbiter_.config().quotas.empty()) r.last = counts.last(role);
        r.running = counts.running(role, service.now());
        if (!service.bus_connected() && !planner.inventory(role).ready && part.ask)
            r.running = std::max(r.running, part.ask->role[role].value_or(r).running);
        r.target = std::max(counts.expected(role).value_or(r.running), part.proposed[role]);
        if (const auto* ordered = has_read_store(service) ? nullptr : ordered_by_others(service, role))
            r.target = std::max(r.target, counts.ordered(role, *ordered).value_or(Replicas{0}));
        if (!unsure || decided->state == DecisionState::failed) continue;
        r.target = std::max(r.target, counts.ordered(role, *decided).value_or(Replicas{0}));
    }
    for (const Role role : counts.roles()) {
        if (planner.paused(role)) lend_minimum(role, counts, ask);
    }
    if (!update_wants(seat, part, ask)) return std::nullopt;
    ask.most = seat.member.most;
    ask.part = counts.name();
    ask.name_space = seat.member.name_space;
    add_types(seat.member, part.scope, ask);
    if (const auto* before = unsure ? standing_before(service.coordinator()) : nullptr) {
        for (const Role role : all_roles) {
            const std::optional<Replicas> target = counts.ordered(role, *before);
            if (ask.role[role])
                ask.earlier = ask.earlier + counts.real_gpus(role, target.value_or(Replicas{0}));
        }
    }
    ask.earlier = std::max(ask.earlier, part.replaced);
    const PlannerConfig& c = planner.config();
    ask.fixed = c.advisory || planner.paused(Role::prefill) || planner.paused(Role::decode) ||
                !service.leading() || fails_to_shrink(counts, service);
    if (const auto& report = service.diagnostics()) {
        const Diagnostics& d = report->diagnostics;
        ask.reason =
            d.load_decision_reason.value_or(d.throughput_decision_reason.value_or(Reason::no_change));
    }
    seat.rps_per_gpu = rps_per_gpu(service, seat.rps_per_gpu);
    ask.value = ranks_last(seat) ? 0.0 : seat.member.weight * seat.rps_per_gpu;
    return ask;
}

}  // namespace dynaplan::runtime
