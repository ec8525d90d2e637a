# No other file may get a path of this checkout in its flags: ccache could not share its object with other checkouts.
paths_dep = declare_dependency(include_directories: include_directories('.'),
  link_with: static_library('paths', 'support/paths.cpp',
    cpp_args: ['-DDYNAPLAN_SOURCE_ROOT="@0@"'.format(meson.project_source_root()), '-DDYNAPLAN_BUILD_ROOT="@0@"'.format(meson.project_build_root())]))
# doctest's main is compiled once, and what starts real servers.
doctest_main_lib = static_library('doctest_main', files('support/doctest_main.cpp', 'support/server_process.cpp'),
  include_directories: include_directories('.'), dependencies: [doctest_dep])
test_args = ['-DDOCTEST_CONFIG_SUPER_FAST_ASSERTS']
if get_option('b_sanitize').contains('undefined')
  # These checks double the compile time of test code. The libraries under test keep them.
  test_args += '-fno-sanitize=null,alignment,vptr,pointer-overflow'
endif
optimized_test_dep = declare_dependency(link_with: doctest_main_lib, compile_args: test_args, dependencies: [doctest_dep, paths_dep])
# Optimizing a unit test takes longer than running it.
test_dep = declare_dependency(compile_args: '-O0', dependencies: optimized_test_dep)
# The sources are among the tests of wire, because they use its internal headers.
wire_tools_dep = declare_dependency(include_directories: include_directories('.'),
  link_with: static_library('wire_tools', files('unit/wire/envelope_json.cpp', 'unit/wire/wire_tools.cpp'),
    include_directories: include_directories('.'), dependencies: [wire_dep, simdjson_dep, json_dep]))
subdir('sim/unattended')
subdir('unit')
test_dep = optimized_test_dep
# Declared here, not in its folder, so that the binary lies at build/tests/check_vectors.
check_vectors_src = files('check_vectors/check_arima.cpp', 'check_vectors/check_core.cpp', 'check_vectors/check_dgd.cpp', 'check_vectors/check_discovery.cpp', 'check_vectors/check_event.cpp',
  'check_vectors/check_event_plane.cpp', 'check_vectors/check_global_planner.cpp', 'check_vectors/check_fpm_wire.cpp', 'check_vectors/check_schemas.cpp',
  'check_vectors/check_models.cpp', 'check_vectors/check_predictor.cpp', 'check_vectors/check_prophet.cpp', 'check_vectors/check_virtual.cpp',
  'check_vectors/check_worker_metadata.cpp', 'check_vectors/compare.cpp', 'check_vectors/core_scenario.cpp', 'check_vectors/etcd_in_memory.cpp',
  'check_vectors/etcd_keys_store.cpp', 'check_vectors/fpm_json.cpp', 'check_vectors/model_json.cpp', 'check_vectors/observation.cpp',
  'check_vectors/report.cpp', 'check_vectors/run.cpp', 'check_vectors/virtual_scenario.cpp')
# connector: what is in etcd's keys, and how a decision is written there.
check_vectors_deps = [core_dep, wire_tools_dep, wire_dep, global_dep, model_dep, forecast_dep, plan_dep, replay_dep, decision_dep, connector_dep, json_dep]
check_vectors_lib_units = custom_target(command: unify, output: units.format('check_vectors_lib').split(),
  input: check_vectors_src)
check_vectors_lib = static_library('check_vectors_lib', check_vectors_lib_units, include_directories: include_directories('.'),
  dependencies: check_vectors_deps)
check_vectors = executable('check_vectors', 'check_vectors/main.cpp', include_directories: include_directories('.'),
  link_with: check_vectors_lib, dependencies: check_vectors_deps)
test('vectors connectors', check_vectors, suite: 'reference',
  args: ['connectors', meson.current_source_dir() / 'vectors' / 'connectors'])
foreach kind : ['core', 'models', 'event-plane', 'predictors']
  test('vectors ' + kind, check_vectors, suite: 'reference', timeout: 300, args: [kind, meson.current_source_dir() / 'vectors' / kind])
