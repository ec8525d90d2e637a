plan_test = executable('plan_test', 'agenda_test.cpp', 'sizing/budget_test.cpp', 'classic/final_clamp_test.cpp', 'demand/forecast_span_test.cpp', 'fleet/guard_test.cpp', 'classic/live_need_test.cpp',
  'fleet/roster_test.cpp', 'fleet/startup_meter_test.cpp', 'fleet/tracker_test.cpp', 'classic/vote_test.cpp',
  'fleet/dialect_test.cpp', 'sizing/fleet_limits_test.cpp', 'pipeline/forecast_test.cpp', 'pipeline/policy_test.cpp', dependencies: [plan_dep, test_dep])
test('plan', plan_test, suite: 'unit')
test('plan state', executable('planner_state_test', 'planner_state_test.cpp', include_directories: include_directories('../..'),
  dependencies: [plan_dep, test_dep]), suite: 'unit', timeout: 120)
