// What a change does to each belief.
#include "plan/pipeline/beliefs.hpp"

#include "plan/pipeline/pipeline.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// Visits the stored members, as the writer of a checkpoint does.
class Adapter {
public:
    static constexpr bool reading = false;

    explicit Adapter(const Change& change) : change_{change} {}

    template <class... Ts>
    void operator()(Ts&&... members) {
        (visit(members), ...);
    }
    template <class... Ts>
    void added(Ts&... members) {
        (visit(members), ...);
    }

private:
    template <class T>
    void visit(T& member) {
        if constexpr (requires(StateWriter & writer) { member.archive(writer); }) adapt(member);
    }

    void adapt(RoleBeliefs& beliefs) {
        if (beliefs.role == change_.role) beliefs.archive(*this);
    }
    void adapt(Meter& meter) const {
        if (change_.restarted) meter.resume();
    }
    // Pipeline::leave_out_of_patterns() handles a forgotten period, which may not have ended yet.
    void adapt(DemandStage& demand) const { demand.scale(change_.load_factor); }
    void adapt(backtest::Tuner& tuner) const {
        tuner.scale(change_.new_unit ? 1.0 / *change_.new_unit : change_.load_factor);
        if (const auto& period = change_.forgotten) {
            tuner.leave_out(seconds_of(period->first), seconds_of(period->second));
        } else if (change_.forgets) {
            tuner = {};
        }
    }
    void adapt(LossRecord& losses) const {
        if (const auto& period = change_.forgotten) {
            losses.forget(period->first, period->second);
        } else if (change_.forgets) {
            losses = {};
        }
    }
    void adapt(CapacityStage& capacity) const {
        if (!change_.new_unit) capacity.scale(change_.load_factor);
        if (change_.forgets) capacity.budget() = {};
    }
    void adapt(PrefixCacheWatch& cache) const {
        cache.scale(change_.load_factor);
        if (change_.recounts()) cache.change_unit(change_.new_unit.value_or(1.0));
        if (change_.forgets) cache.forget_collapse();
    }
    void adapt(MixStage& mix) const {
        if (change_.new_unit) mix.change_unit(*change_.new_unit);
    }
    void adapt(StabilizeStage& stabilize) const {
        if (change_.recounts()) stabilize = {};
        if (!change_.new_unit && !change_.window_is_set) stabilize.scale(change_.load_factor);
        if (change_.restarted) stabilize.resume();
    }
    void adapt(GrowthBound& bound) const {
        if (change_.recounts()) bound = {};
    }
    void adapt(LastingNeed& lasting) const {
        if (change_.recounts()) lasting = {};
    }
    void adapt(UnheardStep& unheard) const {
        if (change_.recounts()) unheard = {};
        if (change_.restarted) unheard.resume();
    }
    // A utilization is the same in any unit.
    void adapt(GrowthCheck& growth) const {
        if (!change_.new_unit) growth.scale(change_.role, change_.load_factor, change_.by_batch_limit);
        if (change_.recounts()) growth.drop_trial();
        if (change_.restarted) growth.resume();
    }
    void adapt(BatchStage& batch) const {
        batch.scale(change_.role, change_.load_factor);
        if (change_.restarted) batch.resume();
    }
    void adapt(Evidence& evidence) const {
        if (change_.restarted) evidence.resume();
    }

    // No change concerns these.
    static void adapt(BreachWatch&) {}
    static void adapt(SpareStage&) {}  // a role with a choice of pools has no spare replicas
    static void adapt(TrafficAdvisor&) {}
    static void adapt(LatencyAudit&) {}
    static void adapt(PerRole<Capabilities>&) {}

    const Change& change_;
};

}  // namespace

void RoleBeliefs::adapt(const Change& change) { Adapter{change}(*this); }

void Pipeline::adapt(const Change& change) {
    Adapter adapter{change};
    archive_policy(adapter);
}

}  // namespace dynaplan::plan::pipeline
