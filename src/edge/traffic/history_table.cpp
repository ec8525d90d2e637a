#include "traffic/history_table.hpp"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>

#include "wire/base/json_nearest.hpp"

namespace dynaplan::traffic {

namespace {

constexpr std::int64_t long_gap_s = 300;

bool is_plausible(double value) { return value >= 0.0 && value <= 1e9; }

// Removes the floating-point error of rate().
double without_rate_error(double value) { return std::round(value * 1e6) / 1e6; }

// The samples in this range span exactly one step.
std::string rate_per_target(const HistoryTable& table, const std::string& counter, Role role = Role::decode) {
    return table.metrics.counted_once("rate", counter, table.grid.step + table.metrics.scrape_interval, role);
}

std::string target_count_text(const std::set<std::string>& instances) {
    return std::to_string(instances.size()) + (instances.size() == 1 ? " target" : " targets");
}

// Adds up the requests of all targets. rate() is accurate for a step if the target was scraped at both ends
// of it. Any other step lies in a gap of that target, and the counter values around the gap decide what it
// holds.
class RequestColumn {
public:
    RequestColumn(RangeClient& client, HistoryTable& table)
        : client_{client},
          table_{table},
          m_{table.metrics},
          short_gap_{std::max<std::int64_t>(2, long_gap_s / table.grid.step)},
          steps_(static_cast<std::size_t>(table.grid.points)) {}

    Result<void> fill() {
        for (const auto stage :
             {&RequestColumn::find_gaps, &RequestColumn::read_sample_times, &RequestColumn::read_rates}) {
            if (auto done = (this->*stage)(); !done) return done;
        }
        for (const auto& [labels, target] : targets_) {
            for (const Gap& gap : target.gaps) {
                if (is_short(gap)) interpolate(gap);
            }
        }
        for (const auto& [labels, target] : targets_) {
            for (const Gap& gap : target.gaps) {
                if (!is_short(gap))
                    estimate_missed(std::string{wire::label(labels, "instance")}, target, gap);
            }
        }
        for (const Step& step : steps_) {
            const bool known = step.covered && !step.misses_too_much();
            table_.requests.push_back(known ? std::optional{without_rate_error(step.requests)}
                                            : std::nullopt);
        }
        warn();
        return {};
    }

private:
    // The sample in the last scrape interval before a point of the grid.
    struct Reading {
        std::int64_t point = 0;
        double count = 0.0;
        double age = 0.0;  // seconds before the point
    };
    // The steps after one reading, up to and including the next. The first gap of a target has no `before`.
    struct Gap {
        std::optional<Reading> before;
        Reading after;

        [[nodiscard]] bool is_continuous() const { return before && after.count >= before->count; }
    };
    struct Target {
        std::optional<Reading> last;
        std::vector<Gap> gaps;  // in time order
        double peak = 0.0;      // the most requests in one step
    };
    struct Step {
        bool covered = false;  // by at least one target
        double requests = 0.0;
        double missed = 0.0;

        [[nodiscard]] bool misses_too_much() const { return missed > std::max(0.05 * requests, 0.5); }
    };

    [[nodiscard]] bool is_short(const Gap& gap) const {
        return gap.before && gap.is_continuous() && gap.after.point - gap.before->point <= short_gap_;
    }

    // The short gap that ends at `point` or is the next to end after it.
    Gap* short_gap_from(Target& target, std::int64_t point) const {
        const auto gap =
            std::ranges::lower_bound(target.gaps, point, {}, [](const Gap& g) { return g.after.point; });
        return gap != target.gaps.end() && is_short(*gap) ? &*gap : nullptr;
    }

    // The steps of the period after `first`, up to and including `last`.
    std::span<Step> steps_between(std::int64_t first, std::int64_t last) {
        const auto position = [&](std::int64_t point) {
            return steps_.begin() + std::clamp<std::int64_t>(point + 1, 0, table_.grid.points);
        };
        return {position(first), position(last)};
    }

    // Reads beyond both ends of the period, to see the short gaps that cross them.
    Result<void> read_with_margins(const std::string& promql,
                                   const std::function<void(Target&, std::int64_t, double)>& on_point) {
        const TimeGrid& grid = table_.grid;
        return client_.range(
            promql, {grid.start - short_gap_ * grid.step, grid.step, grid.points + 2 * short_gap_},
            [&](const wire::MetricLabels& labels, std::size_t point, double value) {
                if (std::isfinite(value))
                    on_point(targets_[labels], static_cast<std::int64_t>(point) - short_gap_, value);
            });
    }

