#include "runtime/shared_budget.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/fields/config_field.hpp"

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

// The replicas of pools differ in size, so their role is counted in single GPUs.
Gpus unit_of(const plan::Planner& planner, Role role) {
    return planner.config().pools.empty() ? planner.policy().capabilities()[role].num_gpu.value_or(Gpus{1})
                                          : Gpus{1};
}

Replicas units_in(const plan::Planner& planner, Role role, const PoolCounts& pools) {
    return Replicas{planner.gpus_of(role, pools).count()};
}

// What a proposal or a decision orders for a role.
std::optional<Replicas> units_of(const plan::Planner& planner, Role role, const auto& order) {
    if (!planner.config().pools.empty()) return units_in(planner, role, order.pools);
    return role == Role::prefill ? order.prefill : order.decode;
}

// An advisory planner orders nothing, so it does not matter who leads it.
bool orders(const Service* service) { return service != nullptr && !service->planner().config().advisory; }

bool has_read_store(const Service& service) { return service.leading() && service.coordinator().restored(); }

Leader leader_of(const Service* service) {
    if (!orders(service)) return Leader::unknown;
    if (has_read_store(*service)) return Leader::here;
    return service->another_leads && service->another_leads() ? Leader::elsewhere : Leader::unknown;
}

// The planner of a standby hears of no decisions. Without an inventory, only the store tells what was
// ordered.
const decision::DecisionRecord* ordered_by_others(const Service& service, Role role) {
    if (has_read_store(service) || service.planner().inventory(role).expected) return nullptr;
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
                                 : unit_of(planner, role);
        gpu_seconds += static_cast<double>(each.count()) / why->engine_rps.value_or(1.0);
    }
    const double now = 1.0 / gpu_seconds;
    return std::isfinite(now) && (now > same_factor * before || same_factor * now < before) ? now : before;
}

bool is_missing(const plan::Planner& planner, Role role) {
    return planner.inventory(role).workload.missing_since.has_value();
}

bool any_missing(const plan::Planner& planner) {
    return is_missing(planner, Role::prefill) || is_missing(planner, Role::decode);
}

// What a count in the role's unit takes. A workload that is not found takes nothing.
Gpus real_gpus(const plan::Planner& planner, Role role, Replicas count) {
    return is_missing(planner, role) ? Gpus{0} : planner.gpu_use(role).real(count * unit_of(planner, role));
}

// A role whose replicas differ in size is counted in single GPUs.
budget::Ask in_real_gpus(const plan::Planner& planner, budget::Ask ask) {
    for (const Role role : all_roles) {
        std::optional<budget::RoleAsk>& own = ask.role[role];
        if (!own || (planner.gpu_use(role).credit() == Gpus{0} && !is_missing(planner, role))) continue;
        const auto convert = [&](Replicas& count) {
            count = Replicas{real_gpus(planner, role, count).count()};
        };
        for (Replicas* count : {&own->minimum, &own->wanted, &own->running, &own->target}) convert(*count);
        if (own->present) convert(*own->present);
        if (own->forecast) convert(*own->forecast);
        own->each = Gpus{1};
    }
    return ask;
}

Gpus minimum_of(const plan::Planner& planner, const PlannerConfig& config) {
    double least = 0.0;
    for (const Role role : roles_in(config.mode)) {
        const Gpus each = planner.policy().capabilities()[role].num_gpu.value_or(Gpus{1});
        least += minimum_gpus_of(config.pools, role, config.minimum(role), each);
    }
    return Gpus{
        static_cast<std::int64_t>(std::min(least, static_cast<double>(budget::unlimited_gpus.count())))};
}

void refuse_proposals(Service* service) {
    if (service == nullptr) return;
    service->may_propose = [](const ScaleTo&) { return false; };
    service->fit_to_budget = nullptr;
}

}  // namespace

SharedBudget::SharedBudget(budget::Arbiter arbiter, std::vector<Member> members, Parts parts)
    : arbiter_{std::move(arbiter)}, parts_{std::move(parts)}, now_{parts_.clock.now()} {
    arbiter_.start(now_);
    for (const Member& member : members) seats_.emplace_back(member);
    set_members(members);
}

