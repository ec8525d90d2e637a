// Finds the metrics in a Prometheus server that count each request of a period once.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/role.hpp"
#include "traffic/range_client.hpp"
#include "wire/trace/history_scope.hpp"

namespace dynaplan::traffic {

struct HistoryQuery {
    wire::HistoryPeriod period{};
    std::string matchers{};
    std::string model{};            // used when there are no matchers
    std::string selector_option{};  // the flag or field to name in messages
    std::int64_t step = 60;         // seconds; rounded up to a multiple of the scrape interval
    bool with_fleet = false;        // also read HistoryTable::fleet
    bool engines_only = false;      // ignore the counters of frontends
};

// Counters. A mean length is the increase of its tokens over the increase of its count.
struct RequestCounters {
    std::string source{};
    std::string requests{};
    std::string input_tokens{};
    std::string input_count{};
    std::string output_tokens{};
    std::string output_count{};
    bool engine = true;
    std::string cache_hits{};     // prompt tokens that were found in the prefix cache
    std::string cache_lookups{};  // prompt tokens that were looked up there
};

// In order of preference.
std::vector<RequestCounters> known_request_counters();

struct HistoryMetrics {
    RequestCounters counters{};
    std::string matchers{};
    std::string target_labels{};  // identify a target in every job; separated by commas
    bool has_labelled_roles = false;
    bool has_unlabelled_prefill = false;
    bool disaggregated = false;        // for most of the period
    std::int64_t scrape_interval = 0;  // seconds
    std::vector<std::string> assumptions{};
    std::vector<std::string> warnings{};

    // PromQL for `function` over the last `seconds` of a counter, with one series per target. `role` chooses
    // the engines if has_unlabelled_prefill and `disaggregated` are set.
    [[nodiscard]] std::string counted_once(const std::string& function, const std::string& counter,
                                           std::int64_t seconds, Role role = Role::decode) const;
    // A range selector that excludes its left end in Prometheus 2, as it does in Prometheus 3.
    [[nodiscard]] std::string window(const std::string& counter, std::int64_t seconds) const;
};

Result<HistoryMetrics> detect_history_metrics(RangeClient& client, const HistoryQuery& query);

}  // namespace dynaplan::traffic
