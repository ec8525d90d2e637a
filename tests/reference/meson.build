# The decision rules against a naive twin on random input, and the core's two faces against each other.
twin_test_units = custom_target(command: unify, output: units.format('twin_test').split(),
  input: files('differences.cpp', 'faces_test.cpp', 'random_world.cpp', 'twin.cpp', 'twin_model.cpp', 'twin_test.cpp',
    'twin_throughput.cpp'))
twin_test = executable('twin_test', twin_test_units,
  include_directories: include_directories('..'), dependencies: [core_dep, plan_dep, eigen_dep, test_dep])
test('twin', twin_test, suite: 'reference', timeout: 300)
