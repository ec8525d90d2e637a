// The command line of forecast.
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "app/cli/commands.hpp"
#include "app/cli/forecast/command_forecast.hpp"
#include "app/cli/trace_flags.hpp"

namespace dynaplan::app {

void add_forecast_command(CLI::App& app, int& exit_code) {
    CLI::App* forecast = app.add_subcommand("forecast", "Backtest the load predictors on a request trace");
    const auto a = std::make_shared<ForecastOptions>();
    std::vector<std::string> names = tested_predictors;
    names.emplace_back("all");
    forecast->add_option("TRACE", a->trace, "Request trace: a file, glob, directory or Prometheus URL")
        ->required();
    add_history_flags(*forecast, a->history);
    forecast
        ->add_option("--config", a->config,
                     "Configuration to take Prometheus credentials and model_name from")
        ->type_name("FILE");
    forecast->add_option("--predictor", a->predictor, "Predictor to test")
        ->check(CLI::IsMember(names))
        ->capture_default_str();
    forecast->add_option("--series", a->series, "Series to forecast")
        ->check(CLI::IsMember({"num_req", "isl", "osl"}))
        ->capture_default_str();
    forecast->add_option("--interval", a->interval_s, "Window length in seconds")
        ->check(CLI::Range(1.0, 86'400.0))
        ->capture_default_str();
    forecast->add_option("--horizon", a->horizon, "Number of windows to forecast ahead")
        ->check(CLI::Range(std::int64_t{1}, std::int64_t{100}))
        ->capture_default_str();
    forecast->add_option("--quantile", a->quantile, "Forecast quantile to provision for")
        ->check(CLI::Range(0.01, 0.999))
        ->capture_default_str();
    forecast->add_flag("--json", a->json, "Print JSON");
    forecast->add_option("--html", a->html, "Write an HTML report of actual and forecast values")
        ->type_name("FILE");
    add_trace_flags(*forecast, a->reader);
    forecast->footer(
        "Each predictor sees the windows in order. The first quarter of the trace is not scored.\n"
        "Examples:\n"
        "  dynaplan forecast requests.csv --interval 60\n"
        "  dynaplan forecast requests.csv --html forecast.html\n"
        "  dynaplan forecast 'logs/**/*.jsonl.gz' --predictor arima --horizon 3 --json\n"
        "Exit codes: 0 success, 1 invalid trace, 2 invalid usage, 130 interrupted.\n"
        "See docs/concepts/forecasting.md and docs/reference/traces.md.");
    forecast->callback([a, &exit_code] { exit_code = run_forecast(*a); });
}

}  // namespace dynaplan::app
