replay_units = custom_target(command: unify, output: units.format('replay').split(),
  input: files('budget_player.cpp', 'decision_differences.cpp', 'journal_player.cpp',
    'recording.cpp', 'refusals.cpp',
    'run_report.cpp', 'scenario_expect.cpp', 'scenario_player.cpp', 'session.cpp', 'shadow_run.cpp', 'sizing_run.cpp',
    'spool.cpp', 'step_filter.cpp', 'timeline.cpp', 'trace_feed.cpp', 'trace_roles.cpp', 'verdict.cpp'))
replay_lib = static_library('replay', replay_units,
  include_directories: pure, implicit_include_directories: false,
  dependencies: [core_dep, wire_dep, plan_dep, budget_dep, decision_dep, json_dep])
replay_dep = declare_dependency(link_with: replay_lib, include_directories: pure,
  dependencies: [core_dep, wire_dep, plan_dep, budget_dep, decision_dep])
