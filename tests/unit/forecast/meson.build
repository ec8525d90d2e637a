forecast_test = executable('forecast_test',
  files('allocation_test.cpp', 'arima/arima_likelihood_test.cpp', 'arima/arima_search_test.cpp', 'arima/arima_test.cpp', 'auto_test.cpp', 'backtest_test.cpp',
    'kalman_test.cpp', 'prophet/lasso_test.cpp', 'outlook_test.cpp', 'base/predictor_test.cpp', 'prophet/prophet_fit_test.cpp', 'prophet/prophet_test.cpp', 'arima/quasi_newton_test.cpp', 'arima/seasonal_arima_test.cpp', 'trend_test.cpp'),
  include_directories: include_directories('../..'), dependencies: [forecast_dep, eigen_dep, test_dep])
# The searches take minutes where nothing is optimised and sanitizers watch.
test('forecast', forecast_test, suite: 'unit', timeout: 300)
