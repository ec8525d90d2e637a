budget_test = executable('budget_test', 'arbiter_test.cpp', 'ask_test.cpp', 'quotas_test.cpp', dependencies: [budget_dep, test_dep])
test('budget', budget_test, suite: 'unit')
