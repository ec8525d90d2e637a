#include "runtime/shared_budget.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

#include "core/fields/config_field.hpp"

namespace dynaplan::runtime {

namespace {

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

// An advisory planner orders nothing, so it does not matter who leads it.
bool SharedBudget::orders(const Service* service) {
    return service != nullptr && !service->planner().config().advisory;
}

bool SharedBudget::has_read_store(const Service& service) {
    return service.leading() && service.coordinator().restored();
}

Leader SharedBudget::leader_of(std::size_t member) const {
    const Service* service = seats_[member].member.service;
    if (!orders(service)) return Leader::unknown;
    if (has_read_store(*service)) return Leader::here;
    return service->another_leads && service->another_leads() ? Leader::elsewhere : Leader::unknown;
}

void SharedBudget::set_members(const std::vector<Member>& members) {
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        Seat& seat = seats_[i];
        Service* const service = members.at(i).service;
        if (service != seat.member.service) {
            refuse_proposals(seat.member.service);
            seat.leader = Leader::unknown;
            seat.learns_until = now() + arbiter_.config().settle;
            seat.has_predecessor = ask(i) != nullptr;

            if (service == nullptr && !arbiter_.settled() && !seat.has_predecessor) seat.learns_until.reset();
        }
        seat.member = members[i];
        if (seat.member.unplanned) tell_unplanned(i);
        if (service == nullptr) continue;
        service->may_propose = [this, i](const ScaleTo& scale) { return permits(i, scale); };
        service->fit_to_budget = [this, i](std::vector<NamedValue>& set) { return fit_minimum(i, set); };
    }
    observe_leaders();
    if (arbiter_.settled()) hand_on_soon();
}

void SharedBudget::observe_leaders() {
    std::map<std::string_view, Leader> by_name;
    const bool limited = arbiter_.config().most < budget::unlimited_gpus || !arbiter_.config().quotas.empty();
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        if (orders(seats_[i].member.service) && limited)
            by_name[arbiter_.config().names[i]] = seats_[i].leader;
    }
    std::vector<Leader> leaders;
    for (const auto& [name, leader] : by_name) leaders.push_back(leader);
    split_.observe(std::move(leaders), now());
}

Result<void> SharedBudget::regroup(budget::ArbiterConfig config) {
    std::map<std::string_view, std::size_t> before;  // valid until the arbiter regroups
    for (std::size_t i = 0; i < seats_.size(); ++i) before.emplace(arbiter_.config().names[i], i);
    std::vector<std::optional<std::size_t>> from;
    std::vector<bool> stays(seats_.size());
    for (const std::string& name : config.names) {
        const auto same = before.find(name);
        from.push_back(same == before.end() ? std::nullopt : std::optional{same->second});
        if (same != before.end()) stays[same->second] = true;
    }
    const bool renames = awaits_renamed();
    for (std::size_t i = 0; i < seats_.size(); ++i)
        seats_[i].earlier_limit = std::min(arbiter_.limit(static_cast<std::int64_t>(i)), ceiling(i, renames));
    quotas_changed_ = quotas_changed_ || config.quotas != arbiter_.config().quotas;
    if (auto taken = arbiter_.regroup(std::move(config), from); !taken) return taken;
    bool removes = false;
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        if (stays[i]) continue;
        refuse_proposals(seats_[i].member.service);
        removes = true;
    }
    std::vector<Seat> seats;
    for (const auto& seat : from) {
        seats.push_back(seat ? std::move(seats_[*seat]) : Seat{Member{}});
        if (seat || !removes || !arbiter_.settled()) continue;
        seats.back().may_be_renamed = true;
        seats.back().learns_until = now() + arbiter_.config().settle;  // also if its planner never starts
    }
    seats_ = std::move(seats);
    return {};
}

bool SharedBudget::awaits_renamed() const { return std::ranges::any_of(seats_, &Seat::may_be_renamed); }

