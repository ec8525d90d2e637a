subdir('liveness')
# One program for these files. Each test below selects some of them, so a new file needs a test too.
loops_test_units = custom_target(command: unify, output: units.format('loops_test').split(),
  input: files('attainment_test.cpp', 'capacity_test.cpp', 'cliff_test.cpp', 'comeback_test.cpp', 'default_preset_faults_test.cpp', 'default_preset_test.cpp', 'field_test.cpp',
    'first_requests_test.cpp', 'pipeline_test.cpp', 'recording_test.cpp', 'schedule_test.cpp', 'scraped_sglang_test.cpp', 'scraped_vllm_test.cpp',
    'shared_budget_test.cpp'))
loops_test = executable('loops_test', loops_test_units, include_directories: include_directories('..'),
  dependencies: [trial_dep, engines_dep, explain_dep, budget_dep, test_dep])
# A sanitized build is about 30 times slower. It runs a sample of the closed loops, and all of them in suite long.
sanitized = get_option('b_sanitize') != 'none'
foreach loops : [['default preset', '*/default_preset_*', '*never start*,*a crash*,*changes hands*'],
                 ['pipeline', '*/pipeline_test.cpp,*/schedule_test.cpp', '*long passes*,*no queue*,*slots*,*hot engine*'],
                 ['attainment', '*/attainment_test.cpp', '*without cache hits*'],
                 ['comeback', '*/comeback_test.cpp', '*without an inventory*'],
                 ['field', '*/field_test.cpp', '*equal replicas*,*90-second peak*']]
  test(loops[0], loops_test, args: '--source-file=' + loops[1], suite: sanitized ? ['sim', 'long', 'long-models'] : 'sim', timeout: 600)
  if sanitized
    test(loops[0] + ', sample', loops_test, args: ['--source-file=' + loops[1], '--test-case=' + loops[2]], suite: 'sim', timeout: 120)
  endif
endforeach
sampled_reports_test = executable('sampled_reports_test', 'sampled_reports_test.cpp', include_directories: include_directories('..'),
  dependencies: [trial_dep, explain_dep, test_dep])
test('sampled reports', sampled_reports_test, suite: sanitized ? ['sim', 'long', 'long-models'] : 'sim', timeout: 900)
subdir('rules')
test('scraped vLLM', loops_test, args: '--source-file=*/scraped_vllm_test.cpp', suite: 'sim', timeout: 300)
test('capacity and SGLang', loops_test, args: '--source-file=*/capacity_test.cpp,*/first_requests_test.cpp,*/scraped_sglang_test.cpp', suite: 'sim', timeout: 300)
test('cliffs', loops_test, args: '--source-file=*/cliff_test.cpp', suite: sanitized ? ['sim', 'long', 'long-models'] : 'sim', timeout: 600)
test('make_recording', loops_test, args: '--source-file=*/recording_test.cpp', suite: 'sim', depends: make_recording,
  env: {'MAKE_RECORDING': make_recording.full_path()})
test('shared budget', loops_test, args: '--source-file=*/shared_budget_test.cpp', suite: 'sim', timeout: 120)
test('shared budget, many runs', loops_test, args: '--source-file=*/shared_budget_test.cpp', env: {'BUDGET_RUNS': '10000'},
  suite: ['sim', 'long', 'long-models'], timeout: 900)
targets_test = executable('targets_test', 'targets_test.cpp', include_directories: include_directories('..'), dependencies: [trial_dep, explain_dep, test_dep])
test('targets', targets_test, suite: sanitized ? ['sim', 'long', 'long-models'] : 'sim', timeout: 900)
test('engine comparison', executable('engine_comparison_test', 'engine_comparison_test.cpp', include_directories: include_directories('..'),
  dependencies: [trial_dep, engines_dep, report_dep, test_dep]), suite: sanitized ? ['sim', 'long', 'long-models'] : 'sim', timeout: 600)
liveness_test = executable('liveness_test', 'liveness/liveness_test.cpp',
  dependencies: [liveness_dep, explain_dep, test_dep])
test('liveness', liveness_test, env: {'LIVENESS_SEEDS': sanitized ? '12' : '30'}, suite: 'sim', timeout: 300)
test('liveness, even arrivals', liveness_test, env: {'LIVENESS_FIRST': '169', 'LIVENESS_SEEDS': '1'}, suite: 'sim', timeout: 300)
# In halves, so that two cores share them.
foreach first : ['0', '5000']
  test('liveness, many seeds from ' + first, liveness_test, env: {'LIVENESS_FIRST': first, 'LIVENESS_SEEDS': '5000'},
    suite: ['sim', 'long', 'long-liveness'], timeout: 7200)
