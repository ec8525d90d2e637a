app_config_src = files('command_config.cpp', 'config_app_fields.cpp', 'config_deployments.cpp', 'config_document.cpp', 'config_dynamo.cpp', 'config_flags.cpp',
  'config_gather.cpp', 'config_json.cpp', 'config_kubernetes_fields.cpp', 'config_later_fields.cpp', 'config_lists.cpp', 'config_load.cpp', 'config_login.cpp',
  'config_reference.cpp', 'config_schema.cpp', 'config_show.cpp', 'config_table.cpp', 'config_words.cpp',
  'config_yaml.cpp')
app_config_lib = static_library('app_config', app_config_src,
  include_directories: [pure, include_directories('..')], implicit_include_directories: false,
  dependencies: [core_dep, json_dep, yaml_dep, cli_dep])
app_config_dep = declare_dependency(link_with: app_config_lib, include_directories: include_directories('..'),
  dependencies: [core_dep])

app_replay_lib = static_library('app_replay',
  files('command_replay.cpp', 'command_replay_core.cpp', 'command_replay_journal.cpp', 'command_replay_json.cpp', 'command_replay_sizing.cpp',
    'command_replay_steps.cpp', 'command_replay_text.cpp', 'command_replay_trace.cpp', 'command_report.cpp', 'command_step.cpp', 'files.cpp', 'journal_files.cpp', 'profile_files.cpp', 'report_files.cpp',
    'request_files.cpp', 'trace_files.cpp', 'traffic_history.cpp', 'warm_up.cpp'),
  include_directories: include_directories('..'), implicit_include_directories: false,
  cpp_args: '-DDYNAPLAN_VERSION="' + meson.project_version() + '"',
  dependencies: [app_config_dep, observe_dep, replay_dep, report_dep, json_dep, cli_dep, fmt_dep])
app_replay_dep = declare_dependency(link_with: app_replay_lib, include_directories: include_directories('..'),
  dependencies: [app_config_dep, replay_dep])
app_serve_lib = static_library('app_serve', files('config_preflight.cpp'),
  files('command_publish.cpp', 'command_record.cpp', 'command_serve.cpp', 'deployment_routes.cpp', 'dynamo_metrics.cpp', 'engine_metrics.cpp', 'kube_access.cpp', 'kube_start.cpp', 'live_etcd.cpp', 'live_global_store.cpp', 'live_http.cpp', 'live_kubernetes.cpp', 'live_lease.cpp', 'live_log.cpp', 'live_scale_requests.cpp', 'live_sources.cpp', 'live_store.cpp', 'live_traffic.cpp', 'publish_outlet.cpp', 'run_pictures.cpp', 'run_watch.cpp', 'runtime_trace.cpp', 'serve.cpp', 'serve_budget.cpp', 'serve_folders.cpp', 'serve_journal.cpp', 'serve_metrics.cpp', 'serve_parts.cpp', 'served_deployment.cpp', 'source_parts.cpp'),
  include_directories: include_directories('..'), implicit_include_directories: false,
  cpp_args: '-DDYNAPLAN_VERSION="' + meson.project_version() + '"', link_with: app_replay_lib,
  dependencies: [app_config_dep, bus_dep, connector_dep, discovery_dep, net_dep, observe_dep, report_dep, runtime_dep, traffic_dep, spdlog_dep, zmq_dep, boost_dep, json_dep, yaml_dep, cli_dep])
app_decisions_lib = static_library('app_decisions',
  files('command_control.cpp', 'command_decisions.cpp', 'command_decisions_etcd.cpp', 'command_decisions_follow.cpp', 'command_decisions_http.cpp', 'command_decisions_once.cpp',
    'command_decisions_place.cpp', 'command_decisions_shell.cpp', 'command_decisions_text.cpp'),
  include_directories: include_directories('..'), implicit_include_directories: false, link_with: app_replay_lib,
  dependencies: [app_config_dep, net_dep, boost_dep, json_dep, cli_dep])
app_profile_lib = static_library('app_profile',
  files('command_forecast.cpp', 'forecast_page.cpp', 'command_profile.cpp', 'command_profile_json.cpp', 'command_profile_text.cpp'),
  include_directories: include_directories('..'), implicit_include_directories: false, link_with: app_replay_lib,
  dependencies: [core_dep, wire_dep, forecast_dep, observe_dep, profile_dep, json_dep, cli_dep, fmt_dep])
app_simulate_lib = static_library('app_simulate',
  files('command_simulate.cpp', 'fleet_flags.cpp', 'simulate_json.cpp', 'simulate_runs.cpp', 'simulate_setup.cpp', 'simulate_summary.cpp', 'simulated_recording.cpp',
    'simulated_engine.cpp', 'simulated_workload.cpp'),
  include_directories: include_directories('..'), implicit_include_directories: false, link_with: app_replay_lib,
  dependencies: [app_config_dep, trial_dep, wire_dep, observe_dep, json_dep, cli_dep, fmt_dep, dependency('threads')])
app_simulate_dep = declare_dependency(link_with: app_simulate_lib, include_directories: include_directories('..'),
  dependencies: [app_replay_dep, trial_dep, observe_dep])
dynaplan = executable('dynaplan', 'main.cpp',
  include_directories: include_directories('..'), implicit_include_directories: false,
  cpp_args: '-DDYNAPLAN_VERSION="' + meson.project_version() + '"',
  link_with: [app_decisions_lib, app_profile_lib, app_serve_lib, app_simulate_lib, app_replay_lib], dependencies: [app_config_dep, replay_dep, cli_dep], install: true)
