test('replay', executable('replay_test',
  files('budget_player_test.cpp', 'core_scenario_test.cpp', 'feeds_test.cpp', 'journal_player_test.cpp', 'shadow_run_test.cpp', 'sizing_run_test.cpp', 'timeline_test.cpp', 'trace_roles_test.cpp'),
  dependencies: [replay_dep, test_dep]), suite: 'unit')