void SharedBudget::set_members(const std::vector<Member>& members) {
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        Seat& seat = seats_[i];
        Service* const service = members.at(i).service;
        if (service != seat.member.service) {
            refuse_proposals(seat.member.service);
            seat.leader = Leader::unknown;
            seat.learns_until = now() + arbiter_.config().settle;
            seat.has_predecessor = seat.ask.has_value();
            if (!arbiter_.settled() && !seat.has_predecessor) seat.learns_until.reset();
        }
        seat.member = members[i];
        if (service == nullptr) continue;
        service->may_propose = [this, i](const ScaleTo& scale) { return permits(i, scale); };
        service->fit_to_budget = [this, i](std::vector<NamedValue>& set) { return fit_minimum(i, set); };
    }
    observe_leaders();
    if (arbiter_.settled()) hand_on_soon();
}

void SharedBudget::observe_leaders() {
    std::map<std::string_view, Leader> by_name;
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        if (orders(seats_[i].member.service) && arbiter_.config().most < budget::unlimited_gpus)
            by_name[arbiter_.config().names[i]] = seats_[i].leader;
    }
    std::vector<Leader> leaders;
    for (const auto& [name, leader] : by_name) leaders.push_back(leader);
    split_.observe(std::move(leaders), now());
}

Result<void> SharedBudget::regroup(budget::ArbiterConfig config) {
    const std::vector<std::string> before = arbiter_.config().names;
    std::vector<std::optional<std::size_t>> from;
    for (const std::string& name : config.names) {
        const auto same = std::ranges::find(before, name);
        from.push_back(same == before.end() ? std::nullopt
                                            : std::optional{static_cast<std::size_t>(same - before.begin())});
    }
    for (std::size_t i = 0; i < seats_.size(); ++i)
        seats_[i].earlier_limit = std::min(arbiter_.limit(static_cast<std::int64_t>(i)), ceiling(i));
    if (auto taken = arbiter_.regroup(std::move(config), from); !taken) return taken;
    bool removes = false;
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        if (std::ranges::count(from, std::optional{i}) > 0) continue;
        refuse_proposals(seats_[i].member.service);
        removes = true;
    }
    std::vector<Seat> seats;
    for (const auto& seat : from) {
        seats.push_back(seat ? std::move(seats_[*seat]) : Seat{Member{}});
        if (!seat) seats.back().may_be_renamed = removes && arbiter_.settled();
    }
    seats_ = std::move(seats);
    return {};
}

Gpus SharedBudget::ceiling(std::size_t member) const {
    if (std::ranges::none_of(seats_, &Seat::may_be_renamed)) return budget::unlimited_gpus;
    return std::max(seats_[member].earlier_limit, arbiter_.held(static_cast<std::int64_t>(member)));
}

void SharedBudget::review() { call({{}, budget::Reviewed{}}); }

std::optional<TimePoint> SharedBudget::next_wake() const {
    std::optional<TimePoint> next = arbiter_.next_due();
    const auto include = [&next](std::optional<TimePoint> due) {
        if (due && (!next || *due < *next)) next = due;
    };
    include(split_.next_wake());
    for (const Seat& seat : seats_) include(seat.learns_until);
    return next;
}

budget::Answer SharedBudget::call(budget::Call call) {
    now_ = call.at = now();
    budget::Answer answer = budget::take(arbiter_, call);
    calls_.add(parts_.clock.now() - call.at);
    if (parts_.record) parts_.record(call, answer.lines);
    // The lines of grants stand at the end, one for each.
    const std::size_t first = answer.lines.size() - answer.grants.size();
    for (std::size_t i = 0; i < answer.grants.size(); ++i)
        seats_[static_cast<std::size_t>(answer.grants[i].deployment)].grant = answer.lines[first + i];
    if (!answer.grants.empty()) hand_on_soon();
    return answer;
}

bool SharedBudget::look(std::size_t member) {
    Seat& seat = seats_[member];
    if (seat.leader == leader_of(seat.member.service)) return update_ask(member);
    seat.leader = leader_of(seat.member.service);
    seat.ticked_at.reset();  // a takeover changes what the planner knows, without a tick
    static_cast<void>(update_ask(member));
    observe_leaders();
    return true;
}

