// Tunes the scaling of one role. Every candidate scales a shadow fleet through the measured load, and the
// cheapest one that met the error budget scales the real fleet.
#pragma once

#include <optional>

#include "backtest/candidates.hpp"
#include "backtest/incidents.hpp"
#include "backtest/load_record.hpp"
#include "backtest/relief.hpp"
#include "backtest/usual_cost.hpp"

namespace dynaplan::backtest {

// A measured time of the real fleet. Loads are in replicas.
struct Interval {
    double end = 0.0;  // in seconds, from any origin
    double seconds = 0.0;
    double load = 0.0;
    forecast::Forecasts forecasts{};  // at its end
    double ready = 0.0;
    std::optional<double> missed{};  // the share of its requests that more replicas would have served in time
    double served = 0.0;             // the part of the load that the engines worked on,
    double requests = 0.0;           // and its requests; 0 if they are not known
    std::optional<Outcomes> outcomes{};
};

// The tuning of a role that has no history.
[[nodiscard]] Tuning usual_tuning(double usual_margin, double startup_s);

class Tuner {
public:
    void add(const Interval&, const Conditions&);
    // The unit of load has changed.
    void scale(double factor);
    // With the next interval, it learns again from its record without this period.
    void leave_out(double from, double until);
    [[nodiscard]] const LoadRecord& record() const { return record_; }

    // Empty until the first round.
    [[nodiscard]] const std::optional<Tuning>& tuning() const { return tuning_; }

    template <class Archive>
    void archive(Archive& a) {
        a(candidates_, open_, last_end_, now_, fresh_at_, rescaled_, all_.seconds, all_.work,
          all_.real_missed, incidents_, highest_, real_, load_factor_, chosen_, tuning_);
        a.added(cost_, record_, must_relearn_, relief_);
        if constexpr (Archive::reading) {
            if (!is_sound()) *this = {};
        }
    }

private:
    // Sums of the intervals that wait for a round, over their seconds.
    struct Open {
        bool fresh = false;
        double aged_s = 0.0;  // with the gaps
        double seconds = 0.0;
        double work = 0.0;
        double ready = 0.0;
        double judged_s = 0.0;
        double missed = 0.0;
        forecast::Forecasts highest{};  // the real fleet is sized for each interval
        template <class Archive>
        void archive(Archive& a) {
            a(fresh, aged_s, seconds, work, ready, judged_s, missed, highest.loads);
        }
    };

    // Returns whether the interval has completed a round.
    bool run_when_due(const Interval&, const Conditions&);
    void relearn(const Conditions&);
    void choose_tuning(const Conditions&);
    void describe_reserve(Tuning&, const Conditions&) const;
    void describe_corrections(Tuning&, const Conditions&) const;
    void run(const Open&, const Conditions&);
    void calibrate(const Open&, const Round&, const Conditions&);
    void follow_cost(const Interval&);
    [[nodiscard]] double allowed_misses(const Evidence&, const Conditions&) const;
    void choose(Evidence, const Conditions&);
    [[nodiscard]] Tuning describe(const Evidence&, const Conditions&) const;
    [[nodiscard]] bool is_sound() const;

    Candidates candidates_;
    Open open_;
    std::optional<double> last_end_;
    double now_ = 0.0;       // unlike the intervals' clock, it never goes back
    double fresh_at_ = 0.0;  // the first round after the last gap
    double rescaled_ = 1.0;  // since the last round
    Totals all_;
    Incidents incidents_;
    UsualCost cost_;
    LoadRecord record_;
    bool must_relearn_ = false;
    double highest_ = 0.0;      // of the level; it fades
    ShadowQueue real_;          // of the replicas that really were ready
    double load_factor_ = 1.0;  // makes that shadow miss as often as the real fleet does
    Relief relief_;
    Candidate chosen_;
    std::optional<Tuning> tuning_;
};

}  // namespace dynaplan::backtest
