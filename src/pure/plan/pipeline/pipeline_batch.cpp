// Connects the batch stage to the measurements and to the decision of a tick.
#include "plan/pipeline/pipeline.hpp"

namespace dynaplan::plan::pipeline {

Pricing Pipeline::batch_pricing() const {
    return {.roles = roles_,
            .meters = {&prefill_.meter, &decode_.meter},
            .tokens_per_pass = traffic_.tokens_per_pass(),
            .hit_rate = traffic_.hit_rate()};
}

void Pipeline::leave_out_batch_work(PerRole<Work>& work, const TickInput& in) {
    const bool all_report = in.restraint.decode.shrink_blocked == std::nullopt && !resumed_;
    if (!batch_.deduct(work, batch_pricing(), in.now, all_report)) return;
    for (const Role role : roles_) state(role).meter.forget_in_flight();
}

// A frontend counts batch requests too.
Reading<Traffic> Pipeline::without_batch_work(const Reading<Traffic>& reading) {
    const double share = batch_.end_window();
    if (share <= 0.0 || !reading.is_known()) return reading;
    Traffic traffic = reading.value();
    traffic.num_req *= 1.0 - share;
    return Reading<Traffic>::known(traffic);
}

BatchResult Pipeline::grant_leases(const TickStages& stages, const PerRole<Limited>& wished) {
    const PerRole<RoleOutcome> outcomes = for_roles([&](Role role) {
        const RoleStages own = stages[role];
        // With a choice of pools, the decision is a sum of unlike replicas.
        const Replicas decided = (own.allocated.mixed ? wished[role] : own.limited).result.replicas;
        const Replicas most = std::min(own.facts.maximum(config_).value_or(Replicas{INT64_MAX}),
                                       state(role).bound.most().value_or(own.facts.tick.desired()));
        return RoleOutcome{.facts = &own.facts,
                           .replicas = config_.advisory ? own.facts.tick.ready : decided,
                           .most = most,
                           .refused = own.allocated.cut_by_budget || config_.advisory ||
                                      own.facts.tick.restraint.closed == Reason::paused,
                           .draining = wished[role].result.reason == Reason::batch_draining,
                           .bounded = config_.max_gpu_budget >= 0 || own.facts.maximum(config_),
                           .yesterday = state(role).demand.calendar().yesterday()};
    });
    return batch_.grant(outcomes, batch_pricing(), config_);
}

}  // namespace dynaplan::plan::pipeline
