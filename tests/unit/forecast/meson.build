forecast_test_units = custom_target(command: unify, output: units.format('forecast_test').split(),
  input: files('allocation_test.cpp', 'arima/arima_likelihood_test.cpp', 'arima/arima_search_test.cpp', 'arima/arima_test.cpp',
    'arima/quasi_newton_test.cpp', 'arima/seasonal_arima_test.cpp', 'backtest_test.cpp',
    'base/predictor_test.cpp', 'kalman_test.cpp', 'load/load_test.cpp', 'outlook_test.cpp', 'prophet/lasso_test.cpp', 'prophet/prophet_fit_test.cpp',
    'prophet/prophet_test.cpp'))
forecast_test = executable('forecast_test', forecast_test_units,
  include_directories: include_directories('../..'), dependencies: [forecast_dep, eigen_dep, test_dep])
# The searches take minutes where nothing is optimised and sanitizers watch.
test('forecast', forecast_test, suite: 'unit', timeout: 300, priority: 10)