endforeach
unattended_units = custom_target(command: unify, output: units.format('unattended').split(),
  input: files('unattended/advice_test.cpp', 'unattended/beliefs_test.cpp',
    'unattended/budget_test.cpp', 'unattended/forget_test.cpp', 'unattended/incident_test.cpp',
    'unattended/model_test.cpp', 'unattended/recurring_model_test.cpp',
    'unattended/recurring_test.cpp', 'unattended/shared_test.cpp', 'unattended/unattended_test.cpp'))
unattended_test = executable('unattended_test', unattended_units, override_options: numeric_options, dependencies: [unattended_dep, backtest_dep, test_dep])
most_broken = sanitized ? {} : {'UNATTENDED_MOST_BROKEN_PER_1000': '50'}  # a few seeds say nothing about a share
unattended_others = '-tce=pools*,recurring*,incident*,shared*,beliefs*,backtest*'
test('unattended', unattended_test, args: unattended_others + (sanitized ? ',rare*' : ''), env: {'UNATTENDED_SEEDS': sanitized ? '3' : '40'},
  suite: 'sim', timeout: 600)
test('unattended, many seeds', unattended_test, args: unattended_others,
  env: most_broken + {'UNATTENDED_SEEDS': sanitized ? '40' : '2000'},
  suite: ['sim', 'long', 'long-unattended'], timeout: 7200)
test('unattended pools', unattended_test, args: '-tc=pools*', env: {'UNATTENDED_POOL_SEEDS': sanitized ? '2' : '30'},
  suite: 'sim', timeout: 600)
test('unattended pools, many seeds', unattended_test, args: '-tc=pools*',
  env: most_broken + {'UNATTENDED_POOL_SEEDS': sanitized ? '20' : '1000'},
  suite: ['sim', 'long', 'long-unattended'], timeout: 7200)
test('unattended recurring', unattended_test, args: sanitized ? '-tc=recurring sym*,recurring: a limit*' : '-tc=recurring*',
  env: {'UNATTENDED_RECURRING_SEEDS': sanitized ? '2' : '40'},
  suite: 'sim', timeout: 600)
test('unattended recurring, many seeds', unattended_test, args: '-tc=recurring*',
  env: most_broken + {'UNATTENDED_RECURRING_SEEDS': sanitized ? '20' : '2000'},
  suite: ['sim', 'long', 'long-unattended'], timeout: 7200)
test('unattended shared', unattended_test, args: '-tc=shared*', env: {'UNATTENDED_SHARED_SEEDS': sanitized ? '1' : '20'},
  suite: 'sim', timeout: 600)
test('unattended shared, many seeds', unattended_test, args: '-tc=shared*', env: {'UNATTENDED_SHARED_SEEDS': sanitized ? '20' : '1000'},
  suite: ['sim', 'long', 'long-unattended'], timeout: 7200)
test('unattended incidents', unattended_test, args: '-tc=incident*', suite: sanitized ? ['sim', 'long', 'long-unattended'] : 'sim', timeout: 1200)
test('unattended beliefs', unattended_test, args: '-tc=beliefs*,backtest*', suite: sanitized ? ['sim', 'long', 'long-unattended'] : 'sim', timeout: 600)
batch_test = executable('batch_test', 'batch_test.cpp', include_directories: include_directories('..'), dependencies: [unattended_dep, test_dep])
test('batch', batch_test, suite: 'sim', timeout: 300)
unattended_search = executable('unattended_search', 'unattended/search.cpp', 'unattended/search_main.cpp',
  dependencies: [unattended_dep, cli_dep])
test('unattended search', find_program('python3'), args: [files('unattended/search_test.py'), unattended_search],
  suite: sanitized ? ['sim', 'long', 'long-unattended'] : 'sim', timeout: 600)
operations_test_units = custom_target(command: unify, output: units.format('operations_test').split(),
  input: files('operations/cluster.cpp', 'operations/operations_test.cpp', 'operations/process.cpp',
    'operations/unknown_load_test.cpp'))
operations_test = executable('operations_test', operations_test_units,
  dependencies: [app_dep, unattended_dep, test_dep])
test('operations', operations_test, env: {'OPERATIONS_SEEDS': sanitized ? '8' : '200'}, suite: 'sim', timeout: 300)
test('operations, many seeds', operations_test, env: {'OPERATIONS_SEEDS': sanitized ? '50' : '1000'}, suite: ['sim', 'long', 'long-liveness'], timeout: 1800)
