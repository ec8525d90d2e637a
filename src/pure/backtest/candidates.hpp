// Every way to scale a role that the policy considers, each with its own shadow fleet. A candidate is a
// forecast, a margin on it, a scale-down window and a minimum. Loads are in replicas.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "backtest/excess.hpp"
#include "backtest/shadow_fleet.hpp"
#include "forecast/load/patterns.hpp"

namespace dynaplan::backtest {

// What any candidate has to work with.
struct Conditions {
    double startup_s = 0.0;
    double error_budget = 0.0;  // the share of the requests that may miss
    double minimum = 0.0;
    double maximum = RoleTerms{}.maximum;
    double headroom = 0.0;                // as in RoleTerms
    double dead_band = 0.0;               // a scale-down needs room for this much more load
    double quick_replicas = 0.0;          // that a pool can add without a delay
    bool idle = false;                    // the role goes to its minimum without a window
    double usual_margin = 0.0;            // for a load about which nothing is known
    std::optional<double> utilization{};  // these three are settings; this one replaces the headroom
    std::optional<double> fixed_margin{};
    std::optional<double> fixed_window_s{};
};

// Indexes into the lists below.
struct Candidate {
    std::size_t forecast = 0;
    std::size_t window = 0;
    std::size_t margin = 0;
    std::size_t minimum = 0;  // 0: only that of the conditions

    bool operator==(const Candidate&) const = default;
    template <class Archive>
    void archive(Archive& a) {
        a(forecast, window, margin, minimum);
    }
};

inline constexpr std::array candidate_margins{0.0, 0.04, 0.08, 0.12, 0.16, 0.21, 0.27, 0.35, 0.47, 0.65};
inline constexpr std::array candidate_windows{1.0, 2.0, 5.0, 16.0};  // start-up times
inline constexpr std::size_t usual_window =
    1;  // a replica that is released for less time saves less than it risks
inline constexpr double longest_window_s = 7200.0;
// It has the widest forecast and a good margin, so what it misses is an incident.
inline constexpr Candidate ample{.forecast = forecast_kinds - 1, .window = usual_window, .margin = 3};

[[nodiscard]] double window_s_of(std::size_t window, double startup_s);

// The load between the scale-up and the scale-down threshold, so that noise does not cross both. `swing` is
// the standard deviation at a load of 1.
[[nodiscard]] double dead_band(double load, double swing);

// The time through which all shadow fleets run at once.
struct Round {
    double now = 0.0;  // at its end
    double seconds = 0.0;
    double kept = 1.0;        // the factor on the sums of earlier rounds,
    double rescaled = 1.0;    // and the part of it that is a change of the unit
    bool fresh = false;       // what came before is unknown, so each fleet has its replicas at once
    bool sets_aside = false;  // its misses; see Incidents
    bool overloaded = false;  // the real fleet
    double inherited = 0.0;   // ready replicas that each fleet has without having ordered them
    double load = 0.0;
    double demand = 0.0;  // as in Moment
    double load_factor = 1.0;
    forecast::Forecasts forecasts{};
    Totals totals{};  // of this round alone
};

// The part of the past that counts.
struct Evidence {
    double aside_share = 1.0;  // of the misses that are set aside
    // A minimum. Higher loads are over, so what happened at them is left out.
    std::optional<std::size_t> ceiling{};
    Totals totals{};  // of the rounds that count
};

class Candidates {
public:
    // Sums over the rounds, in replica-seconds but for the starts.
    struct Sums {
        double paid = 0.0;
        double missed = 0.0;
        double starts = 0.0;  // without the candidate's minimum
    };

    struct Reserve {
        double since_needed_s = 0.0;
        double lasts_s = 0.0;  // at most, if the load stays as it is
    };

    // Keeps minimums up to this load. A new one counts as if it had been in force for `past_s`.
    void fit_minimums(double highest, double past_s);
    void run(const Round&, const Conditions&);
    // The misses since the last call are set aside, or else are ordinary ones.
    void end_incident(bool stands_out);
    void count_what_is_aside();
    // The unit of load has changed. The sums follow with the next round's `kept`.
    void scale(double factor);
    // This share of the sums is now from after the last change of the unit.
    void settle(double share);
    // The same requests have come to need `factor` times the replicas. Each minimum takes over the past of
    // the one that served as many.
    void shift_minimums(double factor);

