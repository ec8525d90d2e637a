forecast_units = custom_target(command: unify, output: units.format('forecast').split(),
  input: files('arima/arima.cpp', 'arima/arima_fit.cpp', 'arima/arima_kpss.cpp', 'arima/arima_likelihood.cpp',
    'arima/arima_parameters.cpp', 'arima/arima_search.cpp', 'arima/arima_series.cpp', 'arima/arima_starts.cpp',
    'arima/quasi_newton.cpp', 'arima/seasonal_arima.cpp', 'backtest.cpp', 'base/predictor.cpp', 'kalman.cpp',
    'load/calendar.cpp', 'load/load_series.cpp', 'load/patterns.cpp', 'load/recurrence.cpp',
    'make_predictor.cpp', 'outlook.cpp', 'prophet/lasso.cpp', 'prophet/prophet.cpp', 'prophet/prophet_fit.cpp',
    'prophet/prophet_terms.cpp', 'stored_mix.cpp'))
forecast_lib = static_library('forecast', forecast_units,
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep, eigen_dep],
  override_options: numeric_options)
forecast_dep = declare_dependency(link_with: forecast_lib, include_directories: pure, dependencies: [core_dep])