endforeach
check_vectors_test_units = custom_target(command: unify, output: units.format('check_vectors_test').split(),
  input: files('check_vectors/check_arima_test.cpp', 'check_vectors/check_global_planner_test.cpp',
    'check_vectors/check_vectors_test.cpp', 'check_vectors/check_virtual_test.cpp', 'check_vectors/core_scenario_test.cpp'))
test('check_vectors', executable('check_vectors_test', check_vectors_test_units,
  link_with: check_vectors_lib,
  include_directories: include_directories('.'), dependencies: check_vectors_deps + [test_dep]), suite: 'unit')
subdir('scenario')
subdir('reference')
# Likewise: build/tests/make_recording.
make_recording = executable('make_recording', 'tools/make_recording.cpp', include_directories: include_directories('.'),
  dependencies: [trial_dep, wire_dep, cli_dep])
# Likewise: build/tests/make_journal.
make_journal = executable('make_journal', 'tools/make_journal.cpp', include_directories: include_directories('.'),
  dependencies: [unattended_dep, wire_dep, cli_dep])
# Likewise: build/tests/capacity_table.
capacity_table = executable('capacity_table', 'tools/capacity_table.cpp', include_directories: include_directories('.'),
  dependencies: [app_flags_dep, fmt_dep], build_by_default: false)
live_fleet = executable('live_fleet', 'tools/live_fleet.cpp', dependencies: [trial_dep, wire_dep, bus_dep, zmq_dep, cli_dep],
  build_by_default: false)
# Here, since it needs make_recording.
foreach name : ['pool_decisions_test', 'review_program_test',
    'replay_verdict_test',
    'serve_program_test', 'record_program_test', 'decisions_program_test', 'decisions_etcd_test', 'api_contract_test',
    'frontend_program_test', 'gateway_program_test', 'worker_list_test', 'proxy_program_test', 'schedule_program_test', 'secrets_program_test',
    'examples_test', 'attached_test', 'scrape_program_test', 'traffic_program_test', 'control_program_test', 'monitoring_test',
    'pools_program_test', 'watch_program_test', 'scale_requests_test', 'deployments_program_test', 'deployment_reload_test',
    'deployment_failover_test', 'dynamo_config_test', 'pause_program_test', 'usage_program_test', 'config_watch_test',
    'targets_program_test', 'forget_program_test', 'batch_program_test', 'one_role_test', 'adviser_test', 'engines_program_test',
    'endpoint_files_test', 'watch_all_test',
    'listeners_program_test', 'reconfiguration_program_test', 'decision_log_test', 'explain_program_test', 'drain_program_test']
  test(name, find_program('python3'), suite: 'program', timeout: 300, depends: [dynaplan, make_recording],
    args: [files('program/' + name + '.py'), dynaplan, make_recording, meson.project_source_root()])
endforeach
# The life of a model, on a stand-in for a cluster. tools/test_runner/configured_tests.py selects these by name for the sanitizers.
models_env = get_option('b_sanitize') == 'none' ? {} : {'DYNAPLAN_CASES_AT_ONCE': '2', 'DYNAPLAN_TEST_WAIT_S': '300'}
foreach name : ['budget_answers_test', 'models_failures_test', 'models_file_test', 'models_kinds_test', 'models_conditions_test',
    'models_costs_test', 'models_labels_test', 'models_limits_test', 'models_seeded_test',
    'models_facts_test', 'models_nodes_test', 'models_overload_test', 'models_retention_test', 'models_start_test', 'models_states_test']
  test(name, find_program('python3'), suite: 'program', timeout: 600, depends: dynaplan, env: models_env,
    args: [files('program/' + name + '.py'), dynaplan])
endforeach
test('models_seeded_test, many seeds', find_program('python3'), suite: ['long', 'long-models'], timeout: 1800, depends: dynaplan, env: models_env,
  args: [files('program/models_seeded_test.py'), dynaplan, '--seeds', get_option('b_sanitize') == 'none' ? '3-66' : '3-10'])
