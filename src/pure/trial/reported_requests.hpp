// The requests of a recording in which nobody read the traffic, counted from what engines report of prompts:
// those that passes finished, and those that came to wait. Answers have the mean length of the whole
// recording.
//
// What it does not know: reports that were lost, and how much of each prompt a prefix cache held, unless the
// engine was scraped. Prompts are then as long as what was computed of them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/fpm.hpp"
#include "core/pass_totals.hpp"
#include "core/role.hpp"
#include "core/units.hpp"
#include "sim/request_list.hpp"

namespace dynaplan::trial {

class ReportedRequests {
public:
    static constexpr Seconds window{10.0};

    // `at`: since the recording's start, in order. `room`: max_num_batched_tokens, 0 when not known.
    void take(Role, const Fpm&, std::int64_t room, Seconds at, const std::optional<PassTotals>& = {});

    [[nodiscard]] std::vector<sim::ListedRequests> list(Mode) const;

private:
    struct Window {
        double requests = 0.0;  // below 0 where more left the queue than passes account for
        double finished = 0.0;
        double tokens = 0.0;  // of the finished ones
    };
    struct Seen {
        std::vector<Window> windows;
        std::map<std::string, std::int64_t, std::less<>> waiting;  // by engine
        double answered = 0.0;                                     // tokens
    };

    PerRole<Seen> seen_;
};

}  // namespace dynaplan::trial
