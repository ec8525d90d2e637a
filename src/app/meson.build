app_root = include_directories('..')
app_settings = {'include_directories': app_root, 'implicit_include_directories': false,
  'cpp_args': '-DDYNAPLAN_VERSION="' + meson.project_version() + '"'}

# A library of its own, so that the fuzz targets need no network code.
app_config_src = files(
  'config/annotations.cpp',
  'config/config_app_fields.cpp', 'config/config_async.cpp', 'config/config_deployments.cpp', 'config/config_document.cpp', 'config/config_dynamo.cpp',
  'config/config_gateway.cpp', 'config/config_gather.cpp', 'config/config_json.cpp', 'config/config_kubernetes_fields.cpp', 'config/config_later_fields.cpp',
  'config/config_lists.cpp', 'config/config_load.cpp', 'config/config_login.cpp', 'config/config_pools.cpp',
  'config/config_policy.cpp', 'config/config_prices.cpp',
  'config/config_schema.cpp', 'config/config_show.cpp', 'config/config_table.cpp',
  'config/config_scrape.cpp', 'config/config_value.cpp', 'config/config_workloads.cpp', 'config/config_yaml.cpp', 'config/target_file.cpp',
)
app_config_units = custom_target(command: unify, output: units.format('app_config').split(),
  input: app_config_src)
app_config_lib = static_library('app_config', app_config_units, kwargs: app_settings, dependencies: [core_dep, wire_dep, schedule_dep, ledger_dep, json_dep, yaml_dep])
app_config_dep = declare_dependency(link_with: app_config_lib, include_directories: app_root, dependencies: [core_dep, wire_dep, schedule_dep, budget_dep.partial_dependency(links: true)])

app_models_units = custom_target(command: unify, output: units.format('app_models').split(),
  input: files('models/desired_models.cpp', 'models/model_record.cpp', 'models/model_table.cpp', 'models/model_verdict.cpp',
    'models/lost_limits.cpp', 'models/model_version.cpp', 'models/stored_models.cpp'))
app_models_lib = static_library('app_models', app_models_units, kwargs: app_settings, dependencies: [app_config_dep, explain_dep, json_dep, spdlog_dep])
app_models_dep = declare_dependency(link_with: app_models_lib, dependencies: [app_config_dep, explain_dep, spdlog_dep])

app_uses = [app_models_dep, replay_dep, report_dep, trial_dep, estimate_dep, bus_dep, connector_dep, discovery_dep, net_dep, observe_dep,
  runtime_dep, traffic_dep, spdlog_dep, json_dep, fmt_dep]
app_serve_src = files(
  'input/mapped_segment.cpp', 'input/temporary_spool.cpp',
  'input/files.cpp', 'input/journal_files.cpp', 'input/profile_files.cpp', 'input/request_files.cpp', 'input/runtime_trace.cpp',
  'input/trace_files.cpp', 'input/trace_totals.cpp', 'input/traffic_history.cpp', 'input/warm_up.cpp', 'input/prometheus_history.cpp',
  'adapters/engine_pools.cpp', 'adapters/jitter.cpp', 'adapters/kube_access.cpp', 'adapters/kube_service.cpp', 'adapters/kube_start.cpp', 'adapters/live_etcd.cpp',
  'adapters/live_global_store.cpp', 'adapters/kube_pauses.cpp', 'adapters/live_kubernetes.cpp', 'adapters/live_lease.cpp', 'adapters/live_scale_requests.cpp',
  'adapters/live_sources.cpp', 'adapters/live_store.cpp', 'adapters/live_traffic.cpp', 'adapters/preflight.cpp',
  'adapters/kube_facts.cpp', 'adapters/own_pods.cpp', 'adapters/live_async.cpp', 'adapters/live_gateway.cpp', 'adapters/live_scrape.cpp', 'adapters/router_workers.cpp', 'adapters/scrape_parts.cpp', 'adapters/source_parts.cpp', 'adapters/watched_file.cpp', 'adapters/file_writers.cpp',
  'adapters/endpoint_files.cpp',
  'watch/decision_lines.cpp', 'watch/dynamo_metrics.cpp', 'watch/engine_metrics.cpp', 'watch/live_log.cpp', 'watch/run_pictures.cpp',
  'watch/outcome_metrics.cpp', 'watch/run_watch.cpp', 'watch/serve_metrics.cpp', 'watch/sizing_metrics.cpp',
  'watch/batch_metrics.cpp', 'watch/pool_metrics.cpp', 'watch/quota_metrics.cpp', 'watch/shared_gpus.cpp', 'watch/usage_metrics.cpp',
  'retention/removed_models.cpp', 'retention/report_files.cpp',
  'usage/decision_notes.cpp', 'usage/history_json.cpp',
  'usage/baseline_slot.cpp', 'usage/ledger_file.cpp', 'usage/node_meter.cpp', 'usage/node_rates.cpp', 'usage/stored_usage.cpp',
  'usage/usage_meter.cpp', 'usage/usage_rates.cpp',
  'serve/config_preflight.cpp', 'serve/deployment_routes.cpp', 'serve/live_http.cpp', 'serve/serve.cpp', 'serve/serve_budget.cpp',
  'serve/serve_folders.cpp', 'serve/serve_journal.cpp', 'serve/served_deployment.cpp',
  'serve/label_watch.cpp', 'serve/model_check.cpp', 'serve/model_reader.cpp', 'serve/model_reconciler.cpp', 'serve/model_steps.cpp',
  'serve/models_json.cpp', 'serve/unplanned_pods.cpp', 'serve/worker_lanes.cpp', 'serve/config_copy.cpp', 'serve/operator_routes.cpp', 'serve/forget_route.cpp',
  'serve/node_planner.cpp', 'serve/served_deployment_conditions.cpp', 'serve/served_deployment_end.cpp',
    'serve/served_deployment_pause.cpp', 'serve/status_json.cpp', 'input/model_estimates.cpp',
)
app_serve_units = custom_target(command: unify, output: units.format('app_serve').split(),
  input: app_serve_src)
