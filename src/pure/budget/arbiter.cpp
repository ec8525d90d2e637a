#include "budget/arbiter.hpp"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "core/archive.hpp"
#include "core/assert.hpp"
#include "core/text.hpp"

namespace dynaplan::budget {

namespace {

constexpr std::uint32_t state_version = 5;  // 1 has no length prefixes; 2 to 4 differ in the rules

std::string plain(Gpus n) { return std::to_string(n.count()); }

std::uint32_t version_of(std::string_view state) {
    std::uint32_t version = 0;
    StateReader{state}.plain(version);
    return version;
}

// Empty when the minimums fit.
std::string problem_of(const ArbiterConfig& config) {
    Gpus all{0};
    std::string arithmetic;
    for (std::size_t i = 0; i < config.names.size(); ++i) {
        all = std::min(all + std::min(config.minimum[i], unlimited_gpus), unlimited_gpus);
        arithmetic += (i > 0 ? " + " : "") + plain(config.minimum[i]) + " (" + config.names[i] + ")";
    }
    // The minimums of one namespace must not keep the deployments of another out.
    if (all > config.most && config.quotas.namespaces.empty()) {
        return "deployment minimums exceed the GPU budget: " + arithmetic + " = " + plain(all) +
               " GPUs, budget " + plain(config.most);
    }
    if (config.least > config.most) {
        return "the GPU minimum of " + plain(config.least) + " exceeds the budget of " + plain(config.most);
    }
    return {};
}

}  // namespace

std::string_view to_string(Standing s) { return enum_name(s, {"satisfied", "waiting", "outranked"}); }

std::string_view to_string(Permission p) {
    return enum_name(p, {"granted", "settling", "above_limit", "below_least"});
}

Result<Arbiter> Arbiter::create(ArbiterConfig config) {
    DYNAPLAN_ASSERT(config.names.size() == config.minimum.size());
    if (config.most < Gpus{0}) config.most = unlimited_gpus;
    if (const std::string wrong = problem_of(config); !wrong.empty()) return failure(wrong);
    return Arbiter{std::move(config)};
}

Result<Grants> Arbiter::change(Gpus most, Gpus least, TimePoint now) {
    ArbiterConfig changed = config_;
    changed.most = most < Gpus{0} ? unlimited_gpus : most;
    changed.least = least;
    changed.minimum = minimums();
    if (const std::string wrong = problem_of(changed); !wrong.empty()) return failure(wrong);
    config_ = std::move(changed);
    return review(now);
}

Result<void> Arbiter::check_minimum(std::size_t deployment, Gpus gpus) const {
    ArbiterConfig changed = config_;
    changed.minimum = minimums();
    changed.minimum.at(deployment) = gpus;
    if (const std::string wrong = problem_of(changed); !wrong.empty()) return failure(wrong);
    if (gpus > config_.most)
        return failure("that needs " + plain(gpus) + " GPUs, and max_gpu_budget is " + plain(config_.most) +
                       "; lower it or raise the budget");
    return {};
}

void Arbiter::start(TimePoint now) {
    settles_at_ = now + config_.settle;
    settled_ = false;
    due_ = settles_at_;
}

// Each what it holds, and an equal part of what is free.
bool Arbiter::settle(TimePoint now) {
    const auto silent = [](const Seat& seat) { return !seat.asked; };
    if (now < settles_at_ || std::ranges::any_of(seats_, silent)) return false;
    for (std::size_t i = 0; i < seats_.size(); ++i) seats_[i].limit = std::max(guaranteed(i), seats_[i].held);
    divide_free();
    return settled_ = true;
}

void Arbiter::divide_free() {
    const std::vector<Gpus> parts = uncommitted().equal_parts();
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        // Only an ask tells which quotas apply.
        if (seats_[i].asked || config_.quotas.empty()) seats_[i].limit = seats_[i].limit + parts[i];
    }
}

