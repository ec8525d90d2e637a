default_preset_test = executable('default_preset_test', 'default_preset_faults_test.cpp', 'default_preset_test.cpp',
  dependencies: [trial_dep, test_dep])
test('default preset', default_preset_test, suite: 'sim', timeout: 600)
test('pipeline', executable('pipeline_test', 'pipeline_test.cpp', dependencies: [trial_dep, test_dep]), suite: 'sim', timeout: 600)
recording_test = executable('recording_test', 'recording_test.cpp', dependencies: [wire_dep, test_dep])
test('make_recording', recording_test, suite: 'sim', depends: make_recording,
  env: {'MAKE_RECORDING': make_recording.full_path()})
shared_budget_test = executable('shared_budget_test', 'shared_budget_test.cpp', dependencies: [budget_dep, sim_dep, test_dep])
test('shared budget', shared_budget_test, suite: 'sim', timeout: 120)
test('shared budget, many runs', shared_budget_test, env: {'BUDGET_RUNS': '10000'}, suite: ['sim', 'long'], timeout: 900)
