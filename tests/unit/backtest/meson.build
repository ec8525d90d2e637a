test('backtest', executable('backtest_test', 'backtest_test.cpp', 'tuner_test.cpp', dependencies: [backtest_dep, test_dep]), suite: 'unit', timeout: 120)
