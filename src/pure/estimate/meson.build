estimate_units = custom_target(command: unify, output: units.format('estimate').split(),
  input: files('estimate.cpp', 'estimate_json.cpp', 'estimate_page.cpp', 'advised_role.cpp', 'history_load.cpp',
    'history_passes.cpp', 'late_curve.cpp', 'latency.cpp', 'notes.cpp'))
estimate_lib = static_library('estimate', estimate_units, override_options: numeric_options,
  include_directories: pure, implicit_include_directories: false, dependencies: [engines_dep, usage_dep, plan_dep])
estimate_dep = declare_dependency(link_with: estimate_lib, include_directories: pure, dependencies: [engines_dep, usage_dep, plan_dep])
