// The sums of a period, its saving, and what other ways of sizing would have cost.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>

#include "backtest/baselines.hpp"
#include "estimate/saving.hpp"
#include "estimate/what_if.hpp"
#include "ledger/usage.hpp"

namespace dynaplan::estimate {

// What a reader of the comparisons must know.
enum class Mark : std::uint8_t {
    below_setting,  // these put the saving in doubt,
    attainment_unknown,
    too_short,
    coarse,
    advice_below_setting,  // and these the advice
    advice_too_short,
    advisory,
    paused,
    backlog
};
std::string_view to_string(Mark);

// Another way of sizing, over the whole period. Time that is not compared counts as it was.
struct Comparison {
    double gpu_hours = 0.0;
    double saved_gpu_hours = 0.0;  // by the real fleet
    std::optional<double> cost{};
    double saved_cost = 0.0;
    double attainment = 0.0;
    double requests = 0.0;  // weigh the attainment in a sum
};

// The startup time with which the advice was priced.
struct AdvisedStartup {
    double seconds = 0.0;
    bool is_measured = false;  // on the starts of the other autoscaler
};

struct Summary {
    ledger::Totals totals{};
    double priced_tokens = 0.0;
    double compared_s = 0.0;  // the planner sized the fleet, and knew the load
    double advised_s = 0.0;   // others sized it
    // Empty without such time. In a sum, a deployment without one counts as it was.
    std::optional<Comparison> fixed{};
    std::optional<Comparison> hpa{};
    std::optional<Comparison> advice{};
    std::vector<Comparison> what_ifs{};  // one for each that was asked for
    std::optional<Saving> saving{};      // empty before a day; a sum leaves such deployments out
    std::set<Mark> marks{};
    // Empty in a sum of deployments.
    std::optional<double> setting{};
    std::optional<AdvisedStartup> advised_startup{};
    std::optional<backtest::Baselines> baselines{};
    std::optional<ChosenBaseline> chosen{};  // of the saving

    void add(const Summary&);
    [[nodiscard]] bool is_reliable() const;
    [[nodiscard]] bool is_advice_reliable() const;
};

// An hour that the history does not have is compared by its levels of need.
[[nodiscard]] Summary summarize(const ledger::Hours&, const backtest::History& = {},
                                const std::vector<WhatIf>& = {}, const ledger::KnownBaselines& = {});

}  // namespace dynaplan::estimate
