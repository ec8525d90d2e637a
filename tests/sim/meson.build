subdir('liveness')
subdir('unattended')
default_preset_test = executable('default_preset_test', 'default_preset_faults_test.cpp', 'default_preset_test.cpp',
  include_directories: include_directories('..'), dependencies: [trial_dep, wire_dep, test_dep])
pipeline_test = executable('pipeline_test', 'pipeline_test.cpp', 'schedule_test.cpp', include_directories: include_directories('..'),
  dependencies: [trial_dep, wire_dep, test_dep])
comeback_test = executable('comeback_test', 'comeback_test.cpp', include_directories: include_directories('..'),
  dependencies: [trial_dep, test_dep])
field_test = executable('field_test', 'field_test.cpp', include_directories: include_directories('..'), dependencies: [trial_dep, test_dep])
rules_test = executable('rules_test', 'rules/rules_test.cpp', 'rules/windup_test.cpp', 'rules/explanation_test.cpp',
  'rules/trial_test.cpp', 'rules/memory_test.cpp',
  dependencies: [plan_dep, wire_dep, test_dep])
# A sanitized build is about 30 times slower. It runs a sample of the closed loops, and all of them in suite long.
sanitized = get_option('b_sanitize') != 'none'
foreach loops : [['default preset', default_preset_test, '*never start*,*a crash*,*changes hands*'],
                 ['pipeline', pipeline_test, '*long passes*,*no queue*,*slots*,*hot engine*'],
                 ['comeback', comeback_test, '*without an inventory*'],
                 ['field', field_test, '*equal replicas*,*90-second peak*'],
                 ['rules', rules_test, '*longer passes*,*decision_step_max*']]
  test(loops[0], loops[1], suite: sanitized ? ['sim', 'long', 'long-models'] : 'sim', timeout: 600)
  if sanitized
    test(loops[0] + ', sample', loops[1], args: '--test-case=' + loops[2], suite: 'sim', timeout: 120)
  endif
endforeach
scraped_vllm_test = executable('scraped_vllm_test', 'scraped_vllm_test.cpp', include_directories: include_directories('..'),
  dependencies: [plan_dep, wire_dep, test_dep])
test('scraped vLLM', scraped_vllm_test, suite: 'sim', timeout: 300)
capacity_test = executable('capacity_test', 'capacity_test.cpp', 'scraped_sglang_test.cpp', include_directories: include_directories('..'),
  cpp_args: '-DDYNAPLAN_SGLANG_PAGES="' + meson.current_source_dir() / 'sglang' + '"', dependencies: [plan_dep, wire_dep, test_dep])
test('capacity and SGLang', capacity_test, suite: 'sim', timeout: 300)
recording_test = executable('recording_test', 'recording_test.cpp', dependencies: [wire_dep, test_dep])
test('make_recording', recording_test, suite: 'sim', depends: make_recording,
  env: {'MAKE_RECORDING': make_recording.full_path()})
shared_budget_test = executable('shared_budget_test', 'shared_budget_test.cpp', dependencies: [budget_dep, sim_dep, test_dep])
test('shared budget', shared_budget_test, suite: 'sim', timeout: 120)
test('shared budget, many runs', shared_budget_test, env: {'BUDGET_RUNS': '10000'}, suite: ['sim', 'long', 'long-models'], timeout: 900)
liveness_test = executable('liveness_test', 'liveness/liveness_test.cpp',
  cpp_args: '-DDYNAPLAN_SOURCE_ROOT="' + meson.project_source_root() + '"',
  dependencies: [liveness_dep, test_dep])
test('liveness', liveness_test, env: {'LIVENESS_SEEDS': sanitized ? '12' : '30'}, suite: 'sim', timeout: 300)
test('liveness, even arrivals', liveness_test, env: {'LIVENESS_FIRST': '169', 'LIVENESS_SEEDS': '1'}, suite: 'sim', timeout: 300)
# In halves, so that two cores share them.
foreach first : ['0', '5000']
  test('liveness, many seeds from ' + first, liveness_test, env: {'LIVENESS_FIRST': first, 'LIVENESS_SEEDS': '5000'},
    suite: ['sim', 'long', 'long-liveness'], timeout: 7200)
