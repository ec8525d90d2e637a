model_test_units = custom_target(command: unify, output: units.format('model_test').split(),
  input: files('average_test.cpp', 'capacity_test.cpp', 'least_squares_test.cpp', 'pass_curve_test.cpp', 'pass_model_test.cpp',
    'role_model_test.cpp', 'sample_store_test.cpp', 'speed_watch_test.cpp'))
model_test = executable('model_test', model_test_units, include_directories: include_directories('../..'),
  dependencies: [model_dep, test_dep])
test('model', model_test, suite: 'unit')
