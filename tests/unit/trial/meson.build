trial_test_units = custom_target(command: unify, output: units.format('trial_test').split(),
  input: files('baselines_test.cpp', 'closed_loop_test.cpp', 'demand_test.cpp', 'foresight_test.cpp', 'measured_engine_test.cpp',
    'recording_test.cpp', 'score_card_test.cpp'))
trial_test = executable('trial_test', trial_test_units, include_directories: include_directories('../..'),
  dependencies: [trial_dep, wire_dep, test_dep])
# Whole runs of fleets: two minutes where nothing is optimised and sanitizers watch.
test('trial', trial_test, suite: 'unit', timeout: 120)
