// The options --last, --from and --to. Internal to .cpp files.
#pragma once

#include <chrono>
#include <string>

#include <CLI/CLI.hpp>

#include "core/units.hpp"
#include "ledger/time_range.hpp"

namespace dynaplan::app {

inline void add_period_flags(CLI::App& command, ledger::RangeRequest& period,
                             const std::string& help_of_last) {
    command.add_option("--last", period.last, help_of_last)->type_name("DURATION")->capture_default_str();
    command
        .add_option("--from", period.from,
                    "Start of the period: 2026-03-08T22:00 in UTC, or 12h for 12 hours ago")
        ->type_name("TIME")
        ->excludes("--last");
    command.add_option("--to", period.to, "End of the period (default: now)")->type_name("TIME");
}

inline double present_unix_s() {
    return Seconds{std::chrono::system_clock::now().time_since_epoch()}.count();
}

// For a planner's route. A period that ends now does so by the planner's clock.
inline std::string period_query(const ledger::RangeRequest& period, const ledger::TimeRange& range) {
    if (!period.has_times()) return "last=" + period.last;
    return "from=" + std::to_string(range.from) + (period.to ? "&to=" + std::to_string(range.to) : "");
}

}  // namespace dynaplan::app