app_serve_lib = static_library('app_serve', app_serve_units, kwargs: app_settings, dependencies: app_uses)

app_cli_src = files(
  'cli/operate/command_control.cpp', 'cli/decisions/command_decisions.cpp', 'cli/decisions/command_decisions_etcd.cpp',
  'cli/decisions/command_decisions_follow.cpp', 'cli/decisions/command_decisions_http.cpp',
  'cli/decisions/command_decisions_all.cpp',
  'cli/decisions/command_decisions_once.cpp', 'cli/decisions/command_decisions_place.cpp',
  'cli/decisions/command_decisions_shell.cpp', 'cli/decisions/command_decisions_text.cpp',
  'cli/forecast/command_forecast.cpp',
  'cli/live/command_publish.cpp', 'cli/live/command_record.cpp', 'cli/live/command_serve.cpp', 'cli/live/publish_outlet.cpp',
  'cli/operate/command_pause.cpp', 'cli/operate/command_status.cpp', 'cli/operate/command_usage.cpp', 'cli/operate/command_forget.cpp',
  'cli/operate/engine_text.cpp',
  'cli/operate/node_text.cpp', 'cli/operate/planner_client.cpp', 'cli/operate/text_table.cpp', 'cli/operate/command_decisions_list.cpp',
  'cli/profile/command_profile.cpp', 'cli/profile/profile_answers.cpp',
  'cli/replay/command_replay.cpp', 'cli/replay/command_replay_journal.cpp',
  'cli/replay/command_replay_json.cpp', 'cli/replay/command_replay_sizing.cpp', 'cli/replay/command_replay_steps.cpp',
  'cli/replay/command_replay_text.cpp', 'cli/replay/command_replay_trace.cpp',
  'cli/replay/command_replay_verdict.cpp', 'cli/replay/journal_segments.cpp',
  'cli/replay/command_step.cpp', 'cli/replay/report_files.cpp',
  'cli/simulate/command_simulate.cpp', 'cli/simulate/backlog_flags.cpp', 'cli/simulate/fleet_flags.cpp', 'cli/simulate/simulate_json.cpp',
  'cli/simulate/simulate_runs.cpp', 'cli/simulate/simulate_setup.cpp', 'cli/simulate/simulate_summary.cpp',
  'cli/simulate/simulated_engine.cpp', 'cli/simulate/simulated_recording.cpp', 'cli/simulate/simulated_workload.cpp',
  'cli/simulate/simulate_verdict.cpp', 'cli/simulate/simulated_fleet.cpp', 'cli/simulate/simulated_pools.cpp',
  'cli/simulate/stated_baseline.cpp',
  'cli/simulate/simulate_costs.cpp', 'cli/operate/command_estimate.cpp',
)
app_cli_units = custom_target(command: unify, output: units.format('app_cli').split(),
  input: app_cli_src)
app_cli_lib = static_library('app_cli', app_cli_units, kwargs: app_settings, dependencies: app_uses)
app_dep = declare_dependency(link_with: [app_cli_lib, app_serve_lib], dependencies: app_uses)

# Every file that includes CLI11. They form one unit, because each unit compiles that library anew.
app_flags_unit = custom_target(command: unify, output: 'app_flags-1.cpp',
  input: files('cli/command_config.cpp', 'cli/command_line.cpp', 'cli/config_flags.cpp', 'cli/duration_flags.cpp', 'cli/help.cpp',
    'cli/trace_flags.cpp', 'cli/usage_error.cpp', 'cli/decisions/decisions_flags.cpp', 'cli/forecast/forecast_flags.cpp',
    'cli/live/live_flags.cpp', 'cli/operate/operate_flags.cpp', 'cli/profile/profile_flags.cpp', 'cli/replay/replay_flags.cpp',
    'cli/simulate/simulate_flags.cpp'))
app_flags_lib = static_library('app_flags', app_flags_unit, kwargs: app_settings, dependencies: [app_uses, cli_dep])
app_flags_dep = declare_dependency(link_with: app_flags_lib, dependencies: [app_dep, cli_dep])

dynaplan = executable('dynaplan', 'main.cpp', kwargs: app_settings, dependencies: app_flags_dep, install: true)
