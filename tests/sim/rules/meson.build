rig_lib = static_library('rig', 'rig.cpp', include_directories: include_directories('../..'), dependencies: [unattended_dep, test_dep])
rules_test_units = custom_target(command: unify, output: units.format('rules_test').split(),
  input: files('ceiling_test.cpp', 'explanation_test.cpp', 'last_load_test.cpp', 'memory_test.cpp', 'obstacles_test.cpp', 'pool_changes_test.cpp', 'pools_test.cpp',
    'rules_test.cpp', 'serving_test.cpp', 'trial_test.cpp', 'windup_test.cpp'))
rules_test = executable('rules_test', rules_test_units, include_directories: include_directories('../..'),
  link_with: rig_lib, dependencies: [unattended_dep, explain_dep, test_dep])
rules_steady = '*/last_load_test.cpp,*/obstacles_test.cpp,*/pools_test.cpp,*/serving_test.cpp'
test('pools', rules_test, args: '--source-file=' + rules_steady, suite: 'sim', timeout: 300)
test('pool changes', rules_test, args: '--source-file=*/pool_changes_test.cpp', suite: 'sim', timeout: 300)
test('pool changes, many seeds', rules_test, args: '--source-file=*/pool_changes_test.cpp',
  env: {'POOL_CHANGE_SEEDS': sanitized ? '20' : '1000'}, suite: ['sim', 'long', 'long-models'], timeout: 7200)
rules_others = '--source-file-exclude=*/pool_changes_test.cpp,' + rules_steady
test('rules', rules_test, args: rules_others, suite: sanitized ? ['sim', 'long', 'long-models'] : 'sim', timeout: 600)
if sanitized
  test('rules, sample', rules_test, args: [rules_others, '--test-case=*longer passes*,*decision_step_max*'], suite: 'sim', timeout: 120)
endif
