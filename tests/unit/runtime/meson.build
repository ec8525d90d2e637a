runtime_test_units = custom_target(command: unify, output: units.format('runtime_test').split(),
  input: files('api/control_updates_test.cpp', 'api/schedules_test.cpp', 'news_test.cpp', 'scale_requests_test.cpp', 'service_store_test.cpp',
    'service_test.cpp', 'shared_budget_test.cpp', 'tick_values_test.cpp', 'traffic_test.cpp', 'trial_log_test.cpp', 'api/outcomes_json_test.cpp',
    'fleet_events_test.cpp', 'breach_onset_test.cpp', 'split_leadership_test.cpp', 'safety_log_test.cpp',
    'fleet_driver_test.cpp', 'drain_tracker_test.cpp', 'pool_log_test.cpp', 'shared_quotas_test.cpp', 'condition_watch_test.cpp'))
runtime_test = executable('runtime_test', runtime_test_units, include_directories: include_directories('..'),
  dependencies: [runtime_dep, json_dep, test_dep])
test('runtime', runtime_test, suite: 'unit')
