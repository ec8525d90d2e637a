// Days of ServeGen's request rates. They are means of 10 minutes, so a wander supplies the faster changes.
// Beyond Poisson noise, Azure's conversation trace deviates by about 20% for 400 s at a time, and Mooncake's
// by about 7%.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <stdexcept>
#include <utility>

#include "data/data_files.hpp"
#include "score/day.hpp"

namespace dynaplan::score {

namespace {

constexpr auto rates_per_day = static_cast<std::size_t>(day_s / unattended::recorded_interval_s);

struct RateColumn {
    std::string name;
    std::vector<double> rates;
};

// The first `columns` columns after the time, of a file with at least `least_rows` rows below its header.
std::vector<RateColumn> read_rates(const std::string& name, std::size_t columns, std::size_t least_rows) {
    const std::string file = "traces/servegen/" + name;
    const auto problem = [&](const std::string& what) {
        return std::runtime_error{
            fmt::format("{}: {}. Restore the file, or set DYNAPLAN_DATA to a complete copy of the data sets.",
                        (data::folder() / file).string(), what)};
    };
    const auto rows = data::rows_of(file);
    if (rows.size() <= least_rows)
        throw problem(fmt::format("expected at least {} lines, found {}", least_rows + 1, rows.size()));
    std::vector<RateColumn> all(columns);
    for (std::size_t line = 0; line <= least_rows; ++line) {
        if (rows[line].size() <= columns)
            throw problem(
                fmt::format("line {} has {} of {} columns", line + 1, rows[line].size(), columns + 1));
        for (std::size_t i = 0; i < columns; ++i) {
            const std::string& cell = rows[line][i + 1];
            if (line == 0) {
                all[i].name = cell;
                continue;
            }
            double rate = 0.0;
            const auto [end, error] = std::from_chars(cell.data(), cell.data() + cell.size(), rate);
            if (error != std::errc{} || end != cell.data() + cell.size() || !std::isfinite(rate) ||
                rate < 0.0)
                throw problem(
                    fmt::format("line {}: {} must be a number of at least 0", line + 1, all[i].name));
            all[i].rates.push_back(rate);
        }
    }
    return all;
}

// As shares of their quantile.
std::vector<double> relative_to(double quantile, std::vector<double> rates) {
    std::vector<double> sorted = rates;
    std::ranges::sort(sorted);
    const double unit = sorted[std::min(
        sorted.size() - 1, static_cast<std::size_t>(quantile * static_cast<double>(sorted.size())))];
    for (double& rate : rates) rate = unit > 0.0 ? rate / unit : 0.0;
    return rates;
}

struct ProductionDay {
    const char* name;
    const char* model;  // names ServeGen's file
    std::size_t day;    // of that file, from 0
    double peak;        // replicas
    Wander wander;
    double startup_s;
    double slo_attainment;
};

constexpr std::array<ProductionDay, 6> production_days{{
    {"calm", "m-large", 2, 40.0, {}, 120.0, 99.0},
    {"wandering", "m-mid", 4, 40.0, {0.08, 120.0}, 120.0, 99.0},
    {"like-azure", "m-mid", 1, 20.0, {0.2, 400.0}, 120.0, 99.0},
    {"slow-start", "m-large", 8, 40.0, {0.08, 120.0}, 420.0, 99.0},
    {"small", "m-mid", 2, 8.0, {0.15, 300.0}, 300.0, 99.0},
    {"relaxed", "m-mid", 5, 30.0, {0.12, 300.0}, 240.0, 95.0},
}};

constexpr std::size_t tenants = 24;

Day tenant_day(std::size_t index, const RateColumn& tenant) {
    constexpr std::array sizes{3.0, 6.0, 12.0};  // the load at a tenant's 99th percentile, in turn
    return Day{sizes.at(index % sizes.size()), {0.08, 120.0}, 300.0}.following(
        relative_to(0.99, tenant.rates));
}

}  // namespace

std::vector<Load> second_week_loads() {
    constexpr std::size_t week_days = 7;
    constexpr std::size_t checked_every = 4;
    std::vector<Load> loads;
    for (const RateColumn& tenant :
         read_rates("tenants_14_days_10min.csv", tenants, 2 * week_days * rates_per_day)) {
        const std::size_t index = loads.size();
        const Day day = tenant_day(index, tenant).lasting(week_days * day_s, week_days * day_s);
        loads.push_back(second_week_of(tenant.name + "-week-2", day));
        loads.back().checked = index % checked_every == 0;
    }
    return loads;
}

std::vector<Load> tenant_loads() {
    constexpr std::size_t days = 5;
    std::vector<Load> loads;
    for (const RateColumn& tenant :
         read_rates("tenants_5_days_10min.csv", tenants, days * rates_per_day + 1)) {
        const Day day = tenant_day(loads.size(), tenant).lasting(day_s, (days - 1) * day_s);
        loads.push_back(load_of(tenant.name, day));
        loads.back().seeds = {1};
    }
    return loads;
}

std::vector<Load> small_tenant_loads() {
    constexpr std::size_t days = 3;
    constexpr std::size_t taken_every = 3;
    constexpr std::array peaks{1.3, 2.0, 2.8, 3.5};  // replicas at a tenant's 99th percentile, in turn
    const auto all = read_rates("tenants_5_days_10min.csv", tenants, days * rates_per_day + 1);
    std::vector<Load> loads;
    for (std::size_t i = 1; i < all.size(); i += taken_every) {
        loads.push_back(small_tenant_days(all[i].name + "-small", relative_to(0.99, all[i].rates),
                                          peaks.at(loads.size() % peaks.size())));
        loads.back().checked = loads.size() <= 2;
    }
    return loads;
}

std::vector<Load> production_loads() {
    constexpr std::size_t unscored_rates = rates_per_day / 4;
    std::vector<Load> loads;
    for (const ProductionDay& p : production_days) {
        const std::size_t first = p.day * rates_per_day;
        const std::string file = fmt::format("language_{}_aggregate_10min.csv", p.model);
        std::vector<double> rates =
            read_rates(file, 1, first + unscored_rates + rates_per_day + 1).front().rates;
        rates.erase(rates.begin(), rates.begin() + static_cast<std::ptrdiff_t>(first));
        Day day{p.peak, p.wander, p.startup_s};
        day.following(relative_to(1.0, std::move(rates))).lasting(day_s / 4.0, day_s);
        day.deployment.slo_attainment = p.slo_attainment;
        loads.push_back(load_of(p.name, day));
    }
    return loads;
}

}  // namespace dynaplan::score
