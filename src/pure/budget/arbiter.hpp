// Shares one budget of GPUs among the deployments of a process. Each deployment has a limit, which its
// planner takes for its own `max_gpu_budget`; the arbiter moves the limits.
//
// What always holds: the limits, or what a deployment holds where that is more, never add up to more than
// the budget, unless somebody else started replicas. So a limit grows only by GPUs that are free: who has to
// give some back gets a lower limit first, and only when its running replicas and its targets have followed
// does another limit grow. A decrease that fails cancels the increase that it was to pay for.
//
// The allocator (plan/sizing/allocator.hpp) divides the budget among the roles of all deployments. Beside the
// minimums, its first tier has:
//   - what a deployment holds and cannot give back;
//   - one replica more, for a `turn`, for who has waited for `patience` with less than its present need and
//     less than an equal share: so that nobody starves, whatever others are worth.
// What nobody asks for stays where it was, as room to grow without asking.
// At the start nobody knows yet what runs: nothing grows until everybody has spoken and `settle` has passed.
// Then each has what it holds, and an equal part of what is free.
//
// With quotas (quotas.hpp), the same holds for each of them (division.hpp). A minimum then ranks first, but
// may get less, and a deployment with several types of GPU has a seat and a limit for each role or pool.
//
// No limit makes a deployment run more than it wants: that is its planner's own clamp.
//
// Pure and deterministic: the same calls give the same answers, so that a journal of them can be replayed
// (replay/budget_player.hpp).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "budget/ask.hpp"
#include "budget/division.hpp"
#include "budget/quotas.hpp"
#include "core/result.hpp"

namespace dynaplan::budget {

struct ArbiterConfig {
    std::vector<std::string> names;  // of the deployments; their places are their numbers
    std::vector<Gpus> minimum;       // each
    Gpus most{-1};                   // `max_gpu_budget`; negative: unlimited
    Gpus least{-1};  // `min_gpu_budget`: targets together do not fall below it; negative: none
    Seconds patience{1800.0};
    Seconds turn{600.0};  // also the longest time that a decrease is waited for
    Seconds settle{15.0};
    Quotas quotas{};
    template <class Archive>
    void archive(Archive& a) {
        a(names, minimum, most, least, patience, turn, settle);
        a.added(quotas);
    }
};

// Where a deployment stands. Each has an exit: a wait for GPUs ends after `turn` by asking somebody else.
enum class Standing : std::uint8_t {
    satisfied,  // its limit covers what it wants
    waiting,    // GPUs are promised to it that others have not given back yet
    outranked,  // what is above its limit is worth more elsewhere, or needed for minimums
};
std::string_view to_string(Standing);

// A limit that moved, or a standing that changed, with everything that led to it.
struct Grant {
    std::int64_t deployment = 0;
    Gpus limit{};
    Gpus before{};  // the limit
    Gpus wanted{};
    Gpus held{};
    Gpus free{};                        // of the budget, after this
    Reason reason = Reason::no_change;  // the deployment's own
    double value = 0.0;                 // per GPU, as it said
    Standing standing = Standing::satisfied;
    std::optional<TimePoint> waits_since;  // for more than it has
    std::vector<std::int64_t> givers;      // who has still to give back GPUs, while it is waiting
    std::string part;                      // as in its ask
    std::string gpu_type;
};
using Grants = std::vector<Grant>;

enum class Permission : std::uint8_t {
    granted,
    settling,     // it is not known yet what the others hold
    above_limit,  // more than the deployment may hold
    below_least,  // together the targets would fall below `least`
};
std::string_view to_string(Permission);

struct QuotaUse {
    Quota quota;
    Gpus held{};
    Gpus wanted{};
};

class Arbiter {
public:
    // Refused with the arithmetic where the minimums do not fit the budget.
    [[nodiscard]] static Result<Arbiter> create(ArbiterConfig);

    void start(TimePoint now);
    // What a deployment now says of itself, or of its first part and the further ones. Times never decrease.
    [[nodiscard]] Grants ask(std::int64_t deployment, const Ask&, TimePoint now,
                             std::span<const Ask> further = {});
    // Whether it may set its targets to so many GPUs. A granted one counts from then on.
    [[nodiscard]] Permission propose(std::int64_t deployment, Gpus targets,
                                     std::span<const Gpus> further = {});
    // Another budget, as the operator now wants it; refused like a wrong one at the start. What is held above
    // a smaller one is asked back.
    [[nodiscard]] Result<Grants> change(Gpus most, Gpus least, TimePoint now);
    // Whether the budget would hold another minimum of one deployment.
    [[nodiscard]] Result<void> check_minimum(std::size_t deployment, Gpus) const;
    // Another list of deployments, refused like a wrong one at the start. `from` has the previous number of
    // each that stays. The room that nobody asks for is divided anew. This is no call of a journal, so the
    // journal must continue with a checkpoint after a gap.
    [[nodiscard]] Result<void> regroup(ArbiterConfig, const std::vector<std::optional<std::size_t>>& from);
    // Asks and waits are looked at again; nothing happens by itself before next_due().
    [[nodiscard]] Grants review(TimePoint now);
    [[nodiscard]] std::optional<TimePoint> next_due() const { return due_; }
    // Whether there are limits yet.
    [[nodiscard]] bool settled() const { return settled_; }

