// Requests that a trace tells of, made into arrivals at another rate or in another time. A copy of a request
// comes at a moment drawn between the request and the one after it: so more requests keep the pattern of the
// trace, its bursts and its pauses, where a trace played faster would also shorten its days.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/units.hpp"
#include "sim/lengths.hpp"
#include "sim/random.hpp"

namespace dynaplan::sim {

// One request, or several of which only means are known.
struct ListedRequests {
    Seconds at{0.0};      // since the trace's start
    Seconds length{0.0};  // above 0: they come by chance (Poisson) during so long; else all at `at`
    double requests = 1.0;
    double isl = 0.0;  // tokens
    double osl = 0.0;
};

struct RequestList {
    std::vector<ListedRequests> entries;  // in any order
    double rate = 1.0;                    // so many requests come for each one of the trace
    double speed = 1.0;                   // seconds of the trace that go by in one of the run
    std::shared_ptr<const std::vector<ListedRequests>> frozen{};  // replaces `entries` after freeze()

    // Sorts the entries and makes them read-only, so that copies of the list share them.
    void freeze();
    [[nodiscard]] const std::vector<ListedRequests>& rows() const { return frozen ? *frozen : entries; }
    [[nodiscard]] bool empty() const { return rows().empty(); }
    [[nodiscard]] double expected() const;  // requests, at this rate
};

// What is wrong with it, one line each.
std::vector<std::string> problems(const RequestList&);

struct Arrival {
    TimePoint at{};
    std::int64_t isl = 0;
    std::int64_t osl = 0;
};

// In time. Where only means are known, lengths are drawn around them with the deviations of `isl` and `osl`;
// a length of 0 is one that was not recorded, and is drawn as those say.
class ListedArrivals {
public:
    ListedArrivals(RequestList list, const Lengths& isl, const Lengths& osl, TimePoint start, const Random&);
    std::optional<Arrival> next();

private:
    void take(const ListedRequests& entry, Seconds next_entry);
    void put(const ListedRequests& entry, Seconds at);
    std::int64_t length(double told, bool exact, const Lengths& around);

    RequestList list_;
    Lengths isl_;
    Lengths osl_;
    TimePoint start_;
    Random times_;
    Random lengths_;
    std::size_t row_ = 0;
    std::multimap<TimePoint, Arrival> drawn_;  // of the rows that have begun; rows may overlap
};

}  // namespace dynaplan::sim