Gpus SharedBudget::ceiling(std::size_t member, bool renames) const {
    if (!renames) return budget::unlimited_gpus;
    return std::max(seats_[member].earlier_limit, arbiter_.held(static_cast<std::int64_t>(member)));
}

void SharedBudget::review() {
    // The asks name the types as the quotas list them.
    if (std::exchange(quotas_changed_, false)) {
        for (std::size_t i = 0; i < seats_.size(); ++i) {
            seats_[i].ticked_at.reset();
            if (seats_[i].member.service != nullptr) static_cast<void>(update_ask(i));
        }
    }
    call({{}, budget::Reviewed{}});
}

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
    note_takers(answer.grants);
    if (!answer.grants.empty()) hand_on_soon();
    return answer;
}

bool SharedBudget::look(std::size_t member) {
    Seat& seat = seats_[member];
    if (seat.leader == leader_of(member)) return update_ask(member);
    seat.leader = leader_of(member);
    seat.ticked_at.reset();  // a takeover changes what the planner knows, without a tick
    static_cast<void>(update_ask(member));
    observe_leaders();
    return true;
}

void SharedBudget::wake() {
    for (Seat& seat : seats_) {
        if (!seat.learns_until || now() < *seat.learns_until) continue;
        seat.learns_until.reset();
        seat.may_be_renamed = false;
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

budget::Permission SharedBudget::permission_for(std::size_t member, const std::vector<Gpus>& of_parts) {
    const Gpus targets = std::accumulate(of_parts.begin(), of_parts.end(), Gpus{0});
    const auto number = static_cast<std::int64_t>(member);
    if (targets > arbiter_.held(number) && arbiter_.settled()) {
        if (targets > ceiling(member, awaits_renamed()) || split_.pauses_growth(now()))
            return budget::Permission::settling;
        // Another deployment may hold more than its limit, with replicas that the arbiter did not grant.
        Gpus all = targets - arbiter_.held(number);
        for (std::int64_t i = 0; i < std::ssize(seats_); ++i) all = all + arbiter_.held(i);
        if (all > arbiter_.config().most) return budget::Permission::above_limit;
    }
    return call({{}, budget::Proposed{number, of_parts.front(), {of_parts.begin() + 1, of_parts.end()}}})
        .permission;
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
    const bool renames = awaits_renamed();
    for (const bool lower : {true, false}) {
        for (std::size_t i = 0; i < seats_.size(); ++i) hand_on_to(i, ceiling(i, renames), lower);
    }
}

void SharedBudget::hand_on_to(std::size_t member, Gpus most, bool lower) {
    const Seat& seat = seats_[member];
    Service* const service = seat.member.service;
    if (service == nullptr || (seat.learns_until && !seat.has_predecessor)) return;
    const plan::Planner& planner = service->planner();
    const bool quotas = !arbiter_.config().quotas.empty();
    if (planner.config().measure_only || (quotas && ask(member) == nullptr)) return;
    Gpus limit = std::min(arbiter_.limit(static_cast<std::int64_t>(member)), most);
    const bool missing = budget::any_workload_missing(planner);
    ReplicaLimits limits;
    // A planner accepts no limit below its minimum, and orders nothing for a missing or paused workload.
    if (missing || quotas || planner.paused(Role::prefill) || planner.paused(Role::decode)) {
        const Gpus minimum = minimum_of(planner, planner.config());
        if (quotas && !missing) limits = replica_limits(member, limit, minimum);
        limit = std::max(limit, minimum);
    }
    limit = std::min({limit, seat.member.most.value_or(no_limit), no_limit});
    const std::int64_t current = planner.config().max_gpu_budget;
    if (const bool sinks = current < 0 || limit.count() < current; sinks != lower) return;
    if (limits != planner.limits()) service->take(std::move(limits));
    if (limit.count() != current) (void)service->reconfigure({{"max_gpu_budget", FieldValue{limit.count()}}});
}

}  // namespace dynaplan::runtime
