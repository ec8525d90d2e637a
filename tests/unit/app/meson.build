app_test_units = custom_target(command: unify, output: units.format('app_test').split(),
  input: files('cli/config_flags_test.cpp', 'config/config_deployments_test.cpp', 'config/config_document_test.cpp', 'config/target_file_test.cpp',
    'config/config_dynamo_test.cpp', 'config/config_lists_test.cpp', 'config/config_load_test.cpp',
    'config/config_login_test.cpp', 'config/config_pages_test.cpp', 'config/config_policy_test.cpp', 'config/config_pools_test.cpp', 'config/config_vectors_test.cpp',
    'config/config_reference.cpp', 'config/config_syntax_test.cpp', 'watch/decision_lines_test.cpp', 'watch/outcome_metrics_test.cpp',
    'watch/sizing_metrics_test.cpp', 'watch/usage_metrics_test.cpp', 'input/traffic_history_test.cpp',
    'adapters/kube_access_test.cpp', 'adapters/kube_start_test.cpp', 'adapters/deployed_engines_test.cpp', 'retention/retention_test.cpp'))
test('app', executable('app_test', app_test_units, include_directories: include_directories('../..'),
  dependencies: [app_flags_dep, json_dep, test_dep]), suite: 'unit')
app_models_test_units = custom_target(command: unify, output: units.format('app_models_test').split(),
  input: files('models/labels_test.cpp', 'models/model_life_test.cpp'))
app_models_test = executable('app_models_test', app_models_test_units,
  include_directories: include_directories('../..'), dependencies: [app_models_dep, test_dep])
test('app models', app_models_test, suite: 'unit', timeout: 300)
test('app models, many seeds', app_models_test, args: '-tc=models: once*', env: {'DYNAPLAN_LONG': '1'}, suite: ['long', 'long-models'], timeout: 1800)
# The program as a user runs it, and as a program in another language drives it.
foreach name : ['profile_program_test', 'replay_program_test', 'step_program_test', 'upgrade_program_test', 'trace_program_test', 'warm_up_program_test',
    'help_test', 'trace_layouts_test', 'simulate_journal_test', 'simulate_limits_test']
  test(name, find_program('python3'), args: [files('../../program/' + name + '.py'), dynaplan, meson.project_source_root()], depends: dynaplan,
    suite: 'program', timeout: 120)
endforeach
foreach name : ['input_files_test', 'input_limits_test']
  test(name, find_program('python3'), args: [files('../../program/' + name + '.py'), dynaplan, meson.project_source_root()],
    depends: dynaplan, suite: 'program', timeout: 300)
endforeach
