decision_units = custom_target(command: unify, output: units.format('decision').split(),
  input: files('coordinator.cpp', 'coordinator_rules.cpp', 'memory_store.cpp', 'store.cpp'))
decision_lib = static_library('decision', decision_units,
  include_directories: pure, implicit_include_directories: false,
  dependencies: [core_dep])
decision_dep = declare_dependency(link_with: decision_lib, include_directories: pure, dependencies: [core_dep])
