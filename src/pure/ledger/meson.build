ledger_units = custom_target(command: unify, output: units.format('ledger').split(),
  input: files('baseline.cpp', 'baseline_record.cpp', 'bill.cpp', 'decision_history.cpp', 'forgotten_period.cpp', 'ledger_record.cpp',
    'node_hours.cpp', 'time_range.cpp', 'usage.cpp'))
ledger_lib = static_library('ledger', ledger_units,
  include_directories: pure, implicit_include_directories: false, dependencies: [backtest_dep, zlib_dep])
ledger_dep = declare_dependency(link_with: ledger_lib, include_directories: pure, dependencies: [backtest_dep])
