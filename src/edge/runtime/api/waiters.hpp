// Clients that wait for the next decision. A bounded list: who finds it full is told so at once, and whoever
// has waited for as long as he wanted is answered with nothing. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <optional>

#include "core/event.hpp"
#include "core/units.hpp"
#include "decision/record.hpp"

namespace dynaplan::runtime {

class Waiters {
public:
    using Answer = std::function<void(const decision::DecisionRecord*)>;  // none: the time is over
    using Find = std::function<const decision::DecisionRecord*()>;  // what a client waits for, once it exists
    using Ticket = std::uint64_t;
    // Half of the connections that the HTTP server grants: clients that wait never keep out the one that
    // acknowledges.
    static constexpr std::size_t most = 128;

    // Empty when too many wait already.
    std::optional<Ticket> add(Find find, TimePoint until, Answer answer) {
        if (waiting_.size() >= most) return std::nullopt;
        waiting_.push_back({++last_, std::move(find), until, std::move(answer)});
        return last_;
    }
    // The client has gone.
    void drop(Ticket ticket) {
        waiting_.remove_if([ticket](const Waiter& w) { return w.ticket == ticket; });
    }
    void published() { answer(std::nullopt); }
    void expire(TimePoint now) { answer(now); }
    [[nodiscard]] std::optional<TimePoint> next_expiry() const {
        std::optional<TimePoint> next;
        for (const Waiter& w : waiting_) next = next ? std::min(*next, w.until) : w.until;
        return next;
    }
    [[nodiscard]] std::size_t size() const { return waiting_.size(); }

private:
    struct Waiter {
        Ticket ticket;
        Find find;
        TimePoint until;
        Answer answer;
    };
    // Answers each client whose decision exists, or whose time is over.
    void answer(std::optional<TimePoint> now) {
        for (auto w = waiting_.begin(); w != waiting_.end();) {
            const decision::DecisionRecord* record = w->find();
            if (record == nullptr && now < w->until) {
                ++w;
                continue;
            }
            const Answer reply = std::move(w->answer);
            w = waiting_.erase(w);
            reply(record);
        }
    }

    std::list<Waiter> waiting_;
    Ticket last_ = 0;
};

}  // namespace dynaplan::runtime
