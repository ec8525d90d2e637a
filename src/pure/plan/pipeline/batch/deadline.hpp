// How many replicas does a role need so that the backlogs end in time?
//
// It orders none until the unused capacity falls short by most of a replica. So it buys as late as it can,
// and work that ran ahead of time lowers the order. On prepaid GPUs it also takes what the budget has free.
#pragma once

#include "plan/pipeline/batch/dispatcher.hpp"
#include "plan/pipeline/batch/room.hpp"

namespace dynaplan::plan::pipeline {

// The time that a backlog is planned to take, of the time that is left.
[[nodiscard]] double working_time_s(double left_s, double request_s, double startup_s);

// Loads of the backlogs, in engines.
struct BacklogLoad {
    void add(const Dispatcher&, const RequestPrice&, const RoleTick&);

    double planned = 0.0;  // ends them within their working times
    double least = 0.0;    // ends them just at their deadlines
    double prepaid = 0.0;  // ends those on prepaid GPUs within minutes
    double running = 0.0;  // of their requests in flight
    double shortest_working_s = HUGE_VAL;
    double least_slack_s = HUGE_VAL;  // between the end of a working time and its deadline
};

class DeadlinePlan {
public:
    // `peak` is the load that batch work must leave room for. `room` is what the replicas for that load
    // carry.
    void measure(double peak, double room, double elapsed_s);
    // Returns the share of `backlogs.least` that the replicas within reach can serve.
    double plan(const BacklogLoad& backlogs, const RoleOutcome&, double usable_share);
    [[nodiscard]] DeadlineNeed need() const { return need_; }

    template <class Archive>
    void archive(Archive& a) {
        a(peak_, room_, measured_s_, need_, refused_s_, waited_s_, urgent_in_vain_s_, unfilled_s_, ready_,
          prepaid_rest_s_);
    }

private:
    void use_prepaid_gpus(double wanted, const RoleOutcome&);

    double peak_ = 0.0;  // a mean of some minutes, like the next
    double room_ = 0.0;
    double measured_s_ = 0.0;
    DeadlineNeed need_;
    double refused_s_ = 0.0;         // for how long the role has got less than it asks for
    double waited_s_ = 0.0;          // the sum of such times for the present deadlines
    double urgent_in_vain_s_ = 0.0;  // for how long it has ranked as load, and still got too little
    double unfilled_s_ = 0.0;        // for how long no replica of its order has become ready
    Replicas ready_{};
    double prepaid_rest_s_ = 0.0;  // until it asks for more prepaid GPUs again
};

}  // namespace dynaplan::plan::pipeline
