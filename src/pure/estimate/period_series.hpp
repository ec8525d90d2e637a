// The steps of a period that one party sized, together with the ledger's sums of their hours.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "backtest/shadow_fleet.hpp"
#include "ledger/usage.hpp"

namespace dynaplan::estimate {

// The first and the last minutes of a day can be missing.
[[nodiscard]] bool is_under_a_day(double seconds);

enum class Detail : std::uint8_t {
    every_step,  // the default policy reacts within a minute, and misses more in longer steps
    by_length    // a series of more than two days has enough peaks in steps of a minute
};

class PeriodSeries {
public:
    // An hour of the planner that the history does not have gets coarse points.
    PeriodSeries(const ledger::Hours&, const backtest::History&, backtest::Control,
                 Detail = Detail::by_length);

    [[nodiscard]] const backtest::Series& series() const { return series_; }
    // The ledger's sums, of each hour as much as the series has of it.
    [[nodiscard]] ledger::Totals totals() const;
    // In replica-seconds; 0 without tokens.
    [[nodiscard]] double load_per_token(Role) const;
    // The course for an autoscaler that sees the load. If it follows the tokens, what it sees is scaled in
    // each hour to this load for a token. So is a coarse hour, whose load includes the planner's headroom.
    [[nodiscard]] backtest::Course course(Role, double load_factor, double load_per_token,
                                          bool follows_tokens) const;

private:
    struct HourSpan {
        std::size_t begin = 0;  // among the points, like the next
        std::size_t end = 0;
        ledger::Totals totals{};
        PerRole<double> work{};  // replica-seconds of the load
    };
    void close_hour(std::size_t begin, const ledger::Totals&);

    backtest::Series series_;
    std::vector<HourSpan> spans_;
};

}  // namespace dynaplan::estimate
