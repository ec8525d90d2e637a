#include "explain/range_text.hpp"

#include "wire/base/figures.hpp"

namespace dynaplan::explain {

namespace {

std::string resource_of(Bottleneck bottleneck) {
    switch (bottleneck) {
        case Bottleneck::itl: return "the ITL target";
        case Bottleneck::ttft: return "the TTFT target";
        case Bottleneck::sequences: return "its maximum batch size";
        case Bottleneck::kv_cache: return "its KV cache";
        case Bottleneck::compute: break;
    }
    return "compute";
}

}  // namespace

std::string capacity_clause(const RoleWhy& y, const CapacityResult& capacity) {
    std::string out = "a replica is limited by " + resource_of(capacity.bottleneck);
    if (!y.engine_rps) return out;
    out += " to " + wire::brief(*y.engine_rps) + " requests/s";
    if (!capacity.extrapolated_from) return out;
    out += " (extrapolated from mean batches of up to " + wire::brief(*capacity.extrapolated_from);
    if (capacity.rps_min && capacity.rps_max)
        out += "; between " + wire::brief(*capacity.rps_min) + " and " + wire::brief(*capacity.rps_max);
    return out + ")";
}

std::string load_range(const RoleWhy& y) {
    constexpr double wide_factor = 1.3;
    if (!y.stages || !y.engine_rps) return "";
    const double load = y.stages->demand.load.value_or(0.0);
    const double least = y.stages->capacity.rps_min.value_or(0.0);
    const double most = y.stages->capacity.rps_max.value_or(0.0);
    if (!(least > 0.0) || most < wide_factor * least) return "";
    const double highest = load * *y.engine_rps / least;
    if (highest <= 1.0) return "";
    return "between " + wire::brief(highest * least / most) + " and " + wire::brief(highest) + " replicas";
}

}  // namespace dynaplan::explain