// Advice may never be followed, so it gets only the GPUs that no deployment would order.
bool SharedBudget::ranks_last(const Seat& seat) const {
    const auto seat_orders = [](const Seat& any) { return orders(any.member.service); };
    return !seat_orders(seat) && std::ranges::any_of(seats_, seat_orders);
}

// What the last tick wants, and the GPUs that are on their way out. Returns false before the first tick.
bool SharedBudget::update_wants(const Seat& seat, budget::Ask& ask) const {
    const plan::Planner& planner = seat.member.service->planner();
    ask.terminating = {};
    for (const Role role : roles_in(planner.config().mode)) {
        const std::optional<Replicas> wanted = planner.without_budget()[role];
        std::optional<budget::RoleAsk>& own = ask.role[role];
        if (!wanted || !own) return false;
        own->wanted = *wanted;
        const Needs& needs = planner.needs()[role];
        own->present = needs.present;
        if (needs.present) {
            // A replacement that is not ordered yet takes nothing that another deployment's load needs now.
            const Replicas now = std::clamp(own->target, *needs.present - needs.replacements, *needs.present);
            // A low estimate in one or two ticks must not cost a serving replica.
            own->present = std::max(now, std::min(own->running, std::ranges::max(seat.recent_needs[role])));
        }
        own->forecast = needs.forecast ? std::max(needs.forecast, own->present) : std::nullopt;
        if (ranks_last(seat)) {
            for (std::optional<Replicas>* tier : {&own->present, &own->forecast})
                *tier = std::min(tier->value_or(own->wanted), own->target);
        }
        ask.terminating = ask.terminating + planner.gpu_use(role).terminating;
    }
    return true;
}

bool SharedBudget::update_ask(std::size_t member) {
    Seat& seat = seats_[member];
    if (seat.learns_until && seat.has_predecessor) return false;
    const Service& service = *seat.member.service;
    const decision::DecisionRecord* newest = service.coordinator().current();
    const auto decided =
        newest != nullptr ? std::optional{std::pair{newest->decision_id, newest->state}} : std::nullopt;
    if (seat.ticked_at == service.diagnostics_at() && seat.decided == decided) return false;
    if (std::exchange(seat.ticked_at, service.diagnostics_at()) != service.diagnostics_at()) {
        for (const Role role : all_roles) {
            const Needs& needs = service.planner().needs()[role];
            std::shift_right(seat.recent_needs[role].begin(), seat.recent_needs[role].end(), 1);
            seat.recent_needs[role].front() = needs.present.value_or(Replicas{0}) - needs.replacements;
        }
    }
    seat.decided = decided;
    auto ask = ask_of(seat);
    if (!ask || (seat.told && ask == seat.ask && in_real_gpus(service.planner(), *ask) == seat.real_ask))
        return false;
    seat.told = true;
    tell(member, *ask);
    return true;
}

void SharedBudget::tell(std::size_t member, const budget::Ask& ask) {
    Seat& seat = seats_[member];
    seat.ask = ask;
    seat.real_ask = in_real_gpus(seat.member.service->planner(), ask);
    call({{}, budget::Asked{static_cast<std::int64_t>(member), seat.real_ask}});
}

void SharedBudget::wake() {
    for (Seat& seat : seats_) {
        if (!seat.learns_until || now() < *seat.learns_until) continue;
        seat.learns_until.reset();
        seat.may_be_renamed = seat.may_be_renamed && seat.member.service == nullptr;
        hand_on_soon();
    }
    if (const auto due = arbiter_.next_due(); due && *due <= now()) review();
    const bool was_candidate = split_.candidate();
    split_.wake(now());
    if (split_.candidate() == was_candidate) return;
    for (const Seat& seat : seats_) {
        if (seat.member.set_candidate) seat.member.set_candidate(split_.candidate());
    }
}

Result<void> SharedBudget::change(Gpus most, Gpus least) {
    const budget::Answer answer = call({{}, budget::Changed{most, least}});
    if (!answer.refused.empty()) return failure(answer.refused);
    observe_leaders();
    return {};
}