# Among these seeds: a typo beside a deleted model (2), a scale-down that stays open (27), a lost acknowledgement (39),
# a lost pod below the minimum (53) and at the maximum (169),
# a dead node's terminating pods (64), another team's pod that never ends (66), and a quota that spare replicas fill (100).
# It runs alone: one process plays all engines, and never catches up once their scrapes time out.
test('events_seeded_test', find_program('python3'), suite: 'program', timeout: 900, depends: dynaplan, env: models_env, is_parallel: false,
  args: [files('program/events_seeded_test.py'), dynaplan, '--seeds', '2,27,39,53,64,66,100,169'])
test('events_seeded_test, many seeds', find_program('python3'), suite: ['long', 'long-models'], timeout: 3600, depends: dynaplan, env: models_env,
  args: [files('program/events_seeded_test.py'), dynaplan, '--seeds', get_option('b_sanitize') == 'none' ? '0-299' : '3-18'])
test('models_engines_test', find_program('python3'), suite: 'program', timeout: 600, depends: dynaplan, env: models_env,
  args: [files('program/models_engines_test.py'), dynaplan])
# Likewise: build/tests/live_load, the engines of the live measurements and fault tests.
live_load = executable('live_load', 'live/load.cpp', dependencies: [bus_dep, wire_dep, zmq_dep, cli_dep])
bare_reader = executable('bare_reader', 'live/bare_reader.cpp', dependencies: [zmq_dep], build_by_default: false)
subdir('sim')
subdir('score')
# Not in that folder's file, which must also build against commits without the backtest.
backtest_table = executable('backtest_table', 'score/backtest_table.cpp', include_directories: include_directories('.'),
  link_with: score_lib, dependencies: [score_deps, backtest_dep], build_by_default: false)
earlier_fleet_table = executable('earlier_fleet_table', 'score/earlier_fleet_table.cpp', include_directories: include_directories('.'),
  link_with: score_lib, dependencies: [score_deps, estimate_dep], build_by_default: false)
batch_table = executable('batch_table', 'score/batch_table.cpp', include_directories: include_directories('.'),
  link_with: score_lib, dependencies: score_deps, build_by_default: false)
curve_table = executable('curve_table', 'score/curve_table.cpp', include_directories: include_directories('.'),
  link_with: score_lib, dependencies: [score_deps, cli_dep], build_by_default: false)
test('curves', find_program('python3'), args: [files('score/curves_test.py'), curve_table], suite: 'data', timeout: 300)
node_table = executable('node_table', 'score/node_table.cpp', include_directories: include_directories('.'),
  link_with: score_lib, dependencies: score_deps)
subdir('live')
readme_ledgers = executable('readme_ledgers', 'tools/readme_ledgers.cpp', include_directories: include_directories('.'),
  link_with: score_lib, dependencies: [score_deps, estimate_dep], build_by_default: false)
backtest_bench = executable('backtest_bench', 'bench/backtest_bench.cpp', dependencies: [backtest_dep, sim_dep, fmt_dep], build_by_default: false)
scaling_day = executable('scaling_day', 'tools/scaling_day.cpp', include_directories: include_directories('.'),
  dependencies: [unattended_dep, fmt_dep], build_by_default: false)
estimate_fleet = executable('estimate_fleet', 'bench/estimate/fleet.cpp', include_directories: include_directories('.'),
  dependencies: [trial_dep, engines_dep, cli_dep, fmt_dep], build_by_default: false)
subdir('integration')
subdir('fuzz')
# Likewise: build/tests/bench. Nothing is judged by time: the test only runs every row once.
bench_units = custom_target(command: unify, build_by_default: true, output: units.format('bench').split(),
  input: files('bench/fleet.cpp', 'bench/fleet_run.cpp', 'bench/forecast_rows.cpp', 'bench/main.cpp', 'bench/measure.cpp', 'bench/model_rows.cpp',
    'bench/planner_rows.cpp', 'bench/profile_rows.cpp', 'bench/samples.cpp', 'bench/scenario_rows.cpp', 'bench/search_rows.cpp',
    'bench/stream_rows.cpp', 'bench/tick_rows.cpp', 'bench/wire_rows.cpp'))
