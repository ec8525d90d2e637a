// The default scaling policy. It sizes each role by the work that its engines report. A tick flows one way:
//
//     reports -> facts -> claims -> largest claim -> window -> holds -> limits -> allocator -> safety limits
//     -> nodes -> decision
#pragma once

#include <optional>
#include <type_traits>
#include <utility>

#include "plan/pipeline/batch/batch_stage.hpp"
#include "plan/pipeline/beliefs.hpp"
#include "plan/pipeline/explain/outcome.hpp"
#include "plan/pipeline/explain/target_options.hpp"
#include "plan/pipeline/facts/absence_watch.hpp"
#include "plan/pipeline/facts/unseen_ttft.hpp"
#include "plan/pipeline/facts/wake_watch.hpp"
#include "plan/pipeline/tune.hpp"
#include "plan/scaling_policy.hpp"
#include "plan/sizing/latency_audit.hpp"

namespace dynaplan::plan::pipeline {

class Pipeline final : public ScalingPolicy {
public:
    explicit Pipeline(const PlannerConfig&);

    [[nodiscard]] std::uint32_t revision() const override { return 23; }
    TickResult on_tick(const ScheduledTick&, const TickInput&, PerRole<RolePlan>&) override;

    [[nodiscard]] const PlannerConfig& config() const override { return config_; }
    void reconfigure(const PlannerConfig&) override;
    void set_capabilities(const PerRole<Capabilities>&) override;
    [[nodiscard]] const PerRole<Capabilities>& capabilities() const override { return capabilities_; }

    void warm(std::span<const Traffic> windows) override { traffic_.warm(windows); }
    void reset_forecasts() override { traffic_.reset_forecasts(config_); }
    void forget_load(const LoadForgotten&, TimePoint now) override;
    [[nodiscard]] LoadMemory load_memory(TimePoint from, TimePoint until) const override;
    void bootstrap(Role role, std::span<const ForwardPass> passes) override {
        state(role).meter.model().bootstrap(passes);
    }
    Result<void> use_profile(const std::optional<profile::PrefillSweep>&,
                             const std::optional<profile::DecodeSweep>&) override;

    bool take_report(Role role, const EngineObservation& report, TimePoint now) override {
        return state(role).meter.take(report, now);
    }
    bool take_totals(Role role, const EngineObservation& mean, const PassTotals& totals,
                     TimePoint now) override {
        return state(role).meter.take(mean, now, &totals);
    }
    void forget(Role role, EngineIndex engine) override { state(role).meter.forget(engine); }
    void assign_pool(Role role, EngineIndex engine, PoolIndex pool) override {
        state(role).meter.assign_pool(engine, pool);
    }
    void observe_traffic(const Reading<Traffic>&, Seconds window) override;
    void observe_latency(const LatencyObserved&, TimePoint now) override;
    bool observe_unserved(const UnservedObserved&, TimePoint now) override;
    void observe_batch(const BatchReported& report, TimePoint now) override { batch_.take(report, now); }
    [[nodiscard]] std::optional<std::int64_t> lease_of(std::string_view name) const override {
        return batch_.lease_of(name);
    }
    void resume() override;
    [[nodiscard]] bool in_breach(Role role, const EngineObservation& report, TimePoint) const override {
        return config_.enable_load_scaling && state(role).meter.in_breach(report.engine);
    }
    [[nodiscard]] bool arrivals() const override { return traffic_.advice(Role::decode).arrivals; }

    [[nodiscard]] bool needs_studies() const override { return true; }
    [[nodiscard]] DemandForecast& demand() override { return traffic_.forecast(); }
    [[nodiscard]] const DemandForecast& demand() const override { return traffic_.forecast(); }
    [[nodiscard]] ModelSummary model_summary(Role) const override;
    [[nodiscard]] EngineSummary engine_summary(Role, EngineIndex) const override;
    [[nodiscard]] std::vector<ForwardPass> samples(Role) const override;
    [[nodiscard]] std::optional<Seconds> predict(Role, std::optional<EngineIndex>,
                                                 const ScheduledRequests&) const override;
    void survey_engine(Role, EngineIndex, EngineSurvey&) const override;
    void survey_targets(TargetSurvey&) const override;
    void save(PolicySection, StateWriter&) override;
    void load(PolicySection, StateReader&) override;
    template <class Archive>
    void archive(PolicySection, Archive&);

private:
    [[nodiscard]] RoleBeliefs& state(Role role) { return role == Role::prefill ? prefill_ : decode_; }
    [[nodiscard]] const RoleBeliefs& state(Role role) const {
        return role == Role::prefill ? prefill_ : decode_;
    }

    // The result for each role of the mode, prefill first.
    template <class F>
    [[nodiscard]] auto for_roles(const F& result_of) const {
        PerRole<std::invoke_result_t<F, Role>> results;
        for (const Role role : roles_) results[role] = result_of(role);
        return results;
    }
    [[nodiscard]] bool requested(const TickInput& in) const {
        return in.unmeasured_arrivals || evidence_.unserved_at() >= in.now - Seconds{step_s_};
    }

