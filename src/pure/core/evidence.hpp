// What a frontend or gateway knows and the engines' passes do not show: the latency that requests got, and
// the requests that wait or were turned away.
#pragma once

#include <optional>
#include <vector>

#include "core/role.hpp"
#include "core/units.hpp"

namespace dynaplan {

// counts[i] observations took up to up_to_ms[i], and longer than the bound before. Both lists are equally
// long, the bounds rise, and the last one may be infinite.
struct LatencyHistogram {
    std::vector<double> up_to_ms;
    std::vector<double> counts;
    double sum_ms = 0.0;
    bool operator==(const LatencyHistogram&) const = default;
};

// Outcomes since the previous event of this kind, `window` ago. An empty member is not measured.
struct LatencyObserved {
    Seconds window{0.0};
    std::optional<LatencyHistogram> ttft{};         // one observation per request
    std::optional<LatencyHistogram> itl{};          // one observation per token
    std::optional<double> pending{};                // requests without a first token now, wherever they wait
    bool from_engines = false;                      // so without the wait in front of them
    std::optional<LatencyHistogram> request_itl{};  // the mean ITL of each request that ended
    std::optional<double> abandoned{};              // stopped being pending without a first token
    std::optional<double> departed{};               // of `ttft`: first tokens whose clients had left,
    std::optional<double> departed_ms{};            // and their part of its sum
    std::optional<double> preempted{};  // began a pause that `itl` includes only once it has ended
    bool operator==(const LatencyObserved&) const = default;
};

// Unserved demand since the previous event of this kind, `window` ago. An empty member is not measured.
struct UnservedObserved {
    Seconds window{0.0};
    PerRole<std::optional<double>> waiting{};  // now, in front of the role's engines and in no FPM
    std::optional<double> rejected{};          // for lack of capacity
    std::optional<double> unrouted{};          // found no replica, and may be meant for another model
    std::optional<bool> can_wake{};            // whether requests are still counted at zero replicas
    bool from_engines = false;                 // only `rejected` is read, beside a gateway's events
    bool operator==(const UnservedObserved&) const = default;
};

// What the requests of the last `window` got, by those two events.
struct MeasuredOutcomes {
    Seconds window{0.0};
    double requests = 0.0;       // served, rejected or overdue
    std::optional<Millis> ttft;  // means
    std::optional<Millis> itl;
    std::optional<double> attainment;  // 0..1; rejected and overdue requests count as missed
    // The range that the TTFT histogram allows. It is wide if no bucket bound is near the target.
    std::optional<double> attainment_min;
    std::optional<double> attainment_max;
    std::optional<double> waiting;  // in front of the engines now
    std::optional<double> rejected_rps;
    std::optional<double> departed{};  // clients that left the queue; they are misses, and not in `ttft`
    std::optional<Millis> itl_max{};   // if all preempted requests are still waiting
};

}  // namespace dynaplan