Result<void> Arbiter::regroup(ArbiterConfig config, const std::vector<std::optional<std::size_t>>& from) {
    DYNAPLAN_ASSERT(from.size() == config.names.size());
    auto next = create(std::move(config));
    if (!next) return tl::unexpected{next.error()};
    for (std::size_t i = 0; i < from.size(); ++i) {
        if (!from[i]) continue;
        for (const std::size_t old : seats_of(static_cast<std::int64_t>(*from[i]))) {
            Seat& seat = seats_.at(old).owner ? next->seats_.emplace_back() : next->seats_[i];
            seat = seats_[old];
            if (seat.owner) seat.owner = i;
            seat.limit = std::min(seat.limit, std::max(seat.held, wanted_of(seat.ask)));
        }
    }
    config_ = std::move(next->config_);
    seats_ = std::move(next->seats_);
    if (settled_) divide_free();
    return {};
}

Gpus Arbiter::minimum(std::size_t i) const {
    return seats_[i].asked ? minimum_of(seats_[i].ask) : config_.minimum[i];
}

// They must also fit when all pauses have ended.
std::vector<Gpus> Arbiter::minimums() const {
    std::vector<Gpus> all(config_.names.size());
    for (std::size_t i = 0; i < seats_.size(); ++i)
        all[owner(i)] = all[owner(i)] + minimum(i) + seats_[i].ask.paused_minimum;
    return all;
}

// What the minimums leave.
Gpus Arbiter::rest() const {
    Gpus rest = config_.most;
    for (std::size_t i = 0; i < seats_.size(); ++i) rest = rest - minimum(i);
    return std::max(rest, Gpus{0});
}

Gpus Arbiter::committed() const {
    Gpus all{0};
    for (const Seat& seat : seats_) all = all + seat.committed();
    return all;
}

Grants Arbiter::ask(std::int64_t deployment, const Ask& ask, TimePoint now, std::span<const Ask> further) {
    bool same = seats_of(deployment).size() == further.size() + 1;
    if (!same) {
        const auto first = static_cast<std::size_t>(deployment);
        std::erase_if(seats_, [first](const Seat& seat) { return seat.owner == first; });
        for (std::size_t k = 0; k < further.size(); ++k) seats_.emplace_back().owner = first;
    }
    const std::vector<std::size_t> own = seats_of(deployment);
    bool moved = false;
    for (std::size_t k = 0; k < own.size(); ++k) {
        Seat& seat = seats_.at(own[k]);
        const Ask& part = k == 0 ? ask : further[k - 1];
        // What a proposal would have held counts no longer where nothing came of it.
        same = same && seat.asked && seat.ask == part && seat.held == held_by(part) &&
               seat.target == targets_of(part);
        const auto place = [](const Ask& a) { return std::tie(a.part, a.gpu_type, a.name_space); };
        if (!config_.quotas.empty() && place(seat.ask) != place(part)) {
            seat.limit = Gpus{0};  // room in one budget is none in another
            moved = true;
        }
        seat.ask = part;
        seat.asked = true;
        if (held_by(part) < seat.held) seat.excused_until.reset();  // it can give after all
        seat.held = held_by(part);
        seat.target = targets_of(part);
    }
    if (moved && settled_) {
        const std::vector<Gpus> parts = uncommitted().equal_parts();
        for (const std::size_t i : own) seats_[i].limit = seats_[i].limit + parts[i];
    }
    return same && (!due_ || now < *due_) ? Grants{} : review(now);
}

Permission Arbiter::propose(std::int64_t deployment, Gpus targets, std::span<const Gpus> further) {
    const std::vector<std::size_t> own = seats_of(deployment);
    if (own.size() != further.size() + 1) return Permission::settling;
    const auto target_of = [&](std::size_t k) { return k == 0 ? targets : further[k - 1]; };
    const auto held_with = [](const Seat& seat, Gpus target) {
        return target > seat.target ? target + seat.ask.terminating : target;
    };
    Gpus change{0};
    for (std::size_t k = 0; k < own.size(); ++k) {
        const Seat& seat = seats_.at(own[k]);
        if (held_with(seat, target_of(k)) > seat.committed())
            return settled_ ? Permission::above_limit : Permission::settling;
        change = change + target_of(k) - seat.target;
    }
    if (change < Gpus{0}) {
        Gpus all = change;
        for (const Seat& each : seats_) all = all + each.target;
        if (all < config_.least) return Permission::below_least;
    }
    for (std::size_t k = 0; k < own.size(); ++k) {
        Seat& seat = seats_[own[k]];
        // What was targeted before may still be running, or starting: the next ask tells.
        seat.held = std::max(seat.held, held_with(seat, target_of(k)));
        seat.target = target_of(k);
    }
    return Permission::granted;
}

