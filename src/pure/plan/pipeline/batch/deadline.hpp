// How many replicas does a role need so that the backlogs end in time?
//
// It orders none until the spare capacity falls short by most of a replica. So it buys as late as it can, and
// work that ran ahead of time lowers the order.
#pragma once

#include "plan/pipeline/batch/room.hpp"

namespace dynaplan::plan::pipeline {

// The time that a backlog is planned to take, of the time that is left.
[[nodiscard]] double working_time_s(double left_s, double request_s, double startup_s);

// Loads of the backlogs, in engines.
struct BacklogLoad {
    double planned = 0.0;  // ends them within their working times
    double least = 0.0;    // ends them just at their deadlines
    double running = 0.0;  // of their requests in flight
    double shortest_working_s = HUGE_VAL;
};

class DeadlinePlan {
public:
    // `peak` is the load that batch work must leave room for.
    void measure(double peak, double elapsed_s);
    // Returns the share of `backlogs.least` that the replicas within reach can serve.
    double plan(const BacklogLoad& backlogs, const RoleOutcome&, double usable_share);
    [[nodiscard]] DeadlineNeed need() const { return need_; }

    template <class Archive>
    void archive(Archive& a) {
        a(peak_, measured_s_, need_);
    }

private:
    double peak_ = 0.0;  // a mean of some minutes
    double measured_s_ = 0.0;
    DeadlineNeed need_;
};

}  // namespace dynaplan::plan::pipeline
