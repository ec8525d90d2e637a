#include "sim/scores.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include "core/assert.hpp"

namespace dynaplan::sim {

namespace {

double part_of(std::int64_t met, std::int64_t all) {
    return all == 0 ? 1.0 : static_cast<double>(met) / static_cast<double>(all);
}

}  // namespace

void Scorebook::finished(const Request& r) {
    const Millis answer = r.last_token - r.first_token;
    const Millis itl = r.generated > 1 ? answer / static_cast<double>(r.generated - 1) : Millis{0.0};
    done_.push_back({r.arrived, r.first_token - r.arrived, itl, r.generated});
}

std::int64_t Scorebook::reversals(Role role, Seconds within) const {
    std::int64_t n = 0;
    std::map<std::size_t, const TargetChange*> latest;
    for (const TargetChange& c : targets_) {
        if (c.role != role) continue;
        const TargetChange*& last = latest[c.pool];
        if (last != nullptr && (c.to > c.from) != (last->to > last->from) && c.at - last->at < within) ++n;
        last = &c;
    }
    return n;
}

void Scorebook::add(Tally& t, const Done& d) const {
    t.ttft_met += d.ttft <= ttft_;
    t.itl_met += d.itl <= itl_;
    t.good += d.ttft <= ttft_ && d.itl <= itl_;
    t.tokens += d.tokens;
    t.ttft.add(d.ttft);
    t.itl.add(d.itl);
}

std::deque<Scorebook::Done> Scorebook::retire(const std::function<bool(TimePoint)>& past) {
    for (; !arrivals_.empty() && past(arrivals_.front()); arrivals_.pop_front()) ++retired_.arrived;
    retired_.refused += static_cast<std::int64_t>(std::erase_if(refused_, past));
    retired_.lost += static_cast<std::int64_t>(std::erase_if(lost_, past));
    std::deque<Done> retired;
    for (const Done& d : std::exchange(done_, {})) (past(d.arrived) ? retired : done_).push_back(d);
    for (const Done& d : retired) add(retired_, d);
    return retired;
}

Scores Scorebook::scores(TimePoint from, TimePoint to, std::int64_t overdue) const {
    Scores s;
    s.overdue = overdue;
    const auto within = [&](TimePoint at) { return at >= from && at < to; };
    Tally selected;
    selected.arrived = std::ranges::count_if(arrivals_, within);
    for (const Done& d : done_) {
        if (within(d.arrived)) add(selected, d);
    }
    DYNAPLAN_ASSERT(retired_.arrived == 0 || selected.arrived == 0);
    const Tally& t = retired_.arrived > 0 ? retired_ : selected;
    s.arrived = t.arrived;
    s.refused = t.refused + std::ranges::count_if(refused_, within);
    s.lost = t.lost + std::ranges::count_if(lost_, within);
    s.cut = cut_;
    s.good = t.good;
    s.output_tokens = t.tokens;
    s.finished = t.ttft.count();
    const std::int64_t known = s.finished + overdue + s.refused + s.lost;
    s.ttft_attainment = part_of(t.ttft_met, known);
    s.itl_attainment = part_of(t.itl_met, s.finished);
    s.attainment = part_of(s.good, known);
    s.ttft_median = t.ttft.quantile(0.5);
    s.ttft_p95 = t.ttft.quantile(0.95);
    s.ttft_p99 = t.ttft.quantile(0.99);
    s.itl_median = t.itl.quantile(0.5);
    s.itl_p95 = t.itl.quantile(0.95);
    s.itl_p99 = t.itl.quantile(0.99);
    s.gpu_time = gpu_time_;
    s.gpus_most = gpus_most_;
    for (const Role role : all_roles) s.reversals[role] = reversals(role, reversal_window);
    return s;
}

}  // namespace dynaplan::sim
