// Reads one /metrics page of an inference server into quantities that do not depend on the engine.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "core/result.hpp"
#include "core/role.hpp"

namespace dynaplan::wire {

enum class Quantity : std::uint8_t {
    // Counters.
    passes,
    prefill_passes,  // not included in `passes`
    gpu_seconds,
    itl_count,
    itl_seconds,
    decode_tokens,
    requests,
    prompt_tokens,  // including cached ones
    computed_tokens,
    cached_tokens,
    prefill_seconds,  // summed over requests
    prefill_count,    // the requests that prefill_seconds covers
    queue_seconds,    // included in prefill_seconds
    // Gauges.
    running,
    waiting,
    deferred,    // included in `waiting`, but not for lack of capacity
    in_transit,  // neither running nor waiting for capacity, such as in a KV transfer
    kv_usage,    // 0 to 1
    kv_tokens,
    kv_capacity,
    context_length,
    accept_length,
    mean_batch,  // since the engine started
    longest_context,
};
inline constexpr auto counter_quantities = static_cast<std::size_t>(Quantity::running);
inline constexpr auto all_quantities = static_cast<std::size_t>(Quantity::longest_context) + 1;

struct Quantities {
    std::array<std::optional<double>, all_quantities> values{};
    [[nodiscard]] bool has(Quantity q) const { return values[static_cast<std::size_t>(q)].has_value(); }
    // 0 if absent.
    [[nodiscard]] double operator[](Quantity q) const {
        return values[static_cast<std::size_t>(q)].value_or(0.0);
    }
    void set(Quantity q, double value) { values[static_cast<std::size_t>(q)] = value; }
};

struct EngineTraits {
    std::string_view name;
    std::string_view prefix;  // of its metrics, without the colon
    std::string_view rank_label;
    std::string_view sequences_flag;  // the engine's own flags for its batch limits
    std::string_view tokens_flag;
    double stale_gauges_s = 0.0;  // how long the gauges can still show requests on an idle engine
    bool itl_at_end = false;      // ITL is counted only when a request ends
};

struct EnginePage {
    static constexpr std::size_t max_ranks = 1024;
    const EngineTraits* engine = nullptr;
    std::optional<Role> role;
    std::map<std::int64_t, Quantities> ranks;  // not empty
    Quantities shared;                         // counted for all ranks together
};

// Fails if the page is not from exactly one known engine, or lacks a series that the engine always has.
Result<EnginePage> parse_engine_page(std::string_view);

}  // namespace dynaplan::wire
