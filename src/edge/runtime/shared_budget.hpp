// Several running planners under one budget of GPUs (budget/arbiter.hpp).
//
// Each planner works on its own and takes its limit for `max_gpu_budget`, as an event of its own journal; so
// each replays alone. After whatever a planner has done, look() tells the arbiter where it stands now, and
// limits that moved are handed on in a task of the loop. A proposal passes permits() first: whatever a
// planner makes of its limit, the budget holds.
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
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "budget/arbiter.hpp"
#include "budget/call.hpp"
#include "port/clock.hpp"
#include "runtime/service.hpp"
#include "runtime/split_leadership.hpp"
#include "runtime/step_times.hpp"

namespace dynaplan::runtime {

class SharedBudget {
public:
    struct Member {
        Service* service = nullptr;                 // null while it starts or restarts
        double weight = 1.0;                        // what its lost requests count
        std::optional<Gpus> most;                   // its own maximum
        std::function<void(bool)> set_candidate{};  // enters or leaves its leader election; may be empty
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
    // another name, so no limit rises until it has learned what it holds. Call set_members() and review()
    // next.
    Result<void> regroup(budget::ArbiterConfig);
    void set_members(const std::vector<Member>&);
    void review();

    [[nodiscard]] budget::Arbiter& arbiter() { return arbiter_; }
    [[nodiscard]] const budget::Arbiter& arbiter() const { return arbiter_; }
    [[nodiscard]] TimePoint now() const { return std::max(now_, clock_now()); }
    // What the member said last; null before its first tick.
    [[nodiscard]] const budget::Ask* ask(std::size_t member) const {
        return seats_[member].ask ? &*seats_[member].ask : nullptr;
    }
    // The arbiter's last word on a member, as JSON; empty while there was none.
    [[nodiscard]] const std::string& last_grant(std::size_t member) const { return seats_[member].grant; }
    [[nodiscard]] const std::map<std::string, std::uint64_t, std::less<>>& refused() const {
        return refused_;
    }
    [[nodiscard]] const StepTimes& calls() const { return calls_; }

private:
    struct Seat {
        explicit Seat(const Member& m) : member{m} {}
        Member member;
        std::optional<budget::Ask> ask;
        budget::Ask real_ask;  // the same as the arbiter knows it, with each replica at its own size
        std::string grant;
        PerRole<Replicas> proposed;  // by the decisions that the store may still write
        Gpus replaced{};             // the targets before the last proposal, until that is acknowledged
        bool told = false;           // the arbiter knows `ask`, and nothing was proposed since
        // Reports come by the thousand: only ticks and decisions change where a planner stands.
        std::optional<TimePoint> ticked_at;
        std::optional<std::pair<DecisionId, DecisionState>> decided;
        // A planner that starts late does not know its replicas at once. Until then its predecessor's ask
        // stays in force. Without a predecessor it gets no limit, which could make it scale down.
        std::optional<TimePoint> learns_until;
        bool has_predecessor = false;
        bool may_be_renamed = false;  // until it has learned its replicas
        Gpus earlier_limit{};         // before the last regroup
        bool deferred = false;        // its last proposal, for a higher limit
        double rps_per_gpu = 1.0;
        PerRole<std::array<Replicas, 3>> recent_needs{};  // the present needs of the last ticks, newest first
        Leader leader = Leader::unknown;
    };
    [[nodiscard]] Gpus ceiling(std::size_t member) const;
    [[nodiscard]] TimePoint clock_now() const { return parts_.clock.now(); }
    [[nodiscard]] bool update_ask(std::size_t member);
    [[nodiscard]] bool ranks_last(const Seat&) const;
    [[nodiscard]] bool update_wants(const Seat&, budget::Ask&) const;
    void tell(std::size_t member, const budget::Ask&);
    void observe_leaders();
    [[nodiscard]] budget::Permission permission_for(std::size_t member, Gpus targets);
    [[nodiscard]] bool awaits_higher_limit(std::size_t member, Gpus targets);
    [[nodiscard]] Result<void> fit_minimum(std::size_t member,
                                           std::vector<std::pair<std::string, FieldValue>>&) const;
    [[nodiscard]] bool permits(std::size_t member, const ScaleTo&);
    [[nodiscard]] std::optional<budget::Ask> ask_of(Seat&) const;
    budget::Answer call(budget::Call);
    void hand_on_soon();
    void hand_on();

    budget::Arbiter arbiter_;
    std::vector<Seat> seats_;
    SplitLeadership split_;
    Parts parts_;
    TimePoint now_{};
    std::map<std::string, std::uint64_t, std::less<>> refused_;  // proposals, by cause
    StepTimes calls_;                                            // of the arbiter
    bool asked_to_hand_on_ = false;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace dynaplan::runtime
