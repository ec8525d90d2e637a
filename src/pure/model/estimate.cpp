#include "model/estimate.hpp"

#include <algorithm>

namespace dynaplan::model {

double clamp_kv_hit_rate(std::optional<double> rate) {
    constexpr double kv_hit_rate_max = 0.95;
    if (!rate || std::isnan(*rate)) return 0.0;
    return std::clamp(*rate, 0.0, kv_hit_rate_max);
}

double tokens_per_pass(std::optional<double> accept_length, std::optional<std::int64_t> speculative_nextn) {
    if (!accept_length || !std::isfinite(*accept_length)) return 1.0;
    const double measured = std::max(1.0, *accept_length);
    return speculative_nextn ? std::min(measured, static_cast<double>(*speculative_nextn) + 1.0) : measured;
}

}  // namespace dynaplan::model
