usage_units = custom_target(command: unify, output: units.format('usage').split(),
  input: files('coarse_hour.cpp', 'ledger_record.cpp', 'summary.cpp', 'summary_json.cpp', 'usage.cpp'))
usage_lib = static_library('usage', usage_units,
  include_directories: pure, implicit_include_directories: false, dependencies: [backtest_dep, zlib_dep])
usage_dep = declare_dependency(link_with: usage_lib, include_directories: pure, dependencies: [backtest_dep])
