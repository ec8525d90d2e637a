// Reads metrics of one fleet from Prometheus, and counts each engine once. Blocks.
#pragma once

#include <cmath>
#include <map>
#include <string>
#include <vector>

#include "traffic/models/engine_fleets.hpp"
#include "traffic/range_client.hpp"

namespace dynaplan::traffic {

// Values at the points of a grid. It takes memory only from its first point to its last.
class GridValues {
public:
    // Keeps the higher value.
    void raise(std::size_t point, double value);
    void add(std::size_t point, double value);
    // Repeats the value before each gap of at most so many points.
    void fill_gaps(std::size_t longest);

    [[nodiscard]] bool has(std::size_t point) const {
        return point >= first_ && point < end() && !std::isnan(values_[point - first_]);
    }
    template <class Visit>
    void for_each(const Visit& visit) const {
        for (std::size_t point = first_; point < end(); ++point) {
            if (has(point)) visit(point, static_cast<double>(values_[point - first_]));
        }
    }

private:
    [[nodiscard]] std::size_t end() const { return first_ + values_.size(); }
    float& at(std::size_t point);

    std::size_t first_ = 0;
    std::vector<float> values_;  // NaN: none
};

struct FleetReader {
    struct ServerValues {
        const HistoryPage* page = nullptr;  // one of its pages
        GridValues sum{};                   // over its ranks
        std::set<std::string> ranks{};
    };
    using ByServer = std::map<std::size_t, ServerValues>;

    RangeClient& client;
    const HistoryModel& model;
    std::string matchers;
    TimeGrid grid;
    std::int64_t scrape_s = 0;
    mutable std::map<wire::MetricLabels, const HistoryPage*> known_pages{};

    // The page of a series of any metric, or none if the series is of another fleet.
    [[nodiscard]] const HistoryPage* page_of(const wire::MetricLabels&) const;
    // Those of the fleet's engines, such as "vllm:".
    [[nodiscard]] std::set<std::string> prefixes() const;
    // For the step that ends at a point of `grid`.
    [[nodiscard]] std::string rate_of(const std::string& counter, std::int64_t step_s) const;
    [[nodiscard]] std::string last_of(const std::string& gauge) const;
    // Raises the values in `to` to those of this query, so that two names of a metric count once.
    Result<void> read(const std::string& promql, ByServer& to) const;
};

}  // namespace dynaplan::traffic
