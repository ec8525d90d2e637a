#include "score/load.hpp"

#include <fmt/format.h>
#include <zlib.h>

#include <algorithm>
#include <iterator>

namespace dynaplan::score {

namespace {

template <auto first, auto second>
std::vector<Load> both() {
    std::vector<Load> loads = first();
    std::ranges::move(second(), std::back_inserter(loads));
    return loads;
}

}  // namespace

const std::vector<LoadClass>& load_classes() {
    static const std::vector<LoadClass> classes{{"second-week", second_week_loads, true},
                                                {"tenants", tenant_loads, true},
                                                {"production", production_loads, true},
                                                {"nodes", node_loads, true},
                                                {"wandering", wandering_days},
                                                {"smooth", smooth_hours},
                                                {"small", both<small_hours, small_days>},
                                                {"disaggregated", disaggregated_hours},
                                                {"scraped", scraped_hours},
                                                {"curves", curve_loads, true},
                                                {"abrupt", abrupt_hours},
                                                {"bursts", both<bursty_hours, bursty_days>},
                                                {"engines", engine_hours},
                                                {"limits", both<limited_hours, symptom_days>},
                                                {"upgrades", upgrade_days},
                                                {"changes", change_days},
                                                {"late-acknowledgement", late_acknowledgement_hours},
                                                {"lost-replicas", lost_replica_hours},
                                                {"small-models", small_model_days},
                                                {"small-tenants", small_tenant_loads, true},
                                                {"evictions", eviction_days},
                                                {"hidden-limit", hidden_limit_days},
                                                {"prefix-cache", prefix_cache_days},
                                                {"pools", pool_days},
                                                {"budgets", budget_days},
                                                {"batch", short_batch_days, true},
                                                {"long-batch", long_batch_days, true},
                                                {"deadlines", deadline_days, true},
                                                {"disturbances", seeded_loads}};
    return classes;
}

std::string exact_text(const Figures& figures) {
    return fmt::format("{} {} {}", figures.attainment, figures.cost, figures.starts);
}

std::string digest_of(std::string_view text) {
    return fmt::format("{:08x}", crc32_z(0, reinterpret_cast<const Bytef*>(text.data()), text.size()));
}

}  // namespace dynaplan::score
