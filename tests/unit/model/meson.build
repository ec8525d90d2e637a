# support: the simulation that the percentile capacities are held to.
model_test_units = custom_target(command: unify, output: units.format('model_test').split(),
  input: files('../../support/length_queues.cpp', 'average_test.cpp', 'capacity_test.cpp', 'least_squares_test.cpp',
    'length_distribution_test.cpp', 'pass_audit_test.cpp', 'pass_model_test.cpp', 'percentile_capacity_test.cpp',
    'recent_lengths_test.cpp', 'role_model_test.cpp', 'sample_store_test.cpp', 'speed_watch_test.cpp'))
model_test = executable('model_test', model_test_units, include_directories: include_directories('../..'),
  dependencies: [model_dep, test_dep])
test('model', model_test, suite: 'unit')
test('model, whole grid', model_test, args: ['--no-skip', '-tc=*whole grid*'], suite: ['long', 'long-models'], timeout: 900)
