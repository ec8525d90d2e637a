// What clients of the HTTP API may send, read strictly: everything else is an answer 400 that says what was
// expected.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/config.hpp"
#include "core/event.hpp"
#include "core/result.hpp"
#include "core/role.hpp"
#include "net/http/http_message.hpp"
#include "wire/metrics/gateway_table.hpp"

namespace dynaplan::runtime {

inline constexpr Seconds wait_most{60.0};

struct NextQuery {
    DecisionId after = -1;
    Seconds wait{0.0};
};
// ?after=ID&wait=30s: `after` from -1, `wait` in s (the default) or ms, at most wait_most.
Result<NextQuery> next_query(const net::HttpRequest&);

Result<DecisionId> decision_id(std::string_view text);

// {"decode": {"ready": 3, "expected": 4, "rolling": true}}: roles of the mode, counts of 0 and more or null;
// what is left out is not known. gpus_per_replica keeps its last value instead. With pools, a role has a list
// of such objects, each with `pool` and optionally `unschedulable`.
Result<std::vector<InventoryRead>> inventory_of(const std::string& body, const PlannerConfig&);

struct FailureReport {
    std::string reason;
    std::vector<InventoryRead> reached;  // the counts that the scheduler has set instead
};
// Empty, or {"reason": "the quota allows 2", "decode": 2}, in which each field is optional.
Result<FailureReport> failure_report_of(const std::string& body, const PlannerConfig&);

// {"waiting": 3, "rejected": 1, "requests": 12}, with at least one of them.
Result<wire::GatewayFigures> gateway_figures_of(const std::string& body);

}  // namespace dynaplan::runtime
