#include "sim/request_list.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <utility>

#include "core/assert.hpp"

namespace dynaplan::sim {

namespace {

constexpr double requests_most = 5e7;
constexpr double length_most = 1e9;  // tokens

bool usable(double x) { return std::isfinite(x) && x >= 0.0; }

}  // namespace

double RequestList::expected() const {
    double n = 0.0;
    for (const ListedRequests& e : rows()) n += e.requests;
    return n * rate;
}

std::vector<std::string> problems(const RequestList& list) {
    std::vector<std::string> found;
    if (!(list.rate > 0.0) || !(list.speed > 0.0) || !std::isfinite(list.rate) || !std::isfinite(list.speed))
        found.emplace_back("trace: rate and speed must be above 0");
    const bool sound = std::ranges::all_of(list.rows(), [](const ListedRequests& e) {
        return usable(e.at.count()) && usable(e.length.count()) && usable(e.requests) && usable(e.isl) &&
               usable(e.osl) && e.isl <= length_most && e.osl <= length_most;
    });
    if (!sound) found.emplace_back("trace: a timestamp, request count or length is negative or out of range");
    if (sound && list.expected() > requests_most)
        found.emplace_back("trace: more than 50,000,000 requests; lower the rate or shorten the trace");
    return found;
}

void RequestList::freeze() {
    DYNAPLAN_ASSERT(!frozen || entries.empty());
    if (frozen) return;
    if (!std::ranges::is_sorted(entries, {}, &ListedRequests::at))
        std::ranges::stable_sort(entries, {}, &ListedRequests::at);
    frozen = std::make_shared<const std::vector<ListedRequests>>(std::exchange(entries, {}));
}

ListedArrivals::ListedArrivals(RequestList list, const Lengths& isl, const Lengths& osl, TimePoint start,
                               const Random& random)
    : list_{std::move(list)},
      isl_{isl},
      osl_{osl},
      start_{start},
      times_{random.fork(1)},
      lengths_{random.fork(2)} {
    list_.freeze();
}

std::optional<Arrival> ListedArrivals::next() {
    const std::vector<ListedRequests>& rows = list_.rows();
    for (; row_ < rows.size(); ++row_) {
        if (!drawn_.empty() && drawn_.begin()->first <= start_ + rows[row_].at / list_.speed) break;
        take(rows[row_], rows[std::min(row_ + 1, rows.size() - 1)].at);
    }
    if (drawn_.empty()) return std::nullopt;
    return drawn_.extract(drawn_.begin()).mapped();
}

void ListedArrivals::take(const ListedRequests& entry, Seconds next_entry) {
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
        put(entry, i < together ? entry.at : entry.at + (next_entry - entry.at) * times_.uniform());
}

void ListedArrivals::put(const ListedRequests& entry, Seconds at) {
    const bool exact = entry.requests == 1.0 && entry.length.count() == 0.0;
    const std::int64_t isl = length(entry.isl, exact, isl_);
    const std::int64_t osl = length(entry.osl, exact, osl_);
    const Arrival arrival{start_ + at / list_.speed, isl, osl};
    drawn_.emplace_hint(drawn_.end(), arrival.at, arrival);
}

std::int64_t ListedArrivals::length(double told, bool exact, const Lengths& around) {
    if (told < 1.0) return around.draw(lengths_);
    return exact ? std::llround(told) : Lengths{told, around.sigma, around.most}.draw(lengths_);
}

}  // namespace dynaplan::sim