budget::Permission SharedBudget::permission_for(std::size_t member, Gpus targets) {
    const auto number = static_cast<std::int64_t>(member);
    if (targets > arbiter_.held(number) && arbiter_.settled()) {
        if (targets > ceiling(member) || split_.pauses_growth(now())) return budget::Permission::settling;
        // Another deployment may hold more than its limit, with replicas that the arbiter did not grant.
        Gpus all = targets - arbiter_.held(number);
        for (std::int64_t i = 0; i < std::ssize(seats_); ++i) all = all + arbiter_.held(i);
        if (all > arbiter_.config().most) return budget::Permission::above_limit;
    }
    return call({{}, budget::Proposed{number, targets}}).permission;
}

// An order that the limit has cut would block the rest of the need until it is acknowledged. If GPUs are
// unused, the next tick orders all of it instead.
bool SharedBudget::awaits_higher_limit(std::size_t member, Gpus targets) {
    Seat& seat = seats_[member];
    if (std::exchange(seat.deferred, false) || !arbiter_.settled() || !seat.ask || !seat.told) return false;
    // The planner already counts the proposal among its targets, so those of the last ask stand.
    budget::Ask ask = *seat.ask;
    const plan::Planner& planner = seat.member.service->planner();
    if (!update_wants(seat, ask) || budget::wanted_of(in_real_gpus(planner, ask)) <= targets ||
        ask == seat.ask)
        return false;
    const auto number = static_cast<std::int64_t>(member);
    const Gpus before = arbiter_.limit(number);
    tell(member, ask);
    return seat.deferred = arbiter_.limit(number) > before;
}

// The planner refuses a minimum above its limit, so the limit rises with it. It gets the GPUs after its next
// ask.
Result<void> SharedBudget::fit_minimum(std::size_t member, std::vector<NamedValue>& set) const {
    const plan::Planner& planner = seats_[member].member.service->planner();
    PlannerConfig config = planner.config();
    config.max_gpu_budget = -1;
    if (!set_fields(config, set, true).empty() || config.max_gpu_budget >= 0) return {};
    const Gpus minimum = minimum_of(planner, config);
    // Until the arbiter has settled, a planner's limit may be the whole budget.
    if (minimum > minimum_of(planner, planner.config())) {
        if (auto fits = arbiter_.check_minimum(member, minimum); !fits) return fits;
    }
    if (planner.config().max_gpu_budget < 0 || minimum.count() <= planner.config().max_gpu_budget) return {};
    set.emplace_back("max_gpu_budget",
                     FieldValue{std::min(minimum, seats_[member].member.most.value_or(minimum)).count()});
    return {};
}

bool SharedBudget::permits(std::size_t member, const ScaleTo& scale) {
    Seat& seat = seats_[member];
    const plan::Planner& planner = seat.member.service->planner();
    Gpus all{0};
    PerRole<Replicas> targets;
    for (const Role role : all_roles) {
        if (!has_role(planner.config().mode, role)) continue;
        const std::optional<Replicas> wanted = units_of(planner, role, scale);
        const Replicas standing =
            seat.ask && seat.ask->role[role] ? seat.ask->role[role]->target : Replicas{0};
        targets[role] = wanted.value_or(std::max(standing, scale.observed[role].value_or(standing)));
        all = all + real_gpus(planner, role, targets[role]);
    }
    if (awaits_higher_limit(member, all)) return false;
    const budget::Permission permission = permission_for(member, all);
    if (permission != budget::Permission::granted) {
        ++refused_[std::string{to_string(permission)}];
        return false;
    }
    if (!in_doubt(seat.member.service->coordinator())) seat.proposed = {};
    for (const Role role : all_roles) seat.proposed[role] = std::max(seat.proposed[role], targets[role]);
    if (seat.ask) seat.replaced = std::max(budget::targets_of(seat.real_ask), seat.ask->earlier);
    seat.told = false;
    return true;
}

