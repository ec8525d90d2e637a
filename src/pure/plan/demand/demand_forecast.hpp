// What traffic is expected: requests, ISL and OSL, each with a predictor of its own, and the busiest window
// until capacity that is ordered now has started.
//
// `forecast_quantile` asks for the number of requests that is not exceeded with that probability; lengths
// stay at their most likely values, since all three at once would add up to a window that hardly ever comes.
//
// Studies (forecast/base/predictor.hpp) are done apart under `policy.forecast_study: apart`: studies_due()
// names the series that want one, whoever runs the planner has it done on state_of() by study(), in another
// thread if he likes, hands the result to hand_in() and then feeds SeriesStudied. Where there is no result,
// or the predictor has moved on since, studied() does the work itself: a study follows from its predictor's
// state alone, so that a replay, which has only the event, ends in the same state.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/config.hpp"
#include "core/event.hpp"
#include "core/result.hpp"
#include "core/traffic.hpp"
#include "forecast/outlook.hpp"

namespace dynaplan::plan {

class DemandForecast {
public:
    struct Window {
        double num_req = 0.0;
        double isl = 0.0;
        double osl = 0.0;
        std::int64_t ahead = 1;  // so many windows after the latest one
    };
    struct Interval {
        double low = 0.0;
        double high = 0.0;
    };

    explicit DemandForecast(const PlannerConfig&);

    // The values of one window; the idle zeros after end_warm_up() are skipped again.
    void add(double num_req, double isl, double osl);
    void add_idle() { outlook(Series::num_req).add(0.0); }  // lengths keep their last values
    void end_warm_up();

    // The window with the most requests among the next `windows` (>= 1); empty where a predictor fails.
    [[nodiscard]] std::optional<Window> busiest(std::int64_t windows);

    // Between which numbers of requests eight of ten windows lie that are so far ahead.
    [[nodiscard]] Interval interval(std::int64_t ahead);

    // The most recent values of a series, oldest first. Idle windows add no lengths.
    [[nodiscard]] std::span<const double> history(Series s) const { return outlook(s).history(); }
    // The same as windows of this length.
    [[nodiscard]] std::vector<Traffic> past_traffic(Seconds interval) const;

    [[nodiscard]] std::vector<Series> studies_due() const;
    [[nodiscard]] std::string state_of(Series);
    // False, and not taken, when the predictor is not in the state `from` any more.
    bool hand_in(Series, std::string_view from, std::string studied_state);
    void studied(Series);

    // Call this before loading the state of the predictor `auto` (forecast/stored_mix.hpp).
    void expect_stored_mix(const PlannerConfig&);

    template <class Archive>
    void archive(Archive& a) {
        for (forecast::Outlook& o : outlooks_) o.archive(a);
    }

private:
    [[nodiscard]] forecast::Outlook& outlook(Series s) { return outlooks_[static_cast<std::size_t>(s)]; }
    [[nodiscard]] const forecast::Outlook& outlook(Series s) const {
        return outlooks_[static_cast<std::size_t>(s)];
    }

    struct Studied {
        std::string from;
        std::string state;
    };

    std::optional<double> quantile_;
    std::vector<forecast::Outlook> outlooks_;  // by Series
    std::vector<Studied> handed_in_;           // by Series; not part of the state
};

// The long work of a predictor of this configuration: state_of() in, what hand_in() takes out. A pure
// function for any thread; fails for a state of another configuration.
Result<std::string> study(const PlannerConfig&, std::string_view state);

}  // namespace dynaplan::plan
