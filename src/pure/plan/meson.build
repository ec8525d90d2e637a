plan_sources = files('agenda.cpp', 'planner.cpp', 'planner_carry_over.cpp', 'planner_state.cpp', 'planner_tick.cpp')

plan_sources += files('fleet/dialect.cpp', 'fleet/guard.cpp', 'fleet/guard_decisions.cpp', 'fleet/guard_version_1.cpp', 'fleet/role_fleet.cpp',
    'planner_limits.cpp', 'sizing/fleet_limits.cpp', 'fleet/roster.cpp', 'fleet/tracker.cpp')

plan_sources += files('demand/arrival_meter.cpp', 'demand/demand_forecast.cpp', 'demand/forecast_span.cpp')

plan_sources += files('sizing/budget.cpp', 'sizing/queueing.cpp', 'sizing/replica_need.cpp', 'sizing/signal.cpp')

plan_sources += files('classic/final_clamp.cpp', 'classic/live_need.cpp', 'classic/load_pass.cpp', 'classic/patience.cpp',
  'classic/reference_clamp.cpp', 'classic/rules.cpp', 'classic/rules_models.cpp',
  'classic/throughput_pass.cpp', 'classic/vote.cpp')

plan_sources += files('pipeline/capacity.cpp', 'pipeline/cost.cpp', 'pipeline/demand.cpp', 'pipeline/evidence.cpp', 'pipeline/histogram.cpp',
    'pipeline/pipeline_evidence.cpp', 'pipeline/hold.cpp', 'pipeline/in_flight.cpp',
  'pipeline/limit.cpp', 'pipeline/load_series.cpp', 'pipeline/meter.cpp', 'pipeline/outcome.cpp', 'pipeline/pipeline.cpp',
  'pipeline/pipeline_state.cpp', 'pipeline/recommend.cpp', 'pipeline/recurrence.cpp', 'pipeline/stabilize.cpp',
  'pipeline/traffic.cpp', 'pipeline/batch_limits.cpp')

plan_units = custom_target(command: unify, output: units.format('plan').split(),
  input: plan_sources)
plan_lib = static_library('plan', plan_units, override_options: numeric_options,
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep, model_dep, forecast_dep, profile_dep])
plan_dep = declare_dependency(link_with: plan_lib, include_directories: pure,
  dependencies: [core_dep, model_dep, forecast_dep, profile_dep])