    [[nodiscard]] std::size_t minimums() const { return fleets_.size(); }
    [[nodiscard]] double minimum_of(std::size_t minimum) const;
    // The incidents that call for this minimum may still go on. Those that have come for an hour are expected
    // for two more, and those that have come for days, for days.
    [[nodiscard]] bool is_called_for(std::size_t minimum, double now) const;
    // Of a minimum that is called for.
    [[nodiscard]] Reserve reserve_of(std::size_t minimum, double now) const;
    // Leaves the loads that are over out of `all` rounds.
    [[nodiscard]] Evidence evidence(const Totals& all) const;
    // The fleet whose minimum is the ceiling differs from the others only at the loads below it. So its sums
    // are what all of them have from the loads above.
    [[nodiscard]] Sums sums_of(const Candidate& c, const Evidence& evidence = {}) const {
        const std::size_t rule = rule_of(c);
        Sums sums = fleets_[c.minimum].sums(rule, evidence.aside_share);
        sums.starts = static_cast<double>(starts_.at(rule));
        if (!evidence.ceiling) return sums;
        const Sums above = fleets_[*evidence.ceiling].sums(rule, evidence.aside_share);
        sums.paid += minimum_of(*evidence.ceiling) * evidence.totals.seconds - above.paid;
        sums.missed = std::max(0.0, sums.missed - above.missed);
        return sums;
    }
    [[nodiscard]] static double margin_of(std::size_t margin, double load_factor, const Conditions&);

    template <class Archive>
    void archive(Archive& a) {
        a(tracks_, starts_, fleets_, unit_);
        if constexpr (Archive::reading) {
            if (!is_sound()) *this = {};
        }
    }

private:
    static constexpr std::size_t track_count = forecast_kinds * candidate_windows.size();
    static constexpr std::size_t rule_count = track_count * candidate_margins.size();

    // The load that a forecast and a window keep replicas for. It is the same for all margins and minimums.
    struct Track {
        SlidingExtreme<std::greater<>> highest;
        SlidingExtreme<std::less<>> lowest;
        double wanted = 0.0;
        double started = 0.0;  // the replicas for this much are ready
        template <class Archive>
        void archive(Archive& a) {
            a(highest, lowest, wanted, started);
        }
    };
    // The shadow fleets of one minimum, by rule. Singles halve the size of a checkpoint.
    struct Fleets {
        double minimum = 0.0;
        std::optional<double> first_needed;  // the times at which it would have prevented an incident
        double last_needed = 0.0;
        std::vector<float> paid = std::vector<float>(rule_count);
        std::vector<float> missed = std::vector<float>(rule_count);
        std::vector<float> aside = std::vector<float>(rule_count);
        std::vector<float> waiting = std::vector<float>(rule_count);
        std::vector<float> running = std::vector<float>(rule_count);  // misses of the present incident
        std::optional<Excess> excess;  // empty if the load has never exceeded the minimum

        [[nodiscard]] Sums sums(std::size_t rule, double aside_share) const {
            return {static_cast<double>(paid[rule]),
                    static_cast<double>(missed[rule]) +
                        aside_share * static_cast<double>(aside[rule] + running[rule])};
        }
        template <class Archive>
        void archive(Archive& a) {
            a(minimum, first_needed, last_needed, paid, missed, aside, waiting);
            // Release 0.5.0 stored no pauses. Its loads are expected back for a weekend.
            constexpr double assumed_pause_s = 36.0 * 3600.0;
            if constexpr (Archive::reading) excess = Excess{.longest_pause_s = assumed_pause_s};
            std::vector<float> stored;  // most checkpoints fall between incidents
            if (std::ranges::any_of(running, [](float sum) { return sum != 0.0F; })) stored = running;
            a.added(stored, excess);
            if (Archive::reading && !stored.empty()) running = std::move(stored);
        }
    };
    // By rule, without a minimum.
    struct Counts {
        std::array<float, rule_count> paid{};
        std::array<float, rule_count> ready{};
    };

    [[nodiscard]] static std::size_t track_of(const Candidate& c) {
        return c.forecast * candidate_windows.size() + c.window;
    }
    [[nodiscard]] static std::size_t rule_of(const Candidate& c) {
        return track_of(c) * candidate_margins.size() + c.margin;
    }
    [[nodiscard]] Counts follow_forecasts(const Round&, const Conditions&);
    [[nodiscard]] double floor_of(std::size_t minimum, const Conditions&) const;
    [[nodiscard]] double called_for_s(std::size_t minimum, double now) const;
    [[nodiscard]] bool is_sound() const;

    std::array<Track, track_count> tracks_;
    std::array<float, rule_count> starts_{};
    std::vector<Fleets> fleets_{1};  // by rising minimum
    double unit_ = 1.0;              // of the minimums, in replicas
};

}  // namespace dynaplan::backtest
