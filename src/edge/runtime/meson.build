runtime_input_src = files('api/api_input.cpp')
runtime_units = custom_target(command: unify, output: units.format('runtime').split(),
  input: runtime_input_src + files('api/api.cpp', 'api/control.cpp', 'api/control_updates.cpp', 'api/scale_api.cpp', 'api/schedules.cpp',
    'api/outcomes_json.cpp', 'api/pauses.cpp', 'api/state_feed.cpp', 'api/state_json.cpp', 'api/lease_route.cpp', 'api/targets_json.cpp',
    'breach_onset.cpp', 'decision_json.cpp', 'condition_watch.cpp', 'fleet_driver.cpp', 'news.cpp', 'scale_requests.cpp',
    'service.cpp', 'shared_budget.cpp', 'tick_values.cpp', 'drain_tracker.cpp', 'removals.cpp', 'trial_log.cpp',
    'engine_findings.cpp', 'pool_log.cpp', 'safety_log.cpp', 'fleet_events.cpp', 'split_leadership.cpp',
    'shared_budget_asks.cpp', 'shared_budget_conditions.cpp', 'shared_budget_quotas.cpp'))
runtime_lib = static_library('runtime', runtime_units,
  include_directories: edge, implicit_include_directories: false,
  dependencies: [core_dep, wire_dep, explain_dep, cluster_dep, plan_dep, decision_dep, global_dep, port_dep, net_dep, json_dep, fmt_dep, budget_dep, schedule_dep])
runtime_dep = declare_dependency(link_with: runtime_lib, include_directories: edge,
  dependencies: [core_dep, wire_dep, explain_dep, cluster_dep, plan_dep, decision_dep, global_dep, port_dep, net_dep, budget_dep, schedule_dep])
