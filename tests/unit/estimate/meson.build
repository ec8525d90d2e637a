estimate_test_units = custom_target(command: unify, output: units.format('estimate_test').split(),
  input: files('advice_test.cpp', 'estimate_test.cpp', 'saving_test.cpp', 'usage_test.cpp'))
estimate_test = executable('estimate_test', estimate_test_units,
  include_directories: include_directories('../..'), dependencies: [estimate_dep, json_dep, test_dep])
test('estimate', estimate_test, suite: 'unit')
