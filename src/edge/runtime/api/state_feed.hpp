// The newest state in a nutshell, pushed to whoever listens at /v1/events (server-sent events, WHATWG HTML
// 9.2): after each tick and each change of a decision, and every so often, so that silence means that the
// connection or the planner is gone.
//
//     event: state
//     data: {"now": 1796894465.25, "tick_at": ..., "tick_every_s": 5, "leader": true, "missing": [], "holds":
//     [...],
//            "roles": {"decode": {"ready": 3, "expected": 5, "text": "3 ready, 5 expected. ..."}},
//            "decision": {...}}
//
// Nobody is waited for: a client that does not read is disconnected by the server. One thread.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "net/http/reply.hpp"
#include "runtime/api/state_json.hpp"
#include "runtime/service.hpp"

namespace dynaplan::runtime {

class StateFeed {
public:
    static constexpr std::size_t listeners_most = 64;
    static constexpr Seconds pulse{10.0};

    StateFeed(const Service& service, const Surroundings& around) : service_{service}, around_{around} {}

    // False, and the reply is still there, when too many listen.
    bool add(net::Reply& reply);
    // After the service did something: O(1) while nothing has changed that is shown.
    void changed();
    // Sends when nothing was sent for so long.
    void beat();
    [[nodiscard]] std::optional<TimePoint> next_beat() const;
    [[nodiscard]] std::size_t listeners() const { return listeners_.size(); }

private:
    struct Seen {  // what a new message is sent for
        TimePoint tick{};
        DecisionId decision = -1;
        DecisionState state{};
        bool leading = false;
        bool operator==(const Seen&) const = default;
    };
    [[nodiscard]] Seen seen() const;
    void send();

    const Service& service_;
    const Surroundings& around_;
    std::vector<net::Stream> listeners_;
    Seen sent_;
    TimePoint sent_at_{};
};

// The data of a message.
[[nodiscard]] std::string summary_json(const Service&, const Surroundings&);
// The body of /v1/explain. A tick must have run.
[[nodiscard]] std::string explanation_json(const Service&, const Surroundings&);
// What the last tick did for a role, or what keeps it from acting. Empty before the first tick.
[[nodiscard]] std::string conclusion_of(const Service&, const Surroundings&, Role);

}  // namespace dynaplan::runtime
