// The decision rules: one tick in, one answer out, by the reference's own contract (specification, core
// semantics).
//
// State: models, predictors, floors, the last KV hit rate, the last counts, and when the next load and
// throughput ticks are due. Nothing else: engines, guard and decisions are the Planner's, who hands in what
// they say. They run under preset dynamo, and for the threshold targets of the default preset, which have no
// models, no forecasts, and a clamp of their own.
//
// One thread. Nothing fails: what cannot be decided has a Reason.
#pragma once

#include <limits>
#include <optional>
#include <span>

#include "core/config.hpp"
#include "core/tick.hpp"
#include "model/role_model.hpp"
#include "plan/classic/budget.hpp"
#include "plan/classic/final_clamp.hpp"
#include "plan/classic/load_pass.hpp"
#include "plan/classic/reference_clamp.hpp"
#include "plan/classic/throughput_pass.hpp"
#include "plan/scaling_policy.hpp"
#include "plan/sizing/latency_audit.hpp"

namespace dynaplan::plan {

class Rules final : public ScalingPolicy {
public:
    explicit Rules(const PlannerConfig&);

    // Replaces what is known of the engines. `num_gpu` unknown: the configuration's count stands in under no
    // preset; hand it in.
    void set_capabilities(const PerRole<Capabilities>&) override;
    [[nodiscard]] const PerRole<Capabilities>& capabilities() const override { return capabilities_; }
    // Traffic before anything else: feeds the predictors of requests, ISL and OSL.
    void warm(std::span<const Traffic>) override;
    void reset_forecasts() override { throughput_.reset_forecasts(config_); }
    // Benchmark passes of a role, before anything else.
    void bootstrap(Role, std::span<const ForwardPass>) override;
    // A profile of one engine, before anything else: the models begin with its passes, and throughput scaling
    // may size by it. Fails where the decode sweep cannot be interpolated.
    Result<void> use_profile(const std::optional<profile::PrefillSweep>&,
                             const std::optional<profile::DecodeSweep>&) override;

    ScheduledTick initial_tick(TimePoint start);
    TickResult on_tick(const ScheduledTick&, const TickInput&);
    TickResult on_tick(const ScheduledTick&, const TickInput&, PerRole<RolePlan>&) override;

    // The models take only the latest report of each engine, at a load tick.
    bool take_report(Role, const EngineObservation&, TimePoint) override { return true; }
    void forget(Role, EngineIndex) override;

    // True when the engine's own estimate is above its target now: what pulls a load tick nearer.
    [[nodiscard]] bool in_breach(Role, const EngineObservation&, TimePoint now) const override;

    // Fields that may change while running; state stays.
    void reconfigure(const PlannerConfig&) override;

    [[nodiscard]] const PlannerConfig& config() const override { return config_; }
    [[nodiscard]] const model::RoleModel& models(Role role) const { return models_[role]; }
    [[nodiscard]] std::optional<double> last_kv_hit_rate() const { return throughput_.last_kv_hit_rate(); }
    [[nodiscard]] bool arrivals() const override { return throughput_.arrivals(); }
    [[nodiscard]] DemandForecast& demand() override { return throughput_.demand(); }
    [[nodiscard]] const DemandForecast& demand() const override { return throughput_.demand(); }
    // A reading that no tick asked for: keeps its hit rate and whether requests arrive.
    void observe_traffic(const Reading<Traffic>&, Seconds window) override;
    void resume() override {}
    void expect_stored_mix() { throughput_.expect_stored_mix(); }

    [[nodiscard]] std::uint32_t revision() const override { return 2; }
    [[nodiscard]] ModelSummary model_summary(Role) const override;
    [[nodiscard]] EngineSummary engine_summary(Role, EngineIndex) const override { return {}; }
    void survey_engine(Role, EngineIndex, EngineSurvey&) const override {}
    [[nodiscard]] std::vector<ForwardPass> samples(Role) const override;
    [[nodiscard]] std::optional<Seconds> predict(Role, std::optional<EngineIndex>,
                                                 const ScheduledRequests&) const override;
    void save(PolicySection, StateWriter&) override;
    void load(PolicySection, StateReader&) override;
    // See model::RoleModel::read_version_2.
    void read_models_version_2(StateReader&, bool timed_averages);

private:
    template <class Archive>
    void archive_section(PolicySection, Archive&);

    void take_inventory(const WorkerCounts&);
    [[nodiscard]] LastTraffic last_traffic() const;
    [[nodiscard]] PerRole<RoleFacts> facts() const;
    [[nodiscard]] Budget budget() const;
    [[nodiscard]] ScheduledTick next_tick() const;
    ThroughputProposal run_throughput(const TickInput&, const ScheduledTick&, TickResult&);
    LoadProposal run_load(const TickInput&, TickResult&);
    void explain(const LoadProposal&, const ThroughputProposal&, TickResult&) const;
    void finish_reference(LoadProposal&, const ThroughputProposal&, TickResult&) const;
    void finish_always(const TickInput&, const ScheduledTick&, LoadProposal&, TickResult&) const;
    void set_floors(const ThroughputProposal&);

    static constexpr TimePoint never = at_seconds(std::numeric_limits<double>::infinity());

    PlannerConfig config_;
    PerRole<model::RoleModel> models_;  // an aggregated deployment has one, under decode
    ThroughputPass throughput_;
    LoadPass load_;

    PerRole<Replicas> ready_;
    PerRole<std::optional<Replicas>> expected_;
    PerRole<Capabilities> capabilities_;
    PerRole<Replicas> floors_{Replicas{1}, Replicas{1}};
    bool floor_known_ = false;
    TimePoint next_load_ = never;
    TimePoint next_throughput_ = never;
    LatencyAudit ttft_audit_;
    LatencyAudit itl_audit_;
};

}  // namespace dynaplan::plan
