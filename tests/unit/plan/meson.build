plan_test_units = custom_target(command: unify, output: units.format('plan_test').split(),
  input: files('agenda_test.cpp', 'classic/final_clamp_test.cpp', 'classic/patience_test.cpp',
    'classic/vote_test.cpp', 'demand/forecast_span_test.cpp', 'fleet/dialect_test.cpp', 'fleet/guard_test.cpp', 'fleet/roster_test.cpp',
    'fleet/startup_meter_test.cpp', 'fleet/tracker_test.cpp', 'pipeline/evidence_test.cpp',
    'pipeline/batch_doubt_test.cpp', 'pipeline/loss_reserve_test.cpp', 'pipeline/spare_test.cpp',
    'pipeline/batch_limits_test.cpp', 'pipeline/growth_test.cpp', 'pipeline/policy_test.cpp', 'pipeline/trial_memory_test.cpp',
    'pipeline/forecast_error_test.cpp', 'pipeline/meter_test.cpp', 'pipeline/verdict_test.cpp',
    'selection_test.cpp', 'sizing/allocator_test.cpp', 'classic/budget_test.cpp', 'sizing/fleet_limits_test.cpp',
    'fleet/rolling_update_test.cpp', 'fleet/startup_plan_test.cpp', 'fleet/unready_kept_test.cpp'))
plan_test = executable('plan_test', plan_test_units, dependencies: [plan_dep, test_dep])
test('plan', plan_test, suite: 'unit')
pools_test_units = custom_target(command: unify, output: units.format('pools_test').split(),
  input: files('pipeline/beliefs_test.cpp', 'pipeline/breach_test.cpp',
    'pipeline/request_cost_test.cpp', 'pipeline/safety_test.cpp',
    'planner_state_test.cpp'))
pools_test = executable('pools_test', pools_test_units, include_directories: include_directories('../..'), dependencies: [plan_dep, test_dep])
test('plan pools', pools_test, suite: 'unit', timeout: 300)
