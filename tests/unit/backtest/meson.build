backtest_test_units = custom_target(command: unify, output: units.format('backtest_test').split(),
  input: files('backtest_test.cpp', 'relief_test.cpp', 'tuner_test.cpp'))
test('backtest', executable('backtest_test', backtest_test_units, dependencies: [backtest_dep, test_dep]), suite: 'unit', timeout: 120)
