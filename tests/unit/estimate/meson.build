test('estimate', executable('estimate_test', 'estimate_test.cpp', dependencies: [estimate_dep, json_dep, test_dep]), suite: 'unit')
