// What the labels of an engine's series mean. Scrape configurations and collectors spell them differently.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "wire/metrics/metric_labels.hpp"

namespace dynaplan::traffic {

enum class LabelMeaning : std::uint8_t {
    other,
    cluster,
    name_space,
    pod,
    address,
    scraper,  // tells copies of a series apart, such as those of two jobs
    rank,     // the engine's own labels: data-parallel ranks serve requests of their own,
    shard,    // other ranks report the same requests,
    part      // and these divide a counter
};
[[nodiscard]] LabelMeaning meaning_of(std::string_view name);

struct NamedLabel {
    std::string name{};
    std::string value{};
};
// The label with this meaning, or an empty one. Behind a collector, that of the engine and never that of the
// collector's pod.
[[nodiscard]] NamedLabel find_label(const wire::MetricLabels&, LabelMeaning);

// Those that all series of one metrics page have in common.
[[nodiscard]] wire::MetricLabels page_labels(wire::MetricLabels);
// The values of the labels with this meaning, as one text.
[[nodiscard]] std::string values_of(const wire::MetricLabels&, LabelMeaning);

}  // namespace dynaplan::traffic
