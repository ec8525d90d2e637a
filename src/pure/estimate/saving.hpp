// What the planner's fleet saved against the one that the user would have run instead.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string_view>

#include "backtest/baselines.hpp"
#include "estimate/period_series.hpp"
#include "ledger/baseline.hpp"

namespace dynaplan::estimate {

enum class BaselineSource : std::uint8_t { stated, before, smallest_fixed };
std::string_view to_string(BaselineSource);

// What a reader of the saving must know about its baseline.
enum class BaselineMark : std::uint8_t {
    seen_too_briefly,  // why the fleet that ran before is not the baseline
    no_rule_fits,
    roles_changed,
    limits_unknown,  // why the baseline is a range
    load_revised,
    misses_setting,
    sized_for_served,
    shortage_left_out
};
std::string_view to_string(BaselineMark);

// GPU-hours or money, of the same time for both fleets.
struct Amounts {
    double real = 0.0;
    double baseline = 0.0;
    double low = 0.0;  // these two differ from `baseline` only if it is in doubt
    double high = 0.0;

    [[nodiscard]] double saved() const { return baseline - real; }
    void add(const Amounts&);
};

// All its figures are sums, so that those of deployments add up.
struct Saving {
    double seconds = 0.0;  // of the amounts
    Amounts gpu_hours{};
    std::optional<Amounts> cost{};  // without what is paid for anyway
    // The rest is of all the time that the planner scaled, so that leaving out a shortage hides no miss.
    ledger::Totals scaled{};
    double baseline_in_time = 0.0;  // requests, like the next
    double best_hpa_in_time = 0.0;
    double best_hpa_gpu_s = 0.0;
    bool reliable = true;

    [[nodiscard]] bool is_range() const { return gpu_hours.low < gpu_hours.high; }
    void add(const Saving&);
};

struct ChosenBaseline {
    BaselineSource source = BaselineSource::smallest_fixed;
    ledger::Baseline rules{};  // the smallest fixed fleet has no role before a day
    std::set<BaselineMark> marks{};
    double seen_before_s = 0.0;
};

struct Judged {
    ChosenBaseline chosen;
    std::optional<Saving> saving{};  // empty before a day
};
// `scaled` is the planner's time, and `tuned` are its baselines.
[[nodiscard]] Judged judge_saving(const PeriodSeries& scaled, const backtest::Baselines& tuned,
                                  const ledger::KnownBaselines&);

}  // namespace dynaplan::estimate
