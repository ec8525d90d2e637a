// Tells whether a queue shows the limit of one replica.
//
// All replicas may share its cause, such as a store from which they load KV. More of them then run the same
// requests in smaller batches, which must not pass for a lower limit.
#pragma once

#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

class CeilingProof {
public:
    // Takes one interval. At its end, `blocked` of the engines had requests waiting outside their batches.
    void observe(const Work&, double engines, double blocked);
    // The role has grown beside a queue, and runs no more requests than before.
    [[nodiscard]] bool is_in_doubt() const { return in_doubt_; }

    template <class Archive>
    void archive(Archive& a) {
        a(engines_, running_, calm_s_, in_doubt_);
    }

private:
    double engines_ = 0.0;  // when the queue began, or when more of them last ran more requests
    double running_ = 0.0;  // on all of those
    double calm_s_ = 0.0;
    bool in_doubt_ = false;
};

}  // namespace dynaplan::plan::pipeline
