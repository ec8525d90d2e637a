#include "backtest/candidates.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace dynaplan::backtest {

namespace {

double replicas_for(double load, const Conditions& c) {
    constexpr double rounding = 1e-6;
    const double exact = c.utilization ? load / *c.utilization : load + c.headroom * std::sqrt(load);
    return std::min(c.maximum, std::ceil(exact - rounding));
}

double next_minimum(double minimum) {
    constexpr double spacing = 1.2;
    return std::max(minimum + 1.0, std::floor(minimum * spacing));
}

// Loads that are only a little higher than the expected ones still show how high those can get.
constexpr double ceiling_room = 1.3;
constexpr std::size_t most_minimums = 32;  // reach about 450 replicas

}  // namespace

double window_s_of(std::size_t window, double startup_s) {
    const double least_startup_s = forecast::level_window_s / candidate_windows.at(usual_window);
    return std::clamp(candidate_windows.at(window) * std::max(startup_s, least_startup_s),
                      forecast::level_window_s, longest_window_s);
}

double dead_band(double load, double swing) {
    constexpr double swings = 1.5;      // the range of the level within a window
    constexpr double max_share = 0.25;  // of the load; more would keep a small role from ever shrinking
    return std::min(swings * swing * std::sqrt(load), max_share * load);
}

double Candidates::margin_of(std::size_t margin, double load_factor, const Conditions& conditions) {
    return conditions.fixed_margin.value_or(
        std::max(0.0, (1.0 + candidate_margins.at(margin)) * load_factor - 1.0));
}

double Candidates::minimum_of(std::size_t minimum) const {
    return std::round(fleets_[minimum].minimum * unit_);
}

// A minimum of 0 says that the first requests after a pause may wait.
double Candidates::floor_of(std::size_t minimum, const Conditions& c) const {
    const double own = c.idle && c.minimum <= 0.0 ? 0.0 : minimum_of(minimum);
    return std::max(c.minimum, std::min(own, c.maximum));
}

double Candidates::called_for_s(std::size_t minimum, double now) const {
    constexpr double least_patience_s = 2400.0;
    constexpr double patience_factor = 2.0;
    const Fleets& own = fleets_[minimum];
    if (!own.first_needed) return -1.0;
    return std::max(least_patience_s, patience_factor * (own.last_needed - *own.first_needed)) -
           (now - own.last_needed);
}

bool Candidates::is_called_for(std::size_t minimum, double now) const {
    return minimum == 0 || called_for_s(minimum, now) >= 0.0;
}

// It also ends when a ceiling comes to lie below it. That takes loads which are not exceeded now.
Candidates::Reserve Candidates::reserve_of(std::size_t minimum, double now) const {
    Reserve reserve{now - fleets_[minimum].last_needed, called_for_s(minimum, now)};
    for (std::size_t lowest = 1; lowest < minimum; ++lowest) {
        double until_over_s = 0.0;
        for (std::size_t i = lowest; i < minimum && fleets_[i].excess; ++i) {
            if (fleets_[i].excess->pause_s < std::max(forecast::level_window_s, reserve.since_needed_s / 2.0))
                break;
            until_over_s = std::max(until_over_s, fleets_[i].excess->expected_for_s());
            if (minimum_of(i) >= ceiling_room * minimum_of(lowest))
                reserve.lasts_s = std::min(reserve.lasts_s, until_over_s);
        }
    }
    return reserve;
}

Evidence Candidates::evidence(const Totals& all) const {
    Evidence evidence{.totals = all};
    std::optional<double> expected;
    for (std::size_t minimum = 1; minimum < fleets_.size() && fleets_[minimum].excess; ++minimum) {
        const Excess& excess = *fleets_[minimum].excess;
        if (excess.expected_for_s() >= 0.0) {
            expected.reset();
        } else if (!expected) {
            expected = minimum_of(minimum);
        }
        if (!expected || minimum_of(minimum) < ceiling_room * *expected) continue;
        evidence.ceiling = minimum;
        evidence.totals.add(excess.totals, -1.0);
        break;
    }
    return evidence.totals.seconds > 0.0 && all.work > 0.0 ? evidence : Evidence{.totals = all};
}

