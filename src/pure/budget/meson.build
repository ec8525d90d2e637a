budget_units = custom_target(command: unify, output: units.format('budget').split(),
  input: files('arbiter.cpp', 'arbiter_quotas.cpp', 'ask.cpp', 'call.cpp', 'division.cpp', 'grant_json.cpp', 'quotas.cpp', 'scope.cpp'))
budget_lib = static_library('budget', budget_units,
  include_directories: pure, implicit_include_directories: false, dependencies: [core_dep, wire_dep, plan_dep])
budget_dep = declare_dependency(link_with: budget_lib, include_directories: pure, dependencies: [core_dep, wire_dep, plan_dep])