bench = executable('bench', bench_units, build_by_default: false,
  include_directories: include_directories('.'), link_with: check_vectors_lib,
  dependencies: check_vectors_deps + [decision_dep, profile_dep, cli_dep, fmt_dep, msgpack_dep, paths_dep],
  cpp_args: ['-DDYNAPLAN_COMPILER="@0@ @1@"'.format(cxx.get_id(), cxx.version()),
    '-DDYNAPLAN_FLAGS="-O@0@, sanitizers @1@"'.format(get_option('optimization'), get_option('b_sanitize'))])
test('simulate_verdict_test', find_program('python3'), suite: 'program', timeout: 300, depends: dynaplan,
  args: [files('program/simulate_verdict_test.py'), dynaplan, meson.project_source_root()])
test('simulate_pools_test', find_program('python3'), suite: 'program', timeout: 300, depends: dynaplan,
  args: [files('program/simulate_pools_test.py'), dynaplan, meson.project_source_root()])
foreach name : ['report_program_test', 'simulate_program_test']
  test(name, find_program('python3'), suite: 'program', timeout: 120, depends: [dynaplan, make_journal],
    args: [files('program/' + name + '.py'), dynaplan, make_journal, meson.project_source_root()])
endforeach
test('history_program_test', find_program('python3'), suite: 'program', timeout: 300, depends: dynaplan,
  args: [files('program/history_program_test.py'), dynaplan])
foreach name : ['estimate_program_test', 'estimate_labels_test', 'estimate_nodes_test']
  test(name, find_program('python3'), suite: 'program', timeout: 300, depends: dynaplan, args: [files('program/' + name + '.py'), dynaplan])
endforeach
subdir('browser')
subdir('docs')
subdir('stored')
subdir('install')
subdir('lint')
subdir('data')
# Likewise: build/tests/bus_bench.
bus_bench_units = custom_target(command: unify, build_by_default: true, output: units.format('bus_bench').split(),
  input: files('bench/bus_bench.cpp', 'bench/bus_nats_rates.cpp', 'bench/bus_rates.cpp', 'bench/bus_zmq_rates.cpp',
    'bench/fleet.cpp', 'bench/samples.cpp', 'support/server_process.cpp'))
bus_bench = executable('bus_bench', bus_bench_units, build_by_default: false,
  include_directories: include_directories('.'), dependencies: [bus_dep, plan_dep, fmt_dep, doctest_dep])
# bench/tick_ratio.py compiles the same files. This target keeps them building.
tick_bench = executable('tick_bench', build_by_default: false, include_directories: include_directories('.'), dependencies: [plan_dep],
  sources: files('bench/fleet.cpp', 'bench/fleet_run.cpp', 'bench/measure.cpp', 'bench/samples.cpp', 'bench/tick_bench.cpp'))
node_plan_bench = executable('node_plan_bench', 'bench/node_plan_bench.cpp', build_by_default: false, dependencies: [cluster_dep])
arbiter_bench = executable('arbiter_bench', 'bench/arbiter_bench.cpp', build_by_default: false, dependencies: [budget_dep])
pool_tick_bench = executable('pool_tick_bench', build_by_default: false, include_directories: include_directories('.'), dependencies: [plan_dep],
  sources: files('bench/fleet.cpp', 'bench/fleet_run.cpp', 'bench/measure.cpp', 'bench/samples.cpp', 'bench/pool_tick_bench.cpp'))
# Only tools/test --long builds these. A test names them by path, because Meson builds the dependencies of all tests by default.
foreach program : [bench, bus_bench]
  test(program.name(), find_program('env'), args: [program.full_path(), '--quick'], suite: ['reference', 'long', 'long-models'], timeout: 300)
endforeach
alias_target('benchmarks', arbiter_bench, bench, bus_bench, tick_bench, pool_tick_bench, capacity_table, bare_drain, bare_reader,
  live_fleet, backtest_table, backtest_bench, batch_table, curve_table, node_table, node_plan_bench, earlier_fleet_table, estimate_fleet, readme_ledgers,
  scaling_day)