endforeach
unattended_units = custom_target(command: unify, output: units.format('unattended').split(),
  input: files('unattended/beliefs_test.cpp', 'unattended/budget_test.cpp', 'unattended/incident_test.cpp', 'unattended/model_test.cpp', 'unattended/recurring_model_test.cpp',
    'unattended/recurring_test.cpp', 'unattended/shared_test.cpp', 'unattended/unattended_test.cpp'))
unattended_test = executable('unattended_test', unattended_units, override_options: numeric_options, dependencies: [unattended_dep, test_dep])
unattended_others = '-tce=pools*,recurring*,incident*,shared*'
test('unattended', unattended_test, args: unattended_others + (sanitized ? ',rare*' : ''), env: {'UNATTENDED_SEEDS': sanitized ? '3' : '40'},
  suite: 'sim', timeout: 600)
test('unattended, many seeds', unattended_test, args: unattended_others, env: {'UNATTENDED_SEEDS': sanitized ? '40' : '2000'},
  suite: ['sim', 'long', 'long-unattended'], timeout: 7200)
test('unattended pools', unattended_test, args: '-tc=pools*', env: {'UNATTENDED_POOL_SEEDS': sanitized ? '2' : '30'},
  suite: 'sim', timeout: 600)
test('unattended pools, many seeds', unattended_test, args: '-tc=pools*', env: {'UNATTENDED_POOL_SEEDS': sanitized ? '20' : '1000'},
  suite: ['sim', 'long', 'long-unattended'], timeout: 7200)
test('unattended recurring', unattended_test, args: sanitized ? '-tc=recurring sym*,recurring: a limit*' : '-tc=recurring*',
  env: {'UNATTENDED_RECURRING_SEEDS': sanitized ? '2' : '40'},
  suite: 'sim', timeout: 600)
test('unattended recurring, many seeds', unattended_test, args: '-tc=recurring*', env: {'UNATTENDED_RECURRING_SEEDS': sanitized ? '20' : '2000'},
  suite: ['sim', 'long', 'long-unattended'], timeout: 7200)
test('unattended shared', unattended_test, args: '-tc=shared*', env: {'UNATTENDED_SHARED_SEEDS': sanitized ? '1' : '20'},
  suite: 'sim', timeout: 600)
test('unattended shared, many seeds', unattended_test, args: '-tc=shared*', env: {'UNATTENDED_SHARED_SEEDS': sanitized ? '20' : '1000'},
  suite: ['sim', 'long', 'long-unattended'], timeout: 7200)
test('unattended incidents', unattended_test, args: '-tc=incident*', suite: sanitized ? ['sim', 'long', 'long-unattended'] : 'sim', timeout: 1200)
unattended_search = executable('unattended_search', 'unattended/search.cpp', 'unattended/search_main.cpp',
  dependencies: [unattended_dep, cli_dep])
test('unattended search', find_program('python3'), args: [files('unattended/search_test.py'), unattended_search],
  suite: sanitized ? ['sim', 'long', 'long-unattended'] : 'sim', timeout: 600)
operations_test = executable('operations_test', 'operations/cluster.cpp', 'operations/operations_test.cpp', 'operations/process.cpp',
  dependencies: [app_dep, sim_dep, test_dep])
test('operations', operations_test, env: {'OPERATIONS_SEEDS': sanitized ? '8' : '200'}, suite: 'sim', timeout: 300)
test('operations, many seeds', operations_test, env: {'OPERATIONS_SEEDS': sanitized ? '50' : '1000'}, suite: ['sim', 'long', 'long-liveness'], timeout: 1800)
