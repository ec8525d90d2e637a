// Follows the plan of the cluster's nodes, after everything else has decided. The plan may keep replicas that
// no rule needs, and may make an order wait for the GPUs of pods that go.
#pragma once

#include <optional>

#include "core/effect.hpp"
#include "core/event.hpp"
#include "core/stages.hpp"

namespace dynaplan::plan::pipeline {

// Counts of one role.
struct NodeChoice {
    Replicas desired{};
    Replicas decided{};    // without the plan
    Replicas needed{};     // at most `decided`, which the scale-down rate and batch work can hold up
    Replicas most{};       // that the maximum and the budgets allow, once every other wish is met
    bool is_held = false;  // nothing may go now, so `needed` does not show which replicas are spare
    bool misses = false;   // requests do, for lack of replicas
    Replicas at_once{};    // this many never wait
    Role role{};
};

struct OnNodes {
    std::optional<StageResult> changed;  // if the plan has changed the count
    NodeAsk ask;
    std::optional<Hold> wait{};  // of an order, for GPUs
};

class SpareStage {
public:
    [[nodiscard]] OnNodes run(const NodeChoice&, const NodeTerms&, TimePoint now);
    // The count that the role would have without a plan. Empty if it has no spare replicas.
    [[nodiscard]] std::optional<Replicas> without_spare() const { return without_spare_; }

    template <class Archive>
    void archive(Archive& a) {
        a(without_spare_, waits_since_);
    }

private:
    std::optional<Replicas> without_spare_;
    std::optional<TimePoint> waits_since_;
};

}  // namespace dynaplan::plan::pipeline
