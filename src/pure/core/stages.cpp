#include "core/stages.hpp"

#include <array>

#include "core/effect.hpp"

namespace dynaplan {

std::string_view to_string(DemandBasis basis) {
    constexpr auto names = std::to_array<std::string_view>(
        {"unknown", "idle", "measured", "saturation", "recurrence", "predictor", "traffic", "unserved"});
    return names[static_cast<std::size_t>(basis)];
}

std::string_view to_string(Bottleneck bottleneck) {
    constexpr auto names =
        std::to_array<std::string_view>({"compute", "itl", "ttft", "sequences", "kv_cache"});
    return names[static_cast<std::size_t>(bottleneck)];
}

std::string_view to_string(AttainmentSource source) {
    constexpr auto names = std::to_array<std::string_view>({"estimated", "measured", "unknown"});
    return names[static_cast<std::size_t>(source)];
}

std::string_view to_string(BreachKind kind) {
    constexpr auto names = std::to_array<std::string_view>({"ttft", "itl", "queue"});
    return names[static_cast<std::size_t>(kind)];
}

std::string_view to_string(ClampStage stage) {
    constexpr auto names =
        std::to_array<std::string_view>({"step", "guard", "minimum", "floor", "budget", "maximum"});
    return names[static_cast<std::size_t>(stage)];
}

}  // namespace dynaplan
