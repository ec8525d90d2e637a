// Turns the latency histograms and error counts of engines into `latency` and `unserved` events.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/event.hpp"
#include "engines/engine_departures.hpp"
#include "engines/engine_losses.hpp"

namespace dynaplan::engines {

// Observations by their upper bound in ms. Engines with different bounds can be added up.
struct LatencyCounts {
    std::map<double, double> by_bound;
    double sum_ms = 0.0;
    bool bucketless = false;  // only the count and the sum are known, so bounds of other engines do not apply
    double departed = 0.0;    // observations whose clients had left
    double departed_ms = 0.0;
};

// What the requests of one engine got between two scrapes. An empty member is not measured.
struct EngineOutcome {
    std::optional<LatencyCounts> ttft;
    std::optional<LatencyCounts> itl;
    std::optional<double> pending;  // waiting for their first token now
    std::optional<double> rejected;
    std::optional<LatencyCounts> request_itl{};  // the mean of each request that ended
    std::optional<double> abandoned{};           // stopped pending without a first token
    double cut_tokens = 0.0;  // that were not generated, because their clients left the queue
    double preempted = 0.0;   // began a pause that `itl` does not include yet
    // Those that were pending at the earlier scrape, unless the engine has only just started.
    std::optional<double> pending_before{};
};

class OutcomeReader {
public:
    [[nodiscard]] EngineOutcome read(const wire::EnginePage& before, const wire::EnginePage& now, Role);
    // The engine's counters have started again.
    void reset() {
        losses_ = {};
        departures_ = {};
        first_ = true;
    }

private:
    [[nodiscard]] std::optional<LatencyCounts> first_tokens(const wire::EnginePage& before,
                                                            const wire::EnginePage& now);
    [[nodiscard]] double rejections(double errors, double held);

    struct Errors {  // decayed sums
        double count = 0.0;
        double scrapes = 0.0;
    };
    double peak_held_ = 0.0;
    Errors at_peak_;
    Errors below_;
    EngineLosses losses_;
    EngineDepartures departures_;
    double requests_ = 0.0;  // decayed sums
    double streamed_ = 0.0;
    bool first_ = true;  // no page has been read since the start or a reset
};

// Adds up the engines of a deployment.
class FleetOutcomes {
public:
    // Returns the events of the window that ended before `now`, if one did.
    [[nodiscard]] std::vector<EventBody> add(const std::string& worker_id, Role, const EngineOutcome&,
                                             Seconds now);

private:
    [[nodiscard]] std::vector<EventBody> close(Seconds now);

    struct Pending {
        double requests = 0.0;
        Seconds at{0.0};
        Seconds until{0.0};
    };
    std::optional<Seconds> opened_at_;
    PerRole<std::optional<LatencyCounts>> ttft_;
    std::optional<LatencyCounts> itl_;
    std::optional<LatencyCounts> request_itl_;
    PerRole<double> abandoned_;
    double preempted_ = 0.0;
    std::optional<double> rejected_;  // stays once seen, so that the events cover all of the time
    PerRole<std::map<std::string, Pending>> pending_;
    PerRole<double> found_;        // pending requests that came into view, less those that left it
    double decode_ttft_ms_ = 0.0;  // the latest mean
};

}  // namespace dynaplan::engines
