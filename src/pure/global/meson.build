global_units = custom_target(command: unify, output: units.format('global').split(),
  input: files('budget_band.cpp', 'caller.cpp', 'global_planner.cpp'))
global_lib = static_library('global', global_units,
  include_directories: pure, implicit_include_directories: false,
  dependencies: [core_dep])
global_dep = declare_dependency(link_with: global_lib, include_directories: pure, dependencies: [core_dep])
