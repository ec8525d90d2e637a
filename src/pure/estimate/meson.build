estimate_units = custom_target(command: unify, output: units.format('estimate').split(),
  input: files('advised_role.cpp', 'coarse_hour.cpp', 'earlier_fleet.cpp', 'estimate.cpp', 'estimate_json.cpp', 'estimate_page.cpp',
    'history_load.cpp', 'history_passes.cpp', 'late_curve.cpp', 'latency.cpp', 'node_json.cpp', 'notes.cpp', 'observed_startup.cpp',
    'period_series.cpp', 'saving.cpp', 'saving_json.cpp', 'summary.cpp', 'summary_json.cpp'))
estimate_lib = static_library('estimate', estimate_units, override_options: numeric_options,
  include_directories: pure, implicit_include_directories: false, dependencies: [ledger_dep, engines_dep, plan_dep, json_dep])
estimate_dep = declare_dependency(link_with: estimate_lib, include_directories: pure, dependencies: [ledger_dep, engines_dep, plan_dep])
