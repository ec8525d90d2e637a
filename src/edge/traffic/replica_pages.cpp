#include "traffic/replica_pages.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

namespace dynaplan::traffic {

std::optional<PageRound::Outcome> PageRound::add(const port::ScrapeTarget& target, std::size_t page,
                                                 ScrapeResult result, const std::string& text, Seconds at) {
    slots_.resize(1 + target.more_urls.size());
    slots_.at(page) = {true, result, text, at};
    if (!std::ranges::all_of(slots_, &Slot::fresh)) return std::nullopt;
    // The replica is gone only if all of its servers are.
    const bool same = std::ranges::all_of(slots_, [&](const Slot& slot) { return slot.result == result; });
    Outcome outcome;
    for (std::size_t i = 0; i < slots_.size(); ++i) {
        Slot& slot = slots_[i];
        slot.fresh = false;
        outcome.pages.push_back({slot.text, slot.at});
        if (slot.result == ScrapeResult::ok || !outcome.error.empty()) continue;
        outcome.result = same ? result : ScrapeResult::failed;
        outcome.error = (i == 0 ? target.url : target.more_urls[i - 1]) + ": " + slot.text;
    }
    return outcome;
}

void join_pages(std::span<wire::EngineScrape> pages) {
    if (pages.size() < 2) return;
    wire::EngineScrape& whole = pages.front();
    std::vector<FpmArrived> reports;
    std::int64_t ranks = 0;
    for (wire::EngineScrape& page : pages) {
        for (FpmArrived& report : page.reports) {
            report.fpm.dp_rank =
                ranks + (std::ranges::find(page.ranks, report.fpm.dp_rank) - page.ranks.begin());
            reports.push_back(std::move(report));
        }
        ranks += std::ssize(page.ranks);
        if (&page == &whole) continue;
        whole.reset = whole.reset || page.reset;
        whole.asleep = whole.asleep || page.asleep;
        std::ranges::move(page.notices, std::back_inserter(whole.notices));
    }
    whole.reports = std::move(reports);
    whole.ranks.resize(static_cast<std::size_t>(ranks));
    std::iota(whole.ranks.begin(), whole.ranks.end(), std::int64_t{0});
}

}  // namespace dynaplan::traffic
