// Several running planners under one budget of GPUs (budget/arbiter.hpp).
//
// Each planner works on its own and takes its limit for `max_gpu_budget`, as an event of its own journal; so
// each replays alone. After whatever a planner has done, look() tells the arbiter where it stands now, and
// limits that moved are handed on in a task of the loop. A proposal passes permits() first: whatever a
// planner makes of its limit, the budget holds.
//
// A planner with several types of GPU, or with less than its minimum, also gets a limit for each role or
// pool.
//
// The loop's thread. A service must live as long as it is a member.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "budget/arbiter.hpp"
#include "budget/call.hpp"
#include "budget/scope.hpp"
#include "cluster/pod_table.hpp"
#include "explain/condition.hpp"
#include "port/clock.hpp"
#include "runtime/service.hpp"
#include "runtime/split_leadership.hpp"
#include "runtime/step_times.hpp"

namespace dynaplan::runtime {

class SharedBudget {
public:
    static constexpr Gpus no_limit{1'000'000'000};  // the highest max_gpu_budget

    struct Member {
        Service* service = nullptr;                 // null while it starts or restarts
        double weight = 1.0;                        // what its lost requests count
        std::optional<Gpus> most;                   // its own maximum
        std::function<void(bool)> set_candidate{};  // enters or leaves its leader election; may be empty
        std::string name_space{};
        std::function<cluster::GpuTypes(const budget::Scope&)>
            gpu_types{};  // of a role or a pool; may be empty
        // While no planner counts them: the type and the number of the GPUs that its pods hold.
        std::optional<std::pair<std::string, Gpus>> unplanned{};
    };
    struct Parts {
        port::Clock& clock;
        std::function<void(std::function<void()>)> post;  // runs a task on the loop, later
        // Each call of the arbiter and the lines that came of it, in order. May be empty.
        std::function<void(const budget::Call&, const std::vector<std::string>& lines)> record;
    };
    SharedBudget(budget::Arbiter, std::vector<Member>, Parts);

    // After the member's service changed. False if nothing came of it.
    bool look(std::size_t member);
    void wake();
    [[nodiscard]] std::optional<TimePoint> next_wake() const;
    // Another budget. An error says why it cannot be.
    Result<void> change(Gpus most, Gpus least);
    // Another list of deployments. Those that stay keep their GPUs. A new one may be a removed one with
    // another name, so no limit rises while it may be learning what it holds. Call set_members() and
    // review() next.
    Result<void> regroup(budget::ArbiterConfig);
    void set_members(const std::vector<Member>&);
    void review();

    [[nodiscard]] budget::Arbiter& arbiter() { return arbiter_; }
    [[nodiscard]] const budget::Arbiter& arbiter() const { return arbiter_; }
    [[nodiscard]] TimePoint now() const { return std::max(now_, clock_now()); }
    // What the member said last, or its first part; null before its first tick.
    [[nodiscard]] const budget::Ask* ask(std::size_t member) const {
        const std::optional<budget::Ask>& first = seats_[member].parts.front().ask;
        return first ? &*first : nullptr;
    }
    // Of all its parts; empty before its first tick.
    [[nodiscard]] std::optional<Gpus> wanted(std::size_t member) const;
    // What the quotas would allow it if it were alone; empty if they set no limit.
    [[nodiscard]] std::optional<Gpus> most_by_quotas(std::size_t member) const;
    // Which budget keeps it from growing, who has the GPUs, and whether a type lacks a budget.
    [[nodiscard]] explain::Conditions conditions(std::size_t member) const;
    // The arbiter's last word on a member, as JSON; empty while there was none.
    [[nodiscard]] const std::string& last_grant(std::size_t member) const { return seats_[member].grant; }
    [[nodiscard]] const std::map<std::string, std::uint64_t, std::less<>>& refused() const {
        return refused_;
    }
    [[nodiscard]] const StepTimes& calls() const { return calls_; }

private:
    struct Part {
        budget::Scope scope;
        std::optional<budget::Ask> ask;
        budget::Ask real_ask;        // the same as the arbiter knows it, with each replica at its own size
        PerRole<Replicas> proposed;  // by the decisions that the store may still write
        Gpus replaced{};             // the targets before the last proposal, until that is acknowledged
        PerRole<std::array<Replicas, 3>> recent_needs{};  // the present needs of the last ticks, newest first
    };
    struct Seat {
        explicit Seat(const Member& m) : member{m} {}
        Member member;
        std::vector<Part> parts = std::vector<Part>(1);  // all have an ask, or none
        std::string grant;
        bool told = false;  // the arbiter knows the asks, and nothing was proposed since
        // Reports come by the thousand: only ticks and decisions change where a planner stands.
        std::optional<TimePoint> ticked_at;
        std::optional<std::pair<DecisionId, DecisionState>> decided;
        // A planner that starts late does not know its replicas at once. Until then its predecessor's ask
        // stays in force. Without a predecessor it gets no limit, which could make it scale down.
        std::optional<TimePoint> learns_until;
        bool has_predecessor = false;
        bool may_be_renamed = false;           // until `learns_until`
        Gpus earlier_limit{};                  // before the last regroup
        std::optional<TimePoint> deferred_at;  // its last proposal, for a higher limit
        bool is_settling = false;              // its last proposal had to wait for the counts
        bool ends_wait = false;                // or it ends that wait, once the store has taken it
        double rps_per_gpu = 1.0;
        Leader leader = Leader::unknown;
        std::set<std::string> takers;  // who got its GPUs, while it has less than it wants
    };
    [[nodiscard]] bool awaits_renamed() const;
    [[nodiscard]] Gpus ceiling(std::size_t member, bool renames) const;
    [[nodiscard]] TimePoint clock_now() const { return parts_.clock.now(); }
    [[nodiscard]] bool update_ask(std::size_t member);
    [[nodiscard]] bool ranks_last(const Seat&) const;
    [[nodiscard]] Gpus gpus_of_lower_weight(const Seat&) const;
    [[nodiscard]] bool update_wants(const Seat&, const Part&, budget::Ask&) const;
    void tell_unplanned(std::size_t member);
    void tell(std::size_t member, const std::vector<budget::Ask>&);
    [[nodiscard]] static bool orders(const Service*);
    [[nodiscard]] static bool has_read_store(const Service&);
    [[nodiscard]] std::vector<budget::Scope> scopes_of(const Member&) const;
    [[nodiscard]] bool knows_parts(const Seat&) const;
    void add_types(const Member&, const budget::Scope&, budget::Ask&) const;
    void note_takers(const budget::Grants&);
    [[nodiscard]] std::set<std::string> takers_in(const budget::Grants&, std::int64_t giver) const;
    struct Binding {
        std::string text;
        bool is_contested = false;  // another model has more than its minimum
    };
    [[nodiscard]] Binding binding_of(std::size_t member, const budget::Ask&) const;
    void add_shortages(std::size_t member, explain::Conditions&) const;
    [[nodiscard]] ReplicaLimits replica_limits(std::size_t member, Gpus limit, Gpus minimum) const;
    [[nodiscard]] Leader leader_of(std::size_t member) const;
    void observe_leaders();
    [[nodiscard]] budget::Permission permission_for(std::size_t member, const std::vector<Gpus>& of_parts);
    [[nodiscard]] bool awaits_higher_limit(std::size_t member, const std::vector<Gpus>& targets);
    [[nodiscard]] Result<void> fit_minimum(std::size_t member,
                                           std::vector<std::pair<std::string, FieldValue>>&) const;
    [[nodiscard]] bool permits(std::size_t member, const ScaleTo&);
    [[nodiscard]] std::optional<budget::Ask> ask_of(Seat&, Part&) const;
    budget::Answer call(budget::Call);
    void hand_on_soon();
    void hand_on();
    void hand_on_to(std::size_t member, Gpus most, bool lower);

    budget::Arbiter arbiter_;
    std::vector<Seat> seats_;
    SplitLeadership split_;
    Parts parts_;
    TimePoint now_{};
    std::map<std::string, std::uint64_t, std::less<>> refused_;  // proposals, by cause
    StepTimes calls_;                                            // of the arbiter
    bool quotas_changed_ = false;                                // since the last review
    bool asked_to_hand_on_ = false;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace dynaplan::runtime
