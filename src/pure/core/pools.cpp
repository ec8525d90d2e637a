#include "core/pools.hpp"

#include <algorithm>

#include "core/text.hpp"

namespace dynaplan {

std::optional<Replicas> count_of(const PoolCounts& counts, std::string_view name) {
    const auto found = std::ranges::find(counts, name, &PoolCount::name);
    return found == counts.end() ? std::nullopt : std::optional{found->replicas};
}

std::string_view to_string(PoolReason reason) {
    return enum_name(reason,
                     {"cheapest", "not_needed", "fallback", "unavailable", "leaving", "bridge", "loss_cover",
                      "loss_limit", "probe", "minimum", "maximum", "budget", "too_slow"});
}

}  // namespace dynaplan
