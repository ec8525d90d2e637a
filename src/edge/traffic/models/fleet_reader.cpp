#include "traffic/models/fleet_reader.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "traffic/models/history_models.hpp"

namespace dynaplan::traffic {

float& GridValues::at(std::size_t point) {
    constexpr float none = std::numeric_limits<float>::quiet_NaN();
    if (values_.empty()) first_ = point;
    if (point < first_) {
        values_.insert(values_.begin(), first_ - point, none);
        first_ = point;
    }
    if (point >= end()) values_.resize(point - first_ + 1, none);
    return values_[point - first_];
}

void GridValues::raise(std::size_t point, double value) {
    float& own = at(point);
    own = std::fmax(own, static_cast<float>(value));
}

void GridValues::add(std::size_t point, double value) {
    float& own = at(point);
    own = std::fmax(own, 0.0F) + static_cast<float>(value);
}

void GridValues::fill_gaps(std::size_t longest) {
    for (std::size_t last = 0, i = 1; i < values_.size(); ++i) {
        if (std::isnan(values_[i])) continue;
        for (std::size_t gap = last + 1; gap < i && i - last - 1 <= longest; ++gap)
            values_[gap] = values_[last];
        last = i;
    }
}

// Not all metrics of a page have the same labels, so it is the page that agrees in the most and differs in
// none.
const HistoryPage* FleetReader::page_of(const wire::MetricLabels& labels) const {
    const auto [known, is_new] = known_pages.try_emplace(page_labels(labels), nullptr);
    if (!is_new) return known->second;
    std::size_t most = 0;
    for (const HistoryPage& page : model.pages) {
        std::size_t equal = 1;
        const bool agrees = std::ranges::all_of(page.labels, [&](const auto& own) {
            const auto other = labels.find(own.first);
            equal += other != labels.end() ? 1U : 0U;
            return other == labels.end() || other->second == own.second;
        });
        if (agrees && equal > most) {
            known->second = &page;
            most = equal;
        }
    }
    return known->second;
}

std::set<std::string> FleetReader::prefixes() const {
    std::set<std::string> all;
    for (const HistoryPage& page : model.pages) {
        for (const std::string& counter : page.counters)
            all.insert(counter.substr(0, counter.find_first_of(":_") + 1));
    }
    return all;
}

std::string FleetReader::rate_of(const std::string& counter, std::int64_t step_s) const {
    return "rate(" + range_of(counter, matchers, step_s + scrape_s) + ")";
}

std::string FleetReader::last_of(const std::string& gauge) const {
    return "last_over_time(" + range_of(gauge, matchers, grid.step) + ")";
}

Result<void> FleetReader::read(const std::string& promql, ByServer& to) const {
    constexpr double most = 1e12;
    constexpr std::size_t failed_scrape_points = 2;  // the rates before and after it lack a sample
    std::map<std::pair<std::size_t, std::string>, GridValues> parts;
    auto done = client.series(promql, grid, [&](const wire::MetricLabels& labels, const GridPoints& points) {
        const HistoryPage* page = page_of(labels);
        if (page == nullptr) return;
        const std::string rank = values_of(labels, LabelMeaning::rank);
        to[page->server].page = page;
        to[page->server].ranks.insert(rank);
        GridValues& part = parts[{page->server, rank + '\n' + values_of(labels, LabelMeaning::part)}];
        for (const auto& [point, value] : points) {
            if (value >= 0.0 && value < most) part.raise(point, value);
        }
    });
    std::map<std::size_t, GridValues> sums;
    for (auto& [key, part] : parts) {
        GridValues& sum = sums[key.first];
        part.fill_gaps(failed_scrape_points);
        std::exchange(part, {}).for_each([&](std::size_t point, double value) { sum.add(point, value); });
    }
    for (const auto& [server, sum] : sums) {
        GridValues& own = to[server].sum;
        sum.for_each([&](std::size_t point, double value) { own.raise(point, value); });
    }
    return done;
}

}  // namespace dynaplan::traffic
