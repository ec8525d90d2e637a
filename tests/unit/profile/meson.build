profile_test_units = custom_target(command: unify, output: units.format('profile_test').split(),
  input: files('bootstrap_test.cpp', 'correction_test.cpp', 'decode_interpolator_test.cpp', 'need_test.cpp',
    'prefill_interpolator_test.cpp', 'sizing_test.cpp', 'surface_test.cpp', 'sweep_test.cpp'))
profile_test = executable('profile_test', profile_test_units,
  dependencies: [profile_dep, test_dep])
test('profile', profile_test, suite: 'unit')