    [[nodiscard]] const ArbiterConfig& config() const { return config_; }
    [[nodiscard]] Gpus limit(std::int64_t deployment) const { return sum(deployment, &Seat::limit); }
    [[nodiscard]] Gpus held(std::int64_t deployment) const { return sum(deployment, &Seat::held); }
    // Where each of its parts stands now.
    [[nodiscard]] Grants parts(std::int64_t deployment) const;
    // Of the types or the namespaces: those that are listed or in use, by name. Empty if none is listed.
    [[nodiscard]] std::vector<QuotaUse> use_of(Level) const;
    // What is committed: for each deployment its limit, or what it holds where that is more.
    [[nodiscard]] Gpus committed() const;

    // The whole state as plain versioned bytes.
    [[nodiscard]] std::string save();
    [[nodiscard]] static Result<Arbiter> load(std::string_view state);
    // The state came from a release that divided the budget by other rules.
    [[nodiscard]] static bool has_other_rules(std::string_view state);

private:
    struct Seat {
        Ask ask;
        bool asked = false;
        Gpus limit{};
        Gpus held{};
        Gpus target{};                           // of its decisions, as far as they are known here
        std::optional<TimePoint> waits_since;    // since when it has wanted more, without getting any
        std::optional<TimePoint> turn_ends;      // what it was given is safe until then
        std::optional<TimePoint> gives_since;    // since when it holds more than its limit
        std::optional<TimePoint> excused_until;  // it could not give anything back
        Standing standing = Standing::satisfied;
        std::optional<std::size_t> owner;  // the deployment of a further part
        template <class Archive>
        void archive(Archive& a) {
            a(ask, asked, limit, held, target, waits_since, turn_ends, gives_since, excused_until, standing);
            a.added(owner);
        }
        [[nodiscard]] Gpus committed() const { return std::max(limit, held); }
    };
    struct Plan {  // what each limit is to become
        std::vector<Gpus> limit;
        std::vector<std::size_t> starving;  // whose turn it is, the longest wait first
        Gpus left{};
    };

    explicit Arbiter(ArbiterConfig config) : config_{std::move(config)}, seats_(config_.names.size()) {}
    [[nodiscard]] std::size_t owner(std::size_t i) const { return seats_[i].owner.value_or(i); }
    [[nodiscard]] std::vector<std::size_t> seats_of(std::int64_t deployment) const;
    [[nodiscard]] Gpus sum(std::int64_t deployment, Gpus Seat::*) const;
    [[nodiscard]] std::vector<Gpus> minimums() const;
    [[nodiscard]] Gpus guaranteed(std::size_t i) const {
        return config_.quotas.empty() ? minimum(i) : Gpus{0};
    }
    [[nodiscard]] Budgets budgets(bool less_old_pods) const;
    [[nodiscard]] Budgets uncommitted() const;
    [[nodiscard]] bool starves_among_peers(std::size_t i, TimePoint now) const;
    void add_bids(std::size_t i, bool starving, std::vector<Bid>&) const;
    [[nodiscard]] Plan plan_with_quotas(TimePoint now) const;
    [[nodiscard]] Gpus minimum(std::size_t i) const;
    [[nodiscard]] Gpus rest() const;
    bool settle(TimePoint now);
    void divide_free();
    void note_times(TimePoint now);
    [[nodiscard]] bool starves(std::size_t i, Gpus rest, TimePoint now) const;
    [[nodiscard]] Plan plan(TimePoint now) const;
    void divide(Plan&) const;
    void leave_room(Plan&) const;
    void withdraw_unused(Plan&);
    void lower(const Plan&);
    void raise(const Plan&, TimePoint now);
    void set_due(TimePoint now);
    [[nodiscard]] Standing standing(std::size_t i, const Plan&) const;
    [[nodiscard]] Grant grant_of(std::size_t i, Gpus before) const;

    ArbiterConfig config_;
    std::vector<Seat> seats_;  // one for each deployment, and then those of further parts
    TimePoint settles_at_{};
    bool settled_ = false;
    std::optional<TimePoint> due_;
};

}  // namespace dynaplan::budget