    Result<void> find_gaps() {
        return read_with_margins(m_.counted_once("last_over_time", m_.counters.requests, m_.scrape_interval),
                                 [&](Target& target, std::int64_t point, double count) {
                                     const Reading reading{point, count};
                                     if (target.last && target.last->point == point - 1) {
                                         for (Step& step : steps_between(point - 1, point))
                                             step.covered = true;
                                     } else {
                                         target.gaps.push_back({target.last, reading});
                                         has_short_gaps_ = has_short_gaps_ || is_short(target.gaps.back());
                                     }
                                     target.last = reading;
                                 });
    }

    Result<void> read_sample_times() {
        if (!has_short_gaps_) return {};
        return read_with_margins("time()-max by(" + m_.target_labels + ")(timestamp(" + m_.counters.requests +
                                     "{" + m_.matchers + "}))",
                                 [&](Target& target, std::int64_t point, double age) {
                                     if (age < 0.0 || age > static_cast<double>(m_.scrape_interval)) return;
                                     if (Gap* gap = short_gap_from(target, point);
                                         gap && gap->after.point == point)
                                         gap->after.age = age;
                                     if (Gap* gap = short_gap_from(target, point + 1);
                                         gap && gap->before && gap->before->point == point)
                                         gap->before->age = age;
                                 });
    }

    Result<void> read_rates() {
        return client_.range(rate_per_target(table_, m_.counters.requests), table_.grid,
                             [&](const wire::MetricLabels& labels, std::size_t index, double rate) {
                                 const double requests = rate * static_cast<double>(table_.grid.step);
                                 if (!is_plausible(requests)) return;
                                 Target& target = targets_[labels];
                                 target.peak = std::max(target.peak, requests);
                                 const auto point = static_cast<std::int64_t>(index);
                                 const Gap* gap = short_gap_from(target, point);
                                 if (!(gap && gap->before && gap->before->point < point))
                                     steps_[index].requests += requests;
                             });
    }

    void interpolate(const Gap& gap) {
        const Reading before = gap.before.value_or(Reading{});
        const double length = static_cast<double>(gap.after.point - before.point) +
                              (before.age - gap.after.age) / static_cast<double>(table_.grid.step);
        const double per_step = (gap.after.count - before.count) / length;
        if (!is_plausible(per_step)) return;
        for (Step& step : steps_between(before.point, gap.after.point)) {
            step.covered = true;
            step.requests += per_step;
        }
    }

    void estimate_missed(const std::string& instance, const Target& target, const Gap& gap) {
        const Reading before = gap.before.value_or(Reading{.point = -short_gap_ - 1});
        auto length = static_cast<double>(gap.after.point - before.point);
        double per_step = (gap.after.count - before.count) / length;
        if (!gap.is_continuous()) {
            if (gap.before && length > static_cast<double>(short_gap_)) restarted_.insert(instance);
            // The counter started at 0 at an unknown time. Take the shortest time in which it could reach its
            // value.
            if (target.peak == 0.0 || gap.after.count <= target.peak * static_cast<double>(short_gap_))
                return;
            per_step = target.peak;
            length = std::min(length, gap.after.count / target.peak);
        }
        for (Step& step : steps_between(gap.after.point - std::llround(length), gap.after.point)) {
            step.missed += per_step;
            if (step.covered && step.misses_too_much()) unscraped_.insert(instance);
        }
    }

    void warn() {
        if (!unscraped_.empty())
            m_.warnings.push_back(
                target_count_text(unscraped_) + " served requests while not scraped, such as " +
                wire::in_quotes(*unscraped_.begin()) + "; traffic is unknown for that time");
        if (!restarted_.empty())
            m_.warnings.push_back(
                target_count_text(restarted_) +
                " returned with a reset counter after over 5 minutes without samples, such as " +
                wire::in_quotes(*restarted_.begin()) +
                "; traffic is too low if one kept serving in that time");
    }