    // Facts. The estimators and the trials take the measuring interval here, so that it counts at once.
    [[nodiscard]] PerRole<Facts> find_facts(const ScheduledTick&, const TickInput&, TickResult&);
    [[nodiscard]] std::optional<PerRole<Work>> measure(const TickInput&, PerRole<Reports>&);
    [[nodiscard]] TrafficAdvice advice(Role) const;
    [[nodiscard]] RoleTick tick_of(Role, const TickInput&, Market&);
    void read_traffic(const ScheduledTick&, const TickInput&, const PerRole<Reports>&, TickResult&);
    [[nodiscard]] Measurement estimate(Reports, const TickInput&);
    [[nodiscard]] PerRole<Misses> find_misses(const PerRole<Measurement>&) const;
    [[nodiscard]] PerRole<Growth> check_growth(const PerRole<Measurement>&, const PerRole<Misses>&,
                                               const std::optional<PerRole<Work>>&);

    // From the limits to the decision.
    struct Wishes {
        const PerRole<Facts>& facts;
        const PerRole<Recommendation>& recommended;
        const PerRole<Held>& held;
        const PerRole<Limited>& limited;
    };
    [[nodiscard]] Limited bound_growth(Limited, std::optional<Replicas> scheduled, const Facts&);
    [[nodiscard]] bool has_choice(const TickInput&) const;
    [[nodiscard]] PerRole<Allocated> allocate(const Wishes&, const TickInput&, PerRole<RolePlan>&);
    [[nodiscard]] PerRole<Allocated> allocate_to_roles(PerRole<Allocated>, const PerRole<Facts>&,
                                                       const TickInput&, PerRole<RolePlan>&) const;
    [[nodiscard]] PerRole<Allocated> allocate_to_pools(PerRole<Allocated>, const PerRole<Facts>&,
                                                       const TickInput&);
    [[nodiscard]] PerRole<Safe> keep_serving(const PerRole<Facts>&, const PerRole<Allocated>&,
                                             const TickInput&) const;

    [[nodiscard]] PerRole<OnNodes> follow_nodes(const PerRole<Facts>&, const PerRole<Allocated>&,
                                                const PerRole<Safe>&, const PerRole<Replicas>& needed,
                                                const TickInput&);

    // After the decision.
    void explain(const TickStages&, const ScheduledTick&, const TickInput&, PerRole<RolePlan>&,
                 TickResult&) const;
    void explain_pools(const TickStages&, const TickInput&, TickResult&) const;
    void learn(const TickStages&, const ScheduledTick&, const std::optional<MeasuredOutcomes>&);
    void feed_back(const TickStages&, const std::optional<MeasuredOutcomes>&);
    void estimate_elsewhere(const PerRole<Facts>&, const std::optional<MeasuredOutcomes>&);
    void follow_pools(const RoleStages&);

    // Batch work.
    [[nodiscard]] Pricing batch_pricing() const;
    void leave_out_batch_work(PerRole<Work>&, const TickInput&);
    [[nodiscard]] Reading<Traffic> without_batch_work(const Reading<Traffic>&);
    [[nodiscard]] BatchResult grant_leases(const TickStages&, const PerRole<Limited>& wished);

    void leave_out_of_patterns(TimePoint from, TimePoint until, TimePoint now);
    void end_left_out_period(TimePoint now);
    [[nodiscard]] std::optional<Seconds> left_out_for(TimePoint now) const;

    template <class Archive>
    void archive_policy(Archive&);
    void adapt(const Change&);
    void scale_load(Role, double factor, bool by_batch_limit = false);
    void apply_targets();

    PlannerConfig config_;
    std::span<const Role> roles_;  // of the mode, prefill first
    double step_s_;
    PerRole<Capabilities> capabilities_;
    RoleBeliefs prefill_;
    RoleBeliefs decode_;
    TrafficAdvisor traffic_;
    std::optional<TimePoint> measured_at_;  // the end of the last measuring interval
    std::optional<TimePoint> window_at_;    // the end of the last throughput window
    bool resumed_ = false;
    std::optional<TimePoint> ordered_at_;  // of a scale-up that is not acknowledged yet
    std::optional<Seconds> acknowledged_after_;
    LatencyAudit ttft_audit_;
    LatencyAudit itl_audit_;
    Evidence evidence_;
    GrowthCheck growth_;
    BatchStage batch_;
    AbsenceWatch absence_;
    WakeWatch wake_;
    UnseenTtft unseen_;
    std::optional<Period> left_out_;  // by an operator; it has not ended yet
    Surveyed surveyed_;
};

template <class Archive>
void Pipeline::archive(PolicySection section, Archive& a) {
    switch (section) {
        case PolicySection::models: return a(prefill_.meter.model(), decode_.meter.model());
        case PolicySection::forecasts: return a(traffic_.forecast());
        case PolicySection::policy: return archive_policy(a);
    }
}

template <class Archive>
void Pipeline::archive_policy(Archive& a) {
    Dropped<Role> gone;
    a(capabilities_, prefill_, decode_, traffic_, measured_at_, window_at_, resumed_, ordered_at_,
      acknowledged_after_, ttft_audit_, itl_audit_);
    a.added(evidence_, gone, wake_.empty_at, unseen_.calm_s, unseen_.seconds, growth_, wake_.stalled_since,
            absence_.absence, wake_.source_awaited_s, left_out_, batch_);
}

}  // namespace dynaplan::plan::pipeline