Grants Arbiter::review(TimePoint now) {
    std::vector<std::pair<Gpus, Standing>> before;
    before.reserve(seats_.size());
    for (const Seat& seat : seats_) before.emplace_back(seat.limit, seat.standing);
    if (!settled_ && !settle(now)) return {};
    note_times(now);
    Plan wanted = config_.quotas.empty() ? plan(now) : plan_with_quotas(now);
    lower(wanted);
    withdraw_unused(wanted);
    raise(wanted, now);
    note_times(now);
    set_due(now);
    Grants grants;
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        seats_[i].standing = standing(i, wanted);
        if (before[i] != std::pair{seats_[i].limit, seats_[i].standing})
            grants.push_back(grant_of(i, before[i].first));
    }
    return grants;
}

void Arbiter::note_times(TimePoint now) {
    for (Seat& seat : seats_) {
        if (!seat.asked) continue;
        if (wanted_of(seat.ask) <= seat.limit) {
            seat.waits_since.reset();
        } else if (!seat.waits_since) {
            seat.waits_since = now;
        }
        if (seat.turn_ends && *seat.turn_ends <= now) seat.turn_ends.reset();
        if (seat.excused_until && *seat.excused_until <= now) seat.excused_until.reset();
        if (seat.held <= seat.limit) {
            seat.gives_since.reset();
        } else if (!seat.gives_since) {
            seat.gives_since = now;
        } else if (now - *seat.gives_since >= config_.turn) {
            seat.gives_since.reset();
            seat.excused_until = now + config_.turn;
        }
    }
}

// Less than an equal share of what the minimums leave, for a long time. A share may be less than a GPU.
bool Arbiter::starves(std::size_t i, Gpus rest, TimePoint now) const {
    const Seat& seat = seats_[i];
    if (!seat.waits_since || now - *seat.waits_since < config_.patience || present_of(seat.ask) <= seat.limit)
        return false;
    const Gpus above = usable(seat.ask, seat.limit) - minimum(i);
    return static_cast<double>(above.count()) * static_cast<double>(seats_.size()) <
           static_cast<double>(rest.count());
}

Arbiter::Plan Arbiter::plan(TimePoint now) const {
    Plan plan;
    plan.left = config_.most;
    const Gpus spare = rest();
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        const Seat& seat = seats_[i];
        const bool stays = seat.ask.fixed || seat.excused_until;
        plan.limit.push_back(stays ? std::max(minimum(i), seat.held) : minimum(i));
        plan.left = plan.left - plan.limit.back();
        if (starves(i, spare, now)) plan.starving.push_back(i);
    }
    plan.left = std::max(plan.left, Gpus{0});
    const auto reserve = [&](std::size_t i, Gpus up_to) {
        const Gpus more = std::max(
            Gpus{0}, usable(seats_[i].ask, std::min(up_to, plan.limit[i] + plan.left)) - plan.limit[i]);
        plan.limit[i] = plan.limit[i] + more;
        plan.left = plan.left - more;
    };
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        if (seats_[i].turn_ends) reserve(i, std::min(present_of(seats_[i].ask), seats_[i].limit));
    }
    std::ranges::stable_sort(plan.starving, {}, [&](std::size_t i) { return seats_[i].waits_since; });
    for (const std::size_t i : plan.starving)
        reserve(i, next_useful(seats_[i].ask, seats_[i].limit).value_or(Gpus{0}));
    divide(plan);
    leave_room(plan);
    return plan;
}