    RangeClient& client_;
    HistoryTable& table_;
    HistoryMetrics& m_;
    std::int64_t short_gap_;  // the most steps to interpolate
    std::vector<Step> steps_;
    std::map<wire::MetricLabels, Target> targets_;
    bool has_short_gaps_ = false;
    std::set<std::string> unscraped_;
    std::set<std::string> restarted_;
};

// A target that stays down may have served requests, or may have been stopped without leaving the target
// list.
Result<void> warn_of_down_targets(RangeClient& client, HistoryTable& table) {
    HistoryMetrics& m = table.metrics;
    const TimeGrid grid{table.grid.start, long_gap_s, table.grid.points * table.grid.step / long_gap_s};
    if (grid.points == 0) return {};
    std::set<std::string> down;
    auto done =
        client.range("count by(instance)(up==0 and on(job,instance)(count_over_time(" +
                         m.window(m.counters.requests, 2 * long_gap_s + 1) + ") unless count_over_time(" +
                         m.window(m.counters.requests, long_gap_s) + ")))",
                     grid, [&](const wire::MetricLabels& target, std::size_t, double) {
                         down.emplace(wire::label(target, "instance"));
                     });
    if (!down.empty())
        m.warnings.push_back("Prometheus could not scrape " + target_count_text(down) +
                             " for over 5 minutes, such as " + wire::in_quotes(*down.begin()) +
                             "; traffic is too low if one kept serving and was not scraped again");
    return done;
}

Result<void> read_mean_length(RangeClient& client, const HistoryTable& table, const std::string& tokens,
                              const std::string& count, HistoryTable::Column& column) {
    column.resize(static_cast<std::size_t>(table.grid.points));
    return client.range(
        "sum(" + rate_per_target(table, tokens) + ")/sum(" + rate_per_target(table, count) + ")", table.grid,
        [&](const wire::MetricLabels&, std::size_t point, double value) {
            if (is_plausible(value)) column[point] = without_rate_error(value);
        });
}

// Weighted by tokens. In a disaggregated fleet, only the cache of the prefill engines saves work.
Result<void> read_hit_rate(RangeClient& client, HistoryTable& table) {
    const auto add_up = [&](const std::string& counter, std::optional<double>& total) {
        return client.range("sum(" + rate_per_target(table, counter, Role::prefill) + ")", table.grid,
                            [&](const wire::MetricLabels&, std::size_t, double rate) {
                                if (is_plausible(rate)) total = total.value_or(0.0) + rate;
                            });
    };
    const RequestCounters& c = table.metrics.counters;
    std::optional<double> hits;
    std::optional<double> lookups;
    if (auto done = add_up(c.cache_hits, hits); !done || !hits) return done;
    auto done = add_up(c.cache_lookups, lookups);
    if (hits && lookups && *lookups > 0.0) table.fleet.hit_rate = without_rate_error(*hits / *lookups);
    return done;
}

Result<void> fill_history_table(RangeClient& client, HistoryTable& table) {
    const RequestCounters& c = table.metrics.counters;
    return RequestColumn{client, table}
        .fill()
        .and_then([&] { return read_mean_length(client, table, c.input_tokens, c.input_count, table.isl); })
        .and_then([&] { return read_mean_length(client, table, c.output_tokens, c.output_count, table.osl); })
        .and_then([&] { return warn_of_down_targets(client, table); });
}

Result<HistoryTable> query_history_table(RangeClient& client, const HistoryQuery& query) {
    if (auto connected = client.connect(); !connected) return tl::unexpected{connected.error()};
    auto metrics = detect_history_metrics(client, query);
    if (!metrics) return tl::unexpected{metrics.error()};
    auto empty = empty_history_table(std::move(*metrics), query);
    if (!empty) return empty;
    HistoryTable table = std::move(*empty);
    if (auto filled = fill_history_table(client, table); !filled) return tl::unexpected{filled.error()};
    if (query.with_fleet) {
        if (auto read = read_hit_rate(client, table); !read) return tl::unexpected{read.error()};
        if (auto read = read_history_fleet(client, query, table); !read) return tl::unexpected{read.error()};
    }
    return table;
}

}  // namespace

Result<HistoryTable> empty_history_table(HistoryMetrics metrics, const HistoryQuery& query) {
    const std::int64_t scrape = metrics.scrape_interval;
    const std::int64_t step = (query.step + scrape - 1) / scrape * scrape;
    const std::int64_t points = (query.period.end - query.period.start) / step;
    if (points == 0) return failure("the period is shorter than one step of " + std::to_string(step) + " s");
    return HistoryTable{.metrics = std::move(metrics),
                        .grid = {query.period.end - points * step, step, points}};
}

Result<HistoryTable> read_history_table(RangeServer server, const HistoryQuery& query) {
    RangeClient client{std::move(server)};
    auto table = query_history_table(client, query);
    for (const std::string& warning : client.warnings()) {
        if (table) {
            table->metrics.warnings.push_back(warning);
        } else {
            table.error().message.append("; ").append(warning);  // it may be why data is missing
        }
    }
    return table;
}

}  // namespace dynaplan::traffic
