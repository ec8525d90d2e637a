// What tells the series of a metric apart.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace dynaplan::wire {

using MetricLabels = std::map<std::string, std::string, std::less<>>;

// Empty for a label that is not there: to Prometheus the two are the same.
inline std::string_view label(const MetricLabels& labels, std::string_view name) {
    const auto place = labels.find(name);
    return place == labels.end() ? std::string_view{} : std::string_view{place->second};
}

}  // namespace dynaplan::wire
