replay_test_units = custom_target(command: unify, output: units.format('replay_test').split(),
  input: files('budget_player_test.cpp', 'decision_differences_test.cpp',
    'feeds_test.cpp', 'journal_player_test.cpp',
    'long_run_test.cpp', 'shadow_run_test.cpp', 'sizing_run_test.cpp', 'timeline_test.cpp', 'trace_roles_test.cpp'))
test('replay', executable('replay_test', replay_test_units,
  dependencies: [replay_dep, test_dep]), suite: 'unit')
