// Orders replicas for a load that silent engines may hide. That is a guess, so it gets one step of at most a
// doubling. The step must be ready and measured before the next.
//
// If the heard engines are full, the others probably are too. If all busy engines fall silent, an overload
// may have stalled their metrics pages. New replicas would answer then. If they do not, they are given back.
#pragma once

#include <optional>

#include "plan/pipeline/facts/facts.hpp"

namespace dynaplan::plan::pipeline {

struct UnheardOrder {
    Replicas from{};
    Replicas to{};
    std::int64_t heard = 0;  // engines, before it
    double lowest_load = 0.0;
    std::optional<TimePoint> ready_at{};
    template <class Archive>
    void archive(Archive& a) {
        a(from, to, heard, lowest_load, ready_at);
    }
};

class UnheardStep {
public:
    // Call once per tick. `scraped`: the engines answer on the loop that serves their requests.
    [[nodiscard]] UnheardNeed run(const Measurement&, bool scraped);
    void resume() { silent_since_.reset(); }

    template <class Archive>
    void archive(Archive& a) {
        a(step_, silent_since_);
    }

private:
    using Step = UnheardOrder;

    [[nodiscard]] Replicas wish(const Measurement&) const;
    [[nodiscard]] UnheardNeed follow(Step&, const Measurement&);

    std::optional<Step> step_;
    std::optional<TimePoint> silent_since_;  // all engines
};

}  // namespace dynaplan::plan::pipeline
