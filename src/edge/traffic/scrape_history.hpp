// Readings of the metrics pages of some processes, and what lies between two of them: the traffic of a window
// (specification, traffic and profiles 8; cases A01 to A04).
//
// A window needs two readings, at its ends; until there is one near its beginning the traffic is unknown. A
// page that cannot be read makes it unknown, too: what goes through that process is missing. Once it could
// not be read for `patience` windows in a row it is left out, and that is said, since a process that has gone
// has no traffic.
//
// Pages are told apart by their place in the list of processes. No I/O; the times are whoever calls.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/result.hpp"
#include "core/units.hpp"
#include "port/traffic_source.hpp"
#include "traffic/length_memory.hpp"
#include "traffic/metric_names.hpp"
#include "traffic/router_phases.hpp"
#include "traffic/self_check.hpp"
#include "traffic/series_selector.hpp"
#include "wire/metrics/metrics_text.hpp"

namespace dynaplan::traffic {

struct ScrapeSettings {
    MetricsOf of{};
    std::vector<std::string> processes;  // their addresses, for people
    // A page without the label of the namespace is ours: its address was given.
    SeriesSelector::Wanted series;
    std::int64_t patience = 3;  // windows: also until the self-check speaks up
    bool disaggregated = false;
};

// What to take out of a page.
wire::WantedMetrics wanted_metrics(MetricsOf);

class ScrapeHistory {
public:
    explicit ScrapeHistory(ScrapeSettings);

    // One reading of a process, or why there is none. Times never go back.
    void add(std::size_t process, TimePoint at, Result<wire::MetricsPage> page);
    // The traffic of the last `window`, after a reading of every process at `now`.
    port::TrafficAnswer read(TimePoint now, Seconds window);

    [[nodiscard]] const std::vector<std::string>& never_matched() const { return check_.never_matched(); }

private:
    struct Snapshot {
        TimePoint at{};
        wire::MetricsPage page;
    };
    struct Process {
        std::string address;
        std::deque<Snapshot> readings;  // oldest first
        std::string trouble;            // of the last attempt
        std::int64_t failures = 0;      // windows in a row
    };
    struct Mean {
        double sum = 0.0;
        double count = 0.0;
        [[nodiscard]] std::optional<double> value() const {
            return count > 0.0 ? std::optional{sum / count} : std::nullopt;
        }
    };
    struct Tally {
        double requests = 0.0;
        bool by_start = false;                      // some process counts requests as they start
        bool by_end = false;                        // some process only counts finished ones
        bool matched = false;                       // some series of the counters were ours
        std::vector<wire::MetricLabels> strangers;  // of processes where none was
        Mean isl, osl, ttft, itl, hit_rate;
        RouterPhases phases;
    };

    [[nodiscard]] static const Snapshot* beginning(const Process&, TimePoint now, Seconds window);
    std::string tally(const Process&, TimePoint now, Seconds window, Tally&) const;
    void add_histograms(const wire::MetricsPage& increase, double share, Tally&) const;
    port::TrafficAnswer answer(const Tally&, Seconds window);

    ScrapeSettings settings_;
    SeriesSelector selector_;
    SelfCheck check_;
    std::vector<Process> processes_;
    LengthMemory lengths_;
};

}  // namespace dynaplan::traffic
