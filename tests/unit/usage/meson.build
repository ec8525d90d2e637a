test('usage', executable('usage_test', 'usage_test.cpp', 'decision_history_test.cpp', 'saving_test.cpp',
  dependencies: [usage_dep, json_dep, test_dep]), suite: 'unit')
