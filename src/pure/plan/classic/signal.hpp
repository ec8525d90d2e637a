// The latencies that load scaling judges: TTFT of prefill work, ITL of decode work, each per engine.
//
// A signal answers for one engine at its present load. Milliseconds; nothing where the model does not answer.
#pragma once

#include <optional>
#include <span>

#include "core/tick.hpp"
#include "model/engine_model.hpp"

namespace dynaplan::plan {

// What the last readings of the traffic tell of the next request.
struct LastTraffic {
    double kv_hit_rate = 0.0;             // clamped
    std::optional<double> accept_length;  // tokens that a pass yields per request, as measured
};

// Everything an estimate reads besides the engine itself.
struct SignalInput {
    const model::EngineModel* model = nullptr;
    const Capabilities* capabilities = nullptr;  // of the role, where the engine has none of its own
    double kv_hit_rate = 0.0;                    // clamped
    double isl = 0.0;                            // tokens of the next prompt
    double tokens_per_pass = 1.0;                // output tokens of a request: above 1 with speculation

    // The next prompt is as long as the fleet's average share of a pass.
    static SignalInput of(const model::EngineModel&, const Capabilities&, const LastTraffic&);
};

using Estimate = std::optional<double> (*)(const SignalInput&, const EngineObservation&);

// The estimates of many engines, milliseconds: of how many, and between what.
struct EstimateRange {
    std::int64_t engines = 0;
    double largest = 0.0;
    double smallest = 0.0;
    double sum = 0.0;
};
using EstimateAll = EstimateRange (*)(const SignalInput&, std::span<const EngineObservation* const>);

enum class Latency : std::uint8_t { ttft, itl };

struct Signal {
    Latency latency{};
    Estimate estimate = nullptr;
    EstimateAll estimate_all = nullptr;
    bool needs_batched_tokens = false;
};

extern const Signal prefill_ttft;
extern const Signal agg_ttft;
extern const Signal decode_itl;
extern const Signal agg_itl;

}  // namespace dynaplan::plan
