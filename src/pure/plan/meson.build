plan_sources = files('agenda.cpp', 'measure_only.cpp', 'planner.cpp', 'planner_carry_over.cpp', 'planner_pools.cpp', 'planner_state.cpp', 'planner_tick.cpp')

plan_sources += files('fleet/dialect.cpp', 'fleet/gaps.cpp', 'fleet/guard.cpp', 'fleet/guard_decisions.cpp', 'fleet/guard_version_1.cpp', 'fleet/role_fleet.cpp',
    'planner_limits.cpp', 'sizing/fleet_limits.cpp', 'fleet/pool_fleets.cpp', 'fleet/roster.cpp', 'fleet/tracker.cpp')

plan_sources += files('demand/demand_forecast.cpp', 'demand/forecast_span.cpp')

plan_sources += files('sizing/allocator.cpp', 'sizing/queueing.cpp')

plan_sources += files('classic/final_clamp.cpp', 'classic/load_pass.cpp', 'classic/patience.cpp',
  'classic/reference_clamp.cpp', 'classic/rules.cpp', 'classic/rules_models.cpp',
  'classic/budget.cpp', 'classic/replica_need.cpp', 'classic/signal.cpp', 'classic/throughput_pass.cpp', 'classic/vote.cpp')

plan_sources += files('pipeline/beliefs.cpp', 'pipeline/pipeline.cpp', 'pipeline/pipeline_facts.cpp', 'pipeline/pipeline_limits.cpp',
  'pipeline/pipeline_state.cpp', 'pipeline/tune.cpp')
plan_sources += files('pipeline/measure/batch_limits.cpp', 'pipeline/measure/cost.cpp', 'pipeline/measure/evidence.cpp',
  'pipeline/measure/histogram.cpp', 'pipeline/measure/in_flight.cpp', 'pipeline/measure/meter.cpp', 'pipeline/measure/meter_latency.cpp',
  'pipeline/measure/meter_pools.cpp', 'pipeline/measure/meter_survey.cpp', 'pipeline/measure/pool_speeds.cpp',
  'pipeline/measure/batching.cpp', 'pipeline/measure/ceiling_proof.cpp', 'pipeline/measure/cliff.cpp',
  'pipeline/measure/recent_values.cpp', 'pipeline/measure/slot_limit.cpp', 'pipeline/measure/symptoms.cpp')
plan_sources += files('pipeline/demand/demand.cpp', 'pipeline/demand/forecast_error.cpp', 'pipeline/demand/headroom.cpp',
  'pipeline/demand/last_load.cpp', 'pipeline/demand/traffic.cpp')
plan_sources += files('pipeline/trials/baselines.cpp', 'pipeline/trials/growth_check.cpp', 'pipeline/trials/growth_close.cpp',
  'pipeline/trials/growth_limits.cpp', 'pipeline/trials/growth_order.cpp', 'pipeline/trials/verdict.cpp')
plan_sources += files('pipeline/pools/mix.cpp', 'pipeline/pools/mix_order.cpp', 'pipeline/pools/mix_search.cpp',
  'pipeline/pools/pool_limits.cpp', 'pipeline/pools/pool_record.cpp')
plan_sources += files('pipeline/reserves/loss_budget.cpp', 'pipeline/reserves/loss_reserve.cpp', 'pipeline/reserves/prefix_cache.cpp')
plan_sources += files('pipeline/facts/absence_watch.cpp', 'pipeline/facts/capacity.cpp', 'pipeline/facts/unheard_step.cpp',
  'pipeline/facts/wake_watch.cpp')
plan_sources += files('pipeline/claims/claim.cpp', 'pipeline/claims/load.cpp', 'pipeline/claims/schedule.cpp')
plan_sources += files('pipeline/limits/allocation.cpp', 'pipeline/limits/hold.cpp', 'pipeline/limits/limit.cpp',
  'pipeline/limits/safety.cpp', 'pipeline/limits/spare.cpp', 'pipeline/limits/stabilize.cpp')
plan_sources += files('pipeline/batch/batch_stage.cpp', 'pipeline/batch/deadline.cpp', 'pipeline/batch/dispatcher.cpp',
  'pipeline/batch/leases.cpp', 'pipeline/batch/price.cpp', 'pipeline/batch/quiet_hours.cpp', 'pipeline/batch/report_check.cpp',
  'pipeline/batch/room.cpp', 'pipeline/batch/suspects.cpp', 'pipeline/batch/work_split.cpp')
plan_sources += files('pipeline/explain/outcome.cpp', 'pipeline/explain/pool_outcome.cpp', 'pipeline/explain/target_options.cpp')

plan_units = custom_target(command: unify, output: units.format('plan').split(),
  input: plan_sources)
plan_lib = static_library('plan', plan_units, override_options: numeric_options,
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep, model_dep, forecast_dep, profile_dep, backtest_dep])
plan_dep = declare_dependency(link_with: plan_lib, include_directories: pure,
  dependencies: [core_dep, model_dep, forecast_dep, profile_dep, backtest_dep])
