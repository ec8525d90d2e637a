// What a planner knows before its first event: the traffic that load_predictor_warmup_trace tells of, and the
// profile in profile_results_dir. A planner that continues from its journal with unchanged settings has both
// in its state.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "app/config/config_app.hpp"
#include "app/input/prometheus_history.hpp"
#include "core/result.hpp"
#include "core/traffic.hpp"
#include "plan/planner.hpp"
#include "profile/sweep.hpp"

namespace dynaplan::app {

struct WarmUp {
    std::vector<Traffic> windows;  // empty where no trace is configured
    std::optional<profile::PrefillSweep> prefill;
    std::optional<profile::DecodeSweep> decode;
    std::vector<std::string> remarks;   // what was read
    std::vector<std::string> warnings;  // what could not be used

    // Hands it to a planner before it starts or resumes.
    Result<void> give_to(plan::Planner&) const;
};

using HistoryReader = std::function<TraceResult<RequestFiles>(const HistoryRequest&, const AppConfig&)>;

// An error is one of the configuration (exit code 2); under `policy.warmup_trace: reference` it is a warning.
// Easy targets forecast nothing and read nothing.
// A failed Prometheus query is a warning. With a null `read_history`, a URL is only validated.
Result<WarmUp> read_warm_up(const AppConfig& config,
                            const HistoryReader& read_history = read_prometheus_history);

}  // namespace dynaplan::app
