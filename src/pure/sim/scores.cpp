#include "sim/scores.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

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
    const TargetChange* last = nullptr;
    for (const TargetChange& c : targets_) {
        if (c.role != role) continue;
        if (last != nullptr && (c.to > c.from) != (last->to > last->from) && c.at - last->at < within) ++n;
        last = &c;
    }
    return n;
}

Scores Scorebook::scores(TimePoint from, TimePoint to, std::int64_t overdue) const {
    Scores s;
    s.overdue = overdue;
    const auto within = [&](TimePoint at) { return at >= from && at < to; };
    s.arrived = std::ranges::count_if(arrivals_, within);
    s.refused = std::ranges::count_if(refused_, within);
    s.lost = std::ranges::count_if(lost_, within);
    s.cut = cut_;
    std::int64_t ttft_met = 0;
    std::int64_t itl_met = 0;
    std::vector<Millis> ttft;
    ttft.reserve(done_.size());
    for (const Done& d : done_) {
        if (!within(d.arrived)) continue;
        ttft_met += d.ttft <= ttft_;
        itl_met += d.itl <= itl_;
        s.good += d.ttft <= ttft_ && d.itl <= itl_;
        s.output_tokens += d.tokens;
        ttft.push_back(d.ttft);
    }
    s.finished = static_cast<std::int64_t>(ttft.size());
    const std::int64_t known = s.finished + overdue + s.refused + s.lost;
    s.ttft_attainment = part_of(ttft_met, known);
    s.itl_attainment = part_of(itl_met, s.finished);
    s.attainment = part_of(s.good, known);
    s.ttft_median = quantile(ttft, 0.5);
    s.ttft_p95 = quantile(ttft, 0.95);
    s.ttft_p99 = quantile(ttft, 0.99);
    std::vector<Millis> itl = std::move(ttft);  // reuses the memory
    itl.clear();
    for (const Done& d : done_) {
        if (within(d.arrived)) itl.push_back(d.itl);
    }
    s.itl_median = quantile(itl, 0.5);
    s.itl_p95 = quantile(itl, 0.95);
    s.itl_p99 = quantile(itl, 0.99);
    s.gpu_time = gpu_time_;
    s.gpus_most = gpus_most_;
    for (const Role role : all_roles) s.reversals[role] = reversals(role, reversal_window);
    return s;
}

}  // namespace dynaplan::sim