void Candidates::fit_minimums(double highest, double past_s) {
    constexpr double reach = 1.1;  // times the highest load, for its noise
    // The spare one keeps a minimum from coming and going.
    while (fleets_.size() > 3 && fleets_[fleets_.size() - 3].minimum * unit_ > reach * highest)
        fleets_.pop_back();
    while (fleets_.size() < most_minimums && fleets_.back().minimum * unit_ < reach * highest) {
        Fleets next = fleets_.back();
        next.first_needed.reset();
        next.minimum = next_minimum(next.minimum);
        for (float& paid : next.paid)
            paid = std::max(paid, static_cast<float>(next.minimum * unit_ * past_s));
        fleets_.push_back(std::move(next));
    }
}

Candidates::Counts Candidates::follow_forecasts(const Round& round, const Conditions& c) {
    Counts counts;
    for (std::size_t index = 0; index < track_count; ++index) {
        Track& track = tracks_.at(index);
        const double forecast = round.forecasts.loads.at(index / candidate_windows.size());
        const double window_s =
            c.idle ? 0.0
                   : c.fixed_window_s.value_or(window_s_of(index % candidate_windows.size(), c.startup_s));
        const double roomy = track.highest.add(forecast + c.dead_band, round.now, round.now - window_s);
        const double wanted = std::max(forecast, std::min(track.wanted, roomy));
        if (round.fresh)
            track = {.highest = std::move(track.highest), .lowest = {}, .wanted = wanted, .started = wanted};
        for (std::size_t margin = 0; margin < candidate_margins.size(); ++margin) {
            const std::size_t rule = index * candidate_margins.size() + margin;
            const double factor = 1.0 + margin_of(margin, round.load_factor, c);
            const double paid = replicas_for(factor * wanted, c);
            const double starts =
                wanted > track.wanted
                    ? std::max(0.0, paid - std::max(c.minimum, replicas_for(factor * track.wanted, c)))
                    : 0.0;
            starts_.at(rule) =
                static_cast<float>(round.kept * static_cast<double>(starts_.at(rule)) + starts);
            counts.paid.at(rule) = static_cast<float>(paid);
            counts.ready.at(rule) =
                static_cast<float>(std::max(round.inherited, replicas_for(factor * track.started, c)));
        }
        track.wanted = wanted;
        track.started = track.lowest.add(wanted, round.now, round.now - c.startup_s);
    }
    return counts;
}

void Candidates::run(const Round& round, const Conditions& c) {
    const Counts counts = follow_forecasts(round, c);
    // No candidate is better than another at what the maximum does not allow.
    const double demand = std::min(round.demand, c.maximum);
    // Once their queues are full, engines no longer see how high a burst is. They did at its beginning.
    const double peak = round.overloaded
                            ? std::max(demand, std::min(round.forecasts[ForecastKind::level], c.maximum))
                            : demand;
    const double ample_ready =
        std::max(c.minimum, static_cast<double>(counts.ready.at(rule_of(ample)))) + c.quick_replicas;
    const auto kept = static_cast<float>(round.kept);
    const auto seconds = static_cast<float>(round.seconds);
    for (std::size_t minimum = 0; minimum < fleets_.size(); ++minimum) {
        Fleets& own = fleets_[minimum];
        const auto floor = static_cast<float>(floor_of(minimum, c));
        if (minimum > 0 && std::min(demand, minimum_of(minimum)) > ample_ready &&
            peak > minimum_of(minimum - 1)) {
            own.first_needed = own.first_needed.value_or(round.now);
            own.last_needed = round.now;
        }
        const bool exceeded = demand > minimum_of(minimum);
        if (exceeded && !own.excess) own.excess.emplace();
        if (own.excess) {
            own.excess->pass(round.seconds, exceeded);
            own.excess->totals.fade(round.kept / round.rescaled, round.rescaled);
            if (exceeded) own.excess->totals.add(round.totals);
        }
        if (round.fresh) std::ranges::fill(own.waiting, 0.0F);
        // The compiler vectorizes these loops only one by one.
        for (std::size_t rule = 0; rule < rule_count; ++rule)
            own.paid[rule] = kept * own.paid[rule] + std::max(counts.paid.at(rule), floor) * seconds;
        for (std::vector<float>* sums : {&own.missed, &own.aside, &own.running}) {
            for (std::size_t rule = 0; rule < rule_count; ++rule) (*sums)[rule] *= kept;
        }
        for (std::size_t rule = 0; rule < rule_count; ++rule) {
            const double ready =
                static_cast<double>(std::max(counts.ready.at(rule), floor)) + c.quick_replicas;
            if (own.waiting[rule] <= 0.0F && demand <= ready) continue;
            ShadowQueue queue{static_cast<double>(own.waiting[rule])};
            (round.sets_aside ? own.running : own.missed)[rule] +=
                static_cast<float>(queue.serve(demand, ready, round.seconds) * round.load * round.seconds);
            own.waiting[rule] = static_cast<float>(queue.waiting);
        }
    }
}

