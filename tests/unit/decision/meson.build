decision_test_units = custom_target(command: unify, output: units.format('decision_test').split(),
  input: files('coordinator_test.cpp', 'memory_store_test.cpp', 'pools_test.cpp',
    'store_trouble_test.cpp', 'timeout_test.cpp'))
decision_test = executable('decision_test', decision_test_units,
  dependencies: [decision_dep, test_dep])
test('decision', decision_test, suite: 'unit')
