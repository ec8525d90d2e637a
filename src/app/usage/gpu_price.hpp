// The price of a GPU for an hour.
#pragma once

#include <optional>
#include <string_view>

#include "app/config/config_app.hpp"
#include "budget/quotas.hpp"
#include "core/text.hpp"

namespace dynaplan::app {

// What the nodes of a workload's pods say of its GPUs, as means.
struct GpusOnNodes {
    double share = 1.0;             // of an installed GPU, for each unit that a pod requests
    std::optional<double> price{};  // of an installed GPU
};

// `type` is as a pod selects it or a node is labelled, and matches the names as in gpu_budgets.
[[nodiscard]] inline std::optional<double> gpu_price_of(const PriceConfig& price, std::string_view type) {
    budget::Quotas listed;
    for (const auto& [name, text] : price.gpu_types) listed.types.push_back({name});
    const auto found = price.gpu_types.find(budget::listed_type(listed, type));
    return found != price.gpu_types.end() ? parse_exact<double>(found->second) : price.gpu;
}

}  // namespace dynaplan::app
