// What operators change while the planner runs, over HTTP: targets, minimums, budget, advisory mode, and
// roles that are to be left alone. Each change becomes a config event, so that it stands in the journal and
// replays; all fields of a call are taken, or none. A restart or SIGHUP reverts the changes.
//
//     GET   /v1/config          {"ttft": 500, "itl": 50, "max_gpu_budget": 8, "advisory": false, ...}
//     PATCH /v1/config          {"ttft": 400}              -> the same object, as it is then
//     GET   /v1/min-endpoints   {"mode": "disagg", "decode_min_endpoint": 1, "max_gpu_budget": 8, ...}
//     PATCH /v1/min-endpoints   minimums and GPU budgets, as in Dynamo's planner
//
// The loop's thread. The server has judged the token already (net/http/access).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/fields/config_field.hpp"
#include "net/http/router.hpp"
#include "runtime/service.hpp"

namespace dynaplan::runtime {

class Control {
public:
    // `told` gets a line for people for each change: "ttft: 500 -> 400". It may be empty.
    Control(Service& service, std::function<void(const std::string&)> told)
        : service_{service}, told_{std::move(told)} {}

    void add_to(net::Router&);

    // The configuration that would result, by the rules of Dynamo's routes: a minimum must belong to the
    // mode, and under every preset the minimums must fit the budgets at the observed cost of a replica.
    [[nodiscard]] Result<PlannerConfig> preview(const std::vector<NamedValue>& set) const;
    // Nothing when the change was taken.
    [[nodiscard]] std::optional<std::string> change(std::vector<NamedValue> set);

    // Counts the changes since the start.
    [[nodiscard]] std::int64_t revision() const { return revision_; }
    // For an operator's change that did not go through change().
    void next_revision() { ++revision_; }
    // From now on, the arbiter of several deployments sets this planner's GPU budget. `most` tells the
    // highest that it can set, or -1.
    void share_budget(std::function<std::int64_t()> most) { most_gpus_ = std::move(most); }
    [[nodiscard]] std::int64_t most_gpus() const {
        return budget_shared() ? most_gpus_() : service_.planner().config().max_gpu_budget;
    }
    [[nodiscard]] bool budget_shared() const { return most_gpus_ != nullptr; }

private:
    [[nodiscard]] net::HttpResponse patch_config(const std::string& body);
    [[nodiscard]] net::HttpResponse patch_minimums(const std::string& body);

    Service& service_;
    std::function<void(const std::string&)> told_;
    std::int64_t revision_ = 0;
    std::function<std::int64_t()> most_gpus_;
};

// One line for each field that differs: "ttft: 500 -> 400". The values of secrets are left out.
[[nodiscard]] std::vector<std::string> describe_changes(const PlannerConfig& before,
                                                        const PlannerConfig& after);

// /v1/min-endpoints for the budget that several deployments share. A negative bound is off.
struct GpuBudgets {
    std::int64_t min = -1;
    std::int64_t max = -1;
};
net::HttpResponse budgets_response(const GpuBudgets&);
net::HttpResponse patch_budgets(const std::string& body, GpuBudgets budgets,
                                const std::function<Result<void>(const GpuBudgets&)>& change);

}  // namespace dynaplan::runtime
