#include "sim/request_list.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>

namespace dynaplan::sim {

namespace {

constexpr double requests_most = 5e7;
constexpr double length_most = 1e9;  // tokens

// Draws the arrivals of one entry after the other.
class Drawer {
public:
    Drawer(const RequestList& list, const Lengths& isl, const Lengths& osl, TimePoint start,
           const Random& random)
        : list_{list}, isl_{isl}, osl_{osl}, start_{start}, times_{random.fork(1)}, lengths_{random.fork(2)} {
        arrivals_.reserve(static_cast<std::size_t>(list.expected() * 1.1) + 16);
    }

    void take(const ListedRequests& entry, Seconds next) {
        const double wanted = entry.requests * list_.rate;
        if (entry.length.count() > 0.0) {
            if (!(wanted > 0.0)) return;
            const Seconds gap = entry.length / wanted;
            for (Seconds t = gap * times_.exponential(); t < entry.length; t += gap * times_.exponential())
                put(entry, entry.at + t);
            return;
        }
        const auto whole = static_cast<std::int64_t>(wanted);
        const bool one_more = times_.chance(wanted - static_cast<double>(whole));
        const std::int64_t n = whole + (one_more ? 1 : 0);
        const auto together = static_cast<std::int64_t>(std::ceil(entry.requests));
        for (std::int64_t i = 0; i < n; ++i)
            put(entry, i < together ? entry.at : entry.at + (next - entry.at) * times_.uniform());
    }

    std::vector<Arrival> finish() {
        std::stable_sort(arrivals_.begin(), arrivals_.end(),
                         [](const Arrival& a, const Arrival& b) { return a.at < b.at; });
        return std::move(arrivals_);
    }

private:
    void put(const ListedRequests& entry, Seconds at) {
        const bool exact = entry.requests == 1.0 && entry.length.count() == 0.0;
        const std::int64_t isl = length(entry.isl, exact, isl_);
        const std::int64_t osl = length(entry.osl, exact, osl_);
        arrivals_.push_back({start_ + at / list_.speed, isl, osl});
    }
    std::int64_t length(double told, bool exact, const Lengths& around) {
        if (told < 1.0) return around.draw(lengths_);
        return exact ? std::llround(told) : Lengths{told, around.sigma, around.most}.draw(lengths_);
    }

    const RequestList& list_;
    const Lengths& isl_;
    const Lengths& osl_;
    TimePoint start_;
    Random times_;
    Random lengths_;
    std::vector<Arrival> arrivals_;
};

bool usable(double x) { return std::isfinite(x) && x >= 0.0; }

}  // namespace

double RequestList::expected() const {
    double n = 0.0;
    for (const ListedRequests& e : entries) n += e.requests;
    return n * rate;
}

std::vector<std::string> problems(const RequestList& list) {
    std::vector<std::string> found;
    if (!(list.rate > 0.0) || !(list.speed > 0.0) || !std::isfinite(list.rate) || !std::isfinite(list.speed))
        found.emplace_back("trace: rate and speed must be above 0");
    const bool sound = std::ranges::all_of(list.entries, [](const ListedRequests& e) {
        return usable(e.at.count()) && usable(e.length.count()) && usable(e.requests) && usable(e.isl) &&
               usable(e.osl) && e.isl <= length_most && e.osl <= length_most;
    });
    if (!sound) found.emplace_back("trace: a timestamp, request count or length is negative or out of range");
    if (sound && list.expected() > requests_most)
        found.emplace_back("trace: more than 50,000,000 requests; lower the rate or shorten the trace");
    return found;
}

std::vector<Arrival> draw(const RequestList& list, const Lengths& isl, const Lengths& osl, TimePoint start,
                          const Random& random) {
    std::vector<ListedRequests> entries = list.entries;
    std::stable_sort(entries.begin(), entries.end(),
                     [](const ListedRequests& a, const ListedRequests& b) { return a.at < b.at; });
    Drawer drawer{list, isl, osl, start, random};
    for (std::size_t i = 0; i < entries.size(); ++i)
        drawer.take(entries[i], i + 1 < entries.size() ? entries[i + 1].at : entries[i].at);
    return drawer.finish();
}

}  // namespace dynaplan::sim
