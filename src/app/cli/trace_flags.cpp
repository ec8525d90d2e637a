#include "app/cli/trace_flags.hpp"

#include <CLI/CLI.hpp>

namespace dynaplan::app {

void add_trace_flags(CLI::App& command, wire::RequestTraceOptions& options) {
    constexpr const char* advanced = "Advanced options";
    const auto add = [&](const char* name, auto& value, const char* type, const char* help) {
        command.add_option(name, value, help)->type_name(type)->group(advanced);
    };
    add("--columns", options.columns, "ROLE=NAME,...",
        "Trace columns for time, date, requests or rate, isl or isl_total, and osl or osl_total");
    add("--time-unit", options.time_unit, "UNIT",
        "Unit of numeric trace times: s, ms, us, ns, min, h or days");
    add("--separator", options.separator, "CHAR", "Field separator of the trace: one character, or tab");
    add("--decimal", options.decimal, "MARK", "Decimal mark of the trace: point or comma");
    add("--date-order", options.date_order, "ORDER", "Order of dates such as 04/05/2026: dmy, mdy or ymd");
    add("--header-line", options.header_line, "N",
        "Line of the trace's header; with 0, columns are named 1, 2, 3, ...");
    add("--row-seconds", options.row_seconds, "SECONDS",
        "Period over which the requests of a trace row arrive, or the Prometheus step");
    command
        .add_flag("--keep-outliers", options.keep_outliers,
                  "Keep trace rows whose time is far from all others")
        ->group(advanced);
    command
        .add_flag("--skip-bad-rows", options.skip_bad_rows,
                  "Continue when more than 1 % of trace rows are unusable")
        ->group(advanced);
}

void add_history_flags(CLI::App& command, HistoryOptions& options) {
    command
        .add_option("--period", options.period,
                    "History to read from Prometheus: 7d, 7d/END or START/END (default: 1d)")
        ->type_name("PERIOD");
    command
        .add_option("--selector", options.selector, "Label matchers for Prometheus, such as model_name=llama")
        ->type_name("MATCHERS");
}

}  // namespace dynaplan::app
