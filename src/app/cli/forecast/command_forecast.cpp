#include "app/cli/forecast/command_forecast.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <ctime>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "app/cli/commands.hpp"
#include "app/config/config_load.hpp"
#include "app/input/files.hpp"
#include "app/input/traffic_history.hpp"
#include "core/fields/config_field.hpp"
#include "core/plural.hpp"
#include "forecast/backtest.hpp"
#include "observe/report_page.hpp"

namespace dynaplan::app {

namespace {

// One predictor on one trace.
struct ForecastTrial {
    std::string predictor;
    forecast::BacktestScore score;
    double ms_per_forecast = 0.0;
    nlohmann::ordered_json forecasts;  // where a page is wanted
};

std::vector<double> values_of(const std::vector<Traffic>& windows, const std::string& series) {
    std::vector<double> values;
    for (const Traffic& t : windows) {
        // As the planner takes them: lengths have no value where nobody came.
        if (series == "num_req") {
            values.push_back(t.num_req);
        } else if (t.num_req > 0.0) {
            values.push_back(series == "isl" ? t.isl : t.osl);
        }
    }
    return values;
}

// The first quarter is only learnt from.
ForecastTrial try_predictor(const std::string& predictor, const std::vector<double>& values,
                            const ForecastOptions& a, Progress& progress) {
    PlannerConfig config = config_of(Preset::dynaplan);
    config.throughput_adjustment_interval = Seconds{a.interval_s};
    config.policy.forecast_study = ForecastStudy::when_asked;
    find_field("load_predictor")->set(config, predictor);
    const auto make = [&config](forecast::Studies) { return forecast::make_predictor(config); };
    forecast::Backtest test{values,
                            make,
                            {.horizon = a.horizon,
                             .quantile = a.quantile,
                             .first = static_cast<std::int64_t>(values.size()) / 4}};
    const std::clock_t begun = std::clock();  // of the processor: what neighbours take does not count
    auto told = nlohmann::ordered_json::array();
    while (!test.done() && !interrupted()) {
        test.step();
        if (a.html) told.push_back({test.told().index, test.told().middle, test.told().provisioned});
        progress.show(predictor, static_cast<std::uint64_t>(test.steps_done()),
                      static_cast<std::uint64_t>(test.steps()));
    }
    const double took_ms = 1000.0 * static_cast<double>(std::clock() - begun) / CLOCKS_PER_SEC;
    const auto steps = static_cast<double>(std::max<std::int64_t>(test.steps_done(), 1));
    return {predictor, test.score(), took_ms / steps, std::move(told)};
}

std::string horizon_text(const ForecastOptions& a) {
    return fmt::format("{} of {:g} s ahead", pluralized(a.horizon, "window"), a.interval_s);
}

// The traffic that came, beside what each predictor had said. The page is that of the report, with a script
// of its own (observe/page/forecast.js).
Result<void> write_page(const std::vector<ForecastTrial>& rows, const std::vector<double>& values,
                        const ForecastOptions& a, const TraceTotals& totals) {
    nlohmann::ordered_json data{
        {"values", values},
        {"interval_s", a.interval_s},
        {"quantile", a.quantile},
        {"about", a.series + " of " + a.trace + ", " + horizon_text(a) + "; " + totals.text()},
        {"unit", a.series == "num_req" ? "requests" : "tokens"}};
    for (const ForecastTrial& r : rows) {
        const std::string about =
            fmt::format("MAPE {:.1f} %; {:.1f} % of actual values were at or below the p{:g} forecast",
                        100.0 * r.score.mape, 100.0 * r.score.coverage, 100.0 * a.quantile);
        data["predictors"].push_back({{"name", r.predictor}, {"about", about}, {"forecasts", r.forecasts}});
    }
    const std::string text = data.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
    return write_in_place(*a.html, observe::report_page(text));
}

std::string text(const std::vector<ForecastTrial>& rows, const ForecastOptions& a) {
    const auto best =
        std::ranges::min_element(rows, {}, [](const ForecastTrial& r) { return r.score.pinball(); });
    std::string out = fmt::format("{:<10} {:>8} {:>12} {:>9} {:>10} {:>10} {:>12}\n", "predictor", "MAPE",
                                  fmt::format("P{:g} loss", a.quantile * 100.0), "coverage", "over", "under",
                                  "ms/forecast");
    for (const ForecastTrial& r : rows) {
        out += fmt::format("{:<10} {:>6.1f} % {:>12.4g} {:>7.1f} % {:>10.4g} {:>10.4g} {:>12.3f}{}\n",
                           r.predictor, r.score.mape * 100.0, r.score.pinball(), r.score.coverage * 100.0,
                           r.score.surplus, r.score.shortage, r.ms_per_forecast,
                           r.predictor == best->predictor && rows.size() > 1 ? "  <- lowest loss" : "");
    }
    out += fmt::format("{} forecasts of {}, {}\n", rows.front().score.evaluated, a.series, horizon_text(a));
    return out;
}

std::string json(const std::vector<ForecastTrial>& rows, const ForecastOptions& a,
                 const TrafficHistory& history) {
    nlohmann::ordered_json out{{"series", a.series},
                               {"interval_s", a.interval_s},
                               {"horizon", a.horizon},
                               {"quantile", a.quantile},
                               {"evaluated", rows.front().score.evaluated},
                               {"unknown_s", history.unknown.count()},
                               {"trace", history.totals.json<nlohmann::ordered_json>()}};
    for (const ForecastTrial& r : rows) {
        out["predictors"].push_back({{"predictor", r.predictor},
                                     {"mape", r.score.mape},
                                     {"pinball_loss", r.score.pinball()},
                                     {"covered", r.score.coverage},
                                     {"over", r.score.surplus},
                                     {"under", r.score.shortage},
                                     {"failed", r.score.failed},
                                     {"ms_per_forecast", r.ms_per_forecast},
                                     {"reason", ""}});
    }
    return out.dump() + "\n";
}

Result<AppConfig> prometheus_settings(const ForecastOptions& a) {
    if (!is_http_url(a.trace)) {
        if (a.config) return failure("--config requires a Prometheus URL");
        return AppConfig{};
    }
    const LoadedConfig loaded = load_config({a.config, {}, process_environment(), true});
    if (!loaded.ok()) return failure(fmt::format("{}", fmt::join(loaded.problems, "\n")));
    return loaded.config;
}

}  // namespace

int run_forecast(const ForecastOptions& a) {
    const Seconds interval{a.interval_s};
    const HistoryRequest request{a.trace, a.history, a.reader, interval};
    const auto config = check_history_request(request).and_then([&] { return prometheus_settings(a); });
    if (!config) return tell_failure("forecast", config.error().message, exit_code::usage);
    const auto into_windows = [&](RequestFiles rows) {
        return traffic_history_of(std::move(rows), interval, {});
    };
    const auto history = is_http_url(a.trace)
                             ? read_prometheus_history(request, *config).and_then(into_windows)
                             : read_traffic_history(a.trace, interval, {}, a.reader);
    if (!history) return tell_failure("forecast", history.error().message);
    tell_lines("", history->assumptions);
    tell_lines("warning: ", history->remarks());
    tell_lines("", {history->totals.text(), history->summary()});
    const std::vector<double> values = values_of(history->traffic.windows, a.series);
    constexpr std::size_t values_least = 16;
    if (values.size() < values_least)
        return tell_failure(
            "forecast",
            fmt::format(
                "too few windows ({}, at least {} required); use a longer trace or a shorter --interval",
                values.size(), values_least));
    watch_interrupt();
    Progress progress;
    std::vector<ForecastTrial> rows;
    for (const std::string& name : tested_predictors) {
        if (a.predictor == "all" || a.predictor == name)
            rows.push_back(try_predictor(name, values, a, progress));
        if (interrupted()) return exit_code::interrupted;
    }
    progress.clear();
    if (const auto written = a.html ? write_page(rows, values, a, history->totals) : Result<void>{}; !written)
        return tell_failure("forecast", written.error().message);
    print_output(a.json ? json(rows, a, *history) : text(rows, a));
    return exit_code::done;
}

}  // namespace dynaplan::app
