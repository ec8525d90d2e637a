# Under sanitizers the others are built without optimisation; these searches would then take minutes each.
forecast_options = get_option('b_sanitize') == 'none' ? [] : ['optimization=1']
forecast_lib = static_library('forecast',
  files('arima.cpp', 'arima_fit.cpp', 'arima_kpss.cpp', 'arima_likelihood.cpp', 'arima_parameters.cpp',
    'arima_search.cpp', 'arima_series.cpp', 'arima_starts.cpp', 'auto.cpp', 'backtest.cpp', 'kalman.cpp', 'lasso.cpp',
    'make_predictor.cpp', 'outlook.cpp', 'predictor.cpp', 'prophet.cpp', 'prophet_fit.cpp', 'prophet_terms.cpp',
    'quasi_newton.cpp', 'seasonal_arima.cpp', 'trend.cpp'),
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep, eigen_dep],
  override_options: forecast_options)
forecast_dep = declare_dependency(link_with: forecast_lib, include_directories: pure, dependencies: [core_dep])
