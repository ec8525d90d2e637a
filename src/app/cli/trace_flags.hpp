// Flags that override what the request trace reader detects.
#pragma once

#include "app/input/prometheus_history.hpp"
#include "wire/trace/request_options.hpp"

namespace CLI {
class App;
}

namespace dynaplan::app {

void add_trace_flags(CLI::App& command, wire::RequestTraceOptions& options);
void add_history_flags(CLI::App& command, HistoryOptions& options);

}  // namespace dynaplan::app
