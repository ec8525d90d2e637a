test('app', executable('app_test',
  files('config_deployments_test.cpp', 'config_document_test.cpp', 'config_dynamo_test.cpp', 'config_flags_test.cpp', 'config_lists_test.cpp', 'config_login_test.cpp', 'config_load_test.cpp', 'config_pages_test.cpp',
    'config_vectors_test.cpp', 'traffic_history_test.cpp'),
  cpp_args: '-DDYNAPLAN_SOURCE_ROOT="' + meson.project_source_root() + '"',
  dependencies: [app_replay_dep, json_dep, cli_dep, test_dep]), suite: 'unit')
test('app kubernetes', executable('app_kubernetes_test', files('kube_access_test.cpp', 'kube_start_test.cpp'),
  include_directories: include_directories('../..'), link_with: [app_serve_lib, app_replay_lib],
  dependencies: [app_config_dep, bus_dep, connector_dep, discovery_dep, net_dep, observe_dep, report_dep, runtime_dep, traffic_dep, test_dep]),
  suite: 'unit')
# The program as a user runs it, and as a program in another language drives it.
foreach name : ['profile_program_test', 'replay_program_test', 'step_program_test', 'upgrade_program_test', 'warm_up_program_test']
  test(name, find_program('python3'), args: [files(name + '.py'), dynaplan, meson.project_source_root()], depends: dynaplan,
    suite: 'unit', timeout: 120)
endforeach