// The limits so far are the first tier. A deployment that grows beside its terminating replicas may have
// their GPUs once more, if nobody needs them.
void Arbiter::divide(Plan& plan) const {
    std::vector<plan::Claim> claims;
    std::vector<std::size_t> owners;
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        const Ask& ask = seats_[i].ask;
        if (!seats_[i].asked) continue;
        std::ranges::copy(claims_of(ask, plan.limit[i]), std::back_inserter(claims));
        if (const auto gpus = static_cast<double>(ask.terminating.count());
            gpus > 0.0 && wanted_of(ask) > targets_of(ask))
            claims.push_back({.up_to = {0.0, 0.0, 0.0, gpus}, .weight = ask.value});
        owners.resize(claims.size(), i);
    }
    auto budget = static_cast<double>(plan.left.count());
    for (const plan::Claim& claim : claims) budget += claim.up_to[plan::minimum_tier];
    const std::vector<double> granted = plan::allocate(budget, claims);
    for (std::size_t k = 0; k < claims.size(); ++k) {
        const Gpus more{static_cast<std::int64_t>(granted[k] - claims[k].up_to[plan::minimum_tier])};
        plan.limit[owners[k]] = plan.limit[owners[k]] + more;
        plan.left = plan.left - more;
    }
}

// What nobody asks for stays where it was; who has most of it gives first.
void Arbiter::leave_room(Plan& plan) const {
    Budgets rest = budgets(true);
    std::vector<std::pair<Gpus, std::size_t>> room;
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        rest.take(i, plan.limit[i]);
        if (seats_[i].limit > plan.limit[i]) room.emplace_back(seats_[i].limit - plan.limit[i], i);
    }
    std::sort(room.begin(), room.end());
    for (const auto& [gpus, i] : room) {
        const Gpus kept = std::clamp(rest.left(i), Gpus{0}, gpus);
        plan.limit[i] = plan.limit[i] + kept;
        rest.take(i, kept);
    }
}

void Arbiter::lower(const Plan& plan) {
    for (std::size_t i = 0; i < seats_.size(); ++i)
        seats_[i].limit = std::min(seats_[i].limit, plan.limit[i]);
}

// What a deployment holds above its limit, such as the surge of an update, is missing from the unused limits
// of the others. Limits that nobody asks for go first, also for the sake of a deployment that waits.
void Arbiter::withdraw_unused(Plan& plan) {
    Budgets rest = budgets(true);
    for (std::size_t i = 0; i < seats_.size(); ++i) rest.take(i, std::max(plan.limit[i], seats_[i].held));
    const auto withdraw = [&](std::size_t i, Gpus kept) {
        Seat& seat = seats_[i];
        const Gpus unused = seat.limit - std::max({kept, seat.held, guaranteed(i)});
        const Gpus taken = std::max(Gpus{0}, std::min(unused, Gpus{0} - rest.left(i)));
        seat.limit = seat.limit - taken;
        rest.take(i, Gpus{0} - taken);
        return taken;
    };
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        const Ask& ask = seats_[i].ask;
        plan.limit[i] = plan.limit[i] - withdraw(i, wanted_of(ask) + ask.terminating);
    }
    rest = uncommitted();
    for (std::size_t i = 0; i < seats_.size(); ++i) withdraw(i, Gpus{0});
}

