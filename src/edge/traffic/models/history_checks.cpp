#include "traffic/models/history_checks.hpp"

#include <algorithm>

#include "traffic/models/history_models.hpp"
#include "wire/base/json_nearest.hpp"

namespace dynaplan::traffic {

namespace {

std::set<std::string> counters_of(const HistoryModel& model) {
    std::set<std::string> all;
    for (const HistoryPage& page : model.pages) all.insert(page.counters.begin(), page.counters.end());
    return all;
}

// The first, the middle and the last one at which this counter has samples.
std::set<std::size_t> sampled_points(const HistoryModel& model, const std::string& counter) {
    std::set<std::size_t> all;
    for (const HistoryPage& page : model.pages) {
        if (!page.counters.contains(counter)) continue;
        for (const auto& [point, rate] : page.rates) all.insert(point);
    }
    return {*all.begin(), *std::next(all.begin(), std::ssize(all) / 2), *all.rbegin()};
}

}  // namespace

Result<std::int64_t> measure_scrape_interval(const FleetReader& reader) {
    constexpr std::size_t sure_intervals = 3;  // among fewer, a failed scrape looks like a longer interval
    constexpr std::int64_t longest_s = 600;
    std::int64_t sure = 0;
    std::int64_t unsure = 0;
    for (const std::string& counter : counters_of(reader.model)) {
        for (const std::size_t point : sampled_points(reader.model, counter)) {
            const auto raw = reader.client.samples(range_of(counter, reader.matchers, reader.grid.step),
                                                   reader.grid.time(static_cast<std::int64_t>(point)));
            if (!raw) return tl::unexpected{raw.error()};
            for (const wire::RangeSeries& series : raw->series) {
                std::vector<double> intervals;
                for (std::size_t i = 1; i < series.points.size(); ++i)
                    intervals.push_back(series.points[i].at - series.points[i - 1].at);
                if (intervals.empty() || reader.page_of(series.labels) == nullptr) continue;
                std::ranges::sort(intervals);
                std::int64_t& longest = intervals.size() >= sure_intervals ? sure : unsure;
                longest =
                    std::max<std::int64_t>({longest, 1, std::llround(intervals[(intervals.size() - 1) / 2])});
            }
        }
    }
    const std::int64_t interval = sure > 0 ? sure : unsure;
    if (interval > 0 && interval <= longest_s) return interval;
    return failure("its request counter has too few samples; it needs a scrape at least every 10 minutes");
}

// rate() takes each switch to a lower counter for a restart, and adds that whole counter. After a real
// restart, the counter is near 0.
Result<void> check_counter_resets(const FleetReader& reader, std::vector<std::string>& warnings) {
    constexpr double noticed_share = 0.25;  // of the requests
    FleetReader::ByServer restarting;
    FleetReader::ByServer switching;
    for (const std::string& counter : counters_of(reader.model)) {
        const std::string range = "(" + range_of(counter, reader.matchers, reader.grid.step) + ")";
        std::string often = "resets" + range + ">=4";
        auto done = reader.read(often, restarting);
        often.append(" and 2*min_over_time").append(range).append(">max_over_time").append(range);
        if (done && !restarting.empty()) done = reader.read(often, switching);
        if (!done) return done;
    }
    const std::string remedy =
        "if that is a Service or a load balancer, scrape each pod instead, for example with a PodMonitor";
    const auto address_of = [](const FleetReader::ByServer& servers) {
        return wire::in_quotes(find_label(servers.begin()->second.page->labels, LabelMeaning::address).value);
    };
    if (!switching.empty())
        return failure("its request counter resets too often on instance " + address_of(switching) + "; " +
                       remedy + "; to leave it out, set --selector to instance!=ADDRESS");
    double all = 0.0;
    double blurred = 0.0;
    for (const HistoryPage& page : reader.model.pages) {
        const auto own = restarting.find(page.server);
        for (const auto& [point, rate] : page.rates) {
            all += rate;
            blurred += own != restarting.end() && own->second.sum.has(point) ? rate : 0.0;
        }
    }
    if (blurred > noticed_share * all)
        warnings.push_back("instance " + address_of(restarting) + " seems to restart all the time; " +
                           remedy);
    return {};
}

}  // namespace dynaplan::traffic