// While the bus is away and no inventory counts the replicas, what ran before counts: GPUs are not free
// because nobody speaks of them.
std::optional<budget::Ask> SharedBudget::ask_of(Seat& seat) const {
    const Service& service = *seat.member.service;
    const plan::Planner& planner = service.planner();
    const decision::DecisionRecord* decided = service.coordinator().current();
    const bool unsure = decided != nullptr && is_unsure(*decided, service.wall_ms());
    if (!in_doubt(service.coordinator())) {
        seat.proposed = {};
        if (!unsure || any_missing(planner)) seat.replaced = {};
    }
    budget::Ask ask;
    for (const Role role : all_roles) {
        if (!has_role(planner.config().mode, role)) continue;
        budget::RoleAsk& r = ask.role[role].emplace();
        const bool pooled = !planner.config().pools.empty();
        r.each = unit_of(planner, role);
        r.minimum = pooled ? Replicas{planner.least_gpus(role).count()} : planner.config().minimum(role);
        r.running =
            pooled ? units_in(planner, role, planner.ready_pools()) : planner.ready_at(role, service.now());
        if (!service.bus_connected() && !planner.inventory(role).ready && seat.ask && seat.ask->role[role])
            r.running = std::max(r.running, seat.ask->role[role]->running);
        const Replicas expected = pooled ? units_in(planner, role, planner.observed_pools())
                                         : planner.expected(role).value_or(r.running);
        r.target = std::max(expected, seat.proposed[role]);
        if (const auto* ordered = ordered_by_others(service, role))
            r.target = std::max(r.target, units_of(planner, role, *ordered).value_or(Replicas{0}));
        if (!unsure || decided->state == DecisionState::failed) continue;
        r.target = std::max(r.target, units_of(planner, role, *decided).value_or(Replicas{0}));
    }
    if (!update_wants(seat, ask)) return std::nullopt;
    ask.most = seat.member.most;
    if (const auto* before = unsure ? standing_before(service.coordinator()) : nullptr) {
        for (const Role role : all_roles) {
            const std::optional<Replicas> target = units_of(planner, role, *before);
            if (ask.role[role])
                ask.earlier = ask.earlier + real_gpus(planner, role, target.value_or(Replicas{0}));
        }
    }
    ask.earlier = std::max(ask.earlier, seat.replaced);
    const PlannerConfig& c = planner.config();
    ask.fixed =
        c.advisory || planner.paused(Role::prefill) || planner.paused(Role::decode) || !service.leading();
    if (const auto& report = service.diagnostics()) {
        const Diagnostics& d = report->diagnostics;
        ask.reason =
            d.load_decision_reason.value_or(d.throughput_decision_reason.value_or(Reason::no_change));
    }
    seat.rps_per_gpu = rps_per_gpu(service, seat.rps_per_gpu);
    ask.value = ranks_last(seat) ? 0.0 : seat.member.weight * seat.rps_per_gpu;
    return ask;
}

// Not within the call that caused it: that may be a planner's own.
void SharedBudget::hand_on_soon() {
    if (std::exchange(asked_to_hand_on_, true)) return;
    parts_.post([this, alive = std::weak_ptr{alive_}] {
        if (alive.expired()) return;
        asked_to_hand_on_ = false;
        hand_on();
    });
}

// Lower limits first: whoever looks at the planners finds the budget kept.
void SharedBudget::hand_on() {
    if (!arbiter_.settled()) return;
    constexpr Gpus field_most{1'000'000'000};  // of max_gpu_budget
    for (const bool lower : {true, false}) {
        for (std::size_t i = 0; i < seats_.size(); ++i) {
            const Member& member = seats_[i].member;
            if (member.service == nullptr || (seats_[i].learns_until && !seats_[i].has_predecessor)) continue;
            const plan::Planner& planner = member.service->planner();
            Gpus limit = std::min(arbiter_.limit(static_cast<std::int64_t>(i)), ceiling(i));
            // A planner accepts no limit below its minimum, and orders nothing for a missing workload.
            if (any_missing(planner)) limit = std::max(limit, minimum_of(planner, planner.config()));
            limit = std::min({limit, member.most.value_or(field_most), field_most});
            const std::int64_t current = planner.config().max_gpu_budget;
            const bool sinks = current < 0 || limit.count() < current;
            if (limit.count() == current || sinks != lower) continue;
            (void)member.service->reconfigure({{"max_gpu_budget", FieldValue{limit.count()}}});
        }
    }
}

}  // namespace dynaplan::runtime