// Only what is free is given out: to those whose turn it is, then for present needs, then by value.
void Arbiter::raise(const Plan& plan, TimePoint now) {
    Budgets free = uncommitted();
    std::vector<std::size_t> order;
    for (std::size_t i = 0; i < seats_.size(); ++i) {
        if (plan.limit[i] > seats_[i].limit) order.push_back(i);
    }
    std::ranges::stable_sort(order, {}, [&](std::size_t i) {
        const Seat& seat = seats_[i];
        return std::tuple{std::ranges::find(plan.starving, i), minimum(i) <= seat.limit,
                          present_of(seat.ask) <= seat.limit, -seat.ask.value};
    });
    for (const std::size_t i : order) {
        Seat& seat = seats_[i];
        const Gpus reach = std::min(plan.limit[i], seat.committed() + std::max(free.left(i), Gpus{0}));
        const Gpus draining = std::min(reach, seat.ask.terminating);
        const Gpus next =
            reach == plan.limit[i] ? reach : std::min(reach, draining + usable(seat.ask, reach - draining));
        if (next <= seat.limit) continue;
        free.take(i, std::max(next - seat.committed(), Gpus{0}));
        seat.limit = next;
        if (std::ranges::count(plan.starving, i) > 0) seat.turn_ends = now + config_.turn;
        seat.waits_since.reset();  // begins anew where it wants more still
    }
}

void Arbiter::set_due(TimePoint now) {
    due_.reset();
    const auto by = [&](std::optional<TimePoint> at) {
        if (at && *at > now && (!due_ || *at < *due_)) due_ = at;
    };
    for (const Seat& seat : seats_) {
        if (seat.waits_since) by(*seat.waits_since + config_.patience);
        if (seat.gives_since) by(*seat.gives_since + config_.turn);
        by(seat.turn_ends);
        by(seat.excused_until);
    }
}

Standing Arbiter::standing(std::size_t i, const Plan& plan) const {
    const Seat& seat = seats_[i];
    if (!seat.asked || wanted_of(seat.ask) <= seat.limit) return Standing::satisfied;
    return plan.limit[i] > seat.limit ? Standing::waiting : Standing::outranked;
}

Grant Arbiter::grant_of(std::size_t i, Gpus before) const {
    const Seat& seat = seats_[i];
    Grant g;
    g.deployment = static_cast<std::int64_t>(owner(i));
    g.part = seat.ask.part;
    g.gpu_type = seat.ask.gpu_type;
    g.limit = seat.limit;
    g.before = before;
    g.wanted = seat.asked ? wanted_of(seat.ask) : config_.minimum[i];
    g.held = seat.held;
    g.free = config_.most - committed();
    g.reason = seat.ask.reason;
    g.value = seat.ask.value;
    g.standing = seat.standing;
    g.waits_since = seat.waits_since;
    if (seat.standing != Standing::waiting) return g;
    for (std::size_t k = 0; k < seats_.size(); ++k) {
        const auto giver = static_cast<std::int64_t>(owner(k));
        if (seats_[k].held > seats_[k].limit &&
            (!seats_[k].owner || std::ranges::count(g.givers, giver) == 0))
            g.givers.push_back(giver);
    }
    return g;
}

std::string Arbiter::save() {
    StateWriter out{0, Layout::prefixed};
    out.plain(state_version);
    out(config_, seats_, settles_at_, settled_, due_);
    return out.take();
}

bool Arbiter::has_other_rules(std::string_view state) { return version_of(state) != state_version; }

Result<Arbiter> Arbiter::load(std::string_view state) {
    const std::uint32_t version = version_of(state);
    if (version < 1 || version > state_version) {
        return failure("budget: unsupported state version " + std::to_string(version) + " (expected " +
                       std::to_string(state_version) + ")");
    }
    StateReader in{state.substr(sizeof(version)), version == 1 ? Layout::positional : Layout::prefixed};
    Arbiter arbiter{ArbiterConfig{}};
    in(arbiter.config_, arbiter.seats_, arbiter.settles_at_, arbiter.settled_, arbiter.due_);
    const std::size_t n = arbiter.config_.names.size();
    bool sound = in.at_end() && arbiter.config_.minimum.size() == n && arbiter.seats_.size() >= n;
    for (std::size_t i = 0; i < arbiter.seats_.size(); ++i) {
        const Seat& seat = arbiter.seats_[i];
        sound = sound && (i < n ? !seat.owner : arbiter.owner(i) < n && seat.asked);
    }
    if (!sound) return failure("budget: corrupt state");
    return arbiter;
}

}  // namespace dynaplan::budget
