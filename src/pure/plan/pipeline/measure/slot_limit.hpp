// Learns the batch size limit of scraped engines from short queues. Such a queue shows in few scrapes, so the
// engines of a role pool their evidence. Slots are the cause if requests wait only beside the largest batch:
// a full pass or cache makes them wait beside batches of any size.
#pragma once

#include "plan/pipeline/measure/cost.hpp"

namespace dynaplan::plan::pipeline {

class SlotLimit {
public:
    // `card` has the limits that are known for the engine.
    void observe(const PassFacts&, const Backlog& queue, const EngineLimits& card, const Cost&);
    // `expire` forgets the batches from before the previous call that had it set.
    void close(double elapsed, bool expire);

    // 0 if unknown.
    [[nodiscard]] double slots() const;
    [[nodiscard]] double peak() const { return peak_; }

    template <class Archive>
    void archive(Archive& a) {
        a(peak_, recent_peak_, at_peak_, below_, busy_);
    }

private:
    double peak_ = 0.0;  // the most requests that one engine ran
    double recent_peak_ = 0.0;
    double at_peak_ = 0.0;  // decayed counts of the scrapes with a queue
    double below_ = 0.0;
    bool busy_ = false;  // in this interval
};

}  // namespace dynaplan::plan::pipeline
