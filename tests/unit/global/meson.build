global_test_units = custom_target(command: unify, output: units.format('global_test').split(),
  input: files('caller_test.cpp', 'global_planner_test.cpp', 'twin_test.cpp'))
global_test = executable('global_test', global_test_units,
  dependencies: [global_dep, test_dep])
test('global', global_test, suite: 'unit')
