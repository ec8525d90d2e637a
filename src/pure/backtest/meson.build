backtest_units = custom_target(command: unify, output: units.format('backtest').split(),
  input: files('advice.cpp', 'baselines.cpp', 'calibration.cpp', 'candidates.cpp', 'fleet_rule.cpp', 'history_record.cpp', 'incidents.cpp',
    'load_history.cpp', 'load_record.cpp', 'relief.cpp', 'series.cpp', 'shadow_fleet.cpp', 'tuner.cpp', 'tuner_forgetting.cpp', 'usual_cost.cpp'))
backtest_lib = static_library('backtest', backtest_units, override_options: numeric_options,
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep, forecast_dep, wire_dep, zlib_dep])
backtest_dep = declare_dependency(link_with: backtest_lib, include_directories: pure, dependencies: [core_dep, forecast_dep, wire_dep])