void Candidates::end_incident(bool stands_out) {
    for (Fleets& own : fleets_) {
        std::vector<float>& sums = stands_out ? own.aside : own.missed;
        for (std::size_t rule = 0; rule < rule_count; ++rule)
            sums[rule] += std::exchange(own.running[rule], 0.0F);
    }
}

void Candidates::count_what_is_aside() {
    for (Fleets& own : fleets_) {
        for (std::size_t rule = 0; rule < rule_count; ++rule)
            own.missed[rule] += std::exchange(own.aside[rule], 0.0F);
    }
}

void Candidates::scale(double factor) {
    constexpr double largest_unit = 100.0;  // beyond it, the minimums would have no useful size left
    for (Track& track : tracks_) {
        track.highest.scale(factor);
        track.lowest.scale(factor);
        track.wanted *= factor;
        track.started *= factor;
    }
    unit_ = std::clamp(unit_ * factor, 1.0 / largest_unit, largest_unit);
}

void Candidates::settle(double share) { unit_ = std::pow(unit_, 1.0 - share); }

void Candidates::shift_minimums(double factor) {
    constexpr double slack = 0.1;  // replicas; the factor is not more exact
    const auto shifted = [&](std::size_t old) { return std::ceil(factor * minimum_of(old) - slack); };
    const std::size_t last = fleets_.size() - 1;
    std::vector<Fleets> fleets{fleets_.front()};
    std::size_t below = 0;  // the old minimums on either side of a new one
    std::size_t above = 0;
    while (fleets.size() < most_minimums && fleets.back().minimum < shifted(last)) {
        const double minimum = next_minimum(fleets.back().minimum);
        while (below < last && shifted(below + 1) <= minimum) ++below;
        while (above < last && shifted(above) < minimum) ++above;
        Fleets& own = fleets.emplace_back(fleets_[below]);
        own.minimum = minimum;
        own.first_needed = fleets_[above].first_needed;
        own.last_needed = fleets_[above].last_needed;
        if (above <= below) continue;
        const auto share = static_cast<float>((minimum - shifted(below)) / (shifted(above) - shifted(below)));
        for (std::size_t rule = 0; rule < rule_count; ++rule)
            own.paid[rule] = std::lerp(own.paid[rule], fleets_[above].paid[rule], share);
    }
    fleets_ = std::move(fleets);
    unit_ = 1.0;
}

bool Candidates::is_sound() const {
    return unit_ > 0.0 && !fleets_.empty() && std::ranges::all_of(fleets_, [](const Fleets& f) {
               return f.paid.size() == rule_count && f.missed.size() == rule_count &&
                      f.aside.size() == rule_count && f.waiting.size() == rule_count &&
                      f.running.size() == rule_count;
           });
}

}  // namespace dynaplan::backtest
