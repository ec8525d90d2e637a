usage_units = custom_target(command: unify, output: units.format('usage').split(),
  input: files('coarse_hour.cpp', 'ledger_record.cpp', 'summary.cpp', 'summary_json.cpp', 'usage.cpp', 'decision_history.cpp', 'time_range.cpp',
    'baseline.cpp', 'baseline_record.cpp', 'earlier_fleet.cpp', 'forgotten_period.cpp', 'period_series.cpp', 'saving.cpp', 'saving_json.cpp'))
usage_lib = static_library('usage', usage_units, override_options: numeric_options,
  include_directories: pure, implicit_include_directories: false, dependencies: [backtest_dep, json_dep, zlib_dep])
usage_dep = declare_dependency(link_with: usage_lib, include_directories: pure, dependencies: [backtest_dep])
