# The decoders on any bytes. The corpus and seeded inputs run as plain tests. tools/fuzz runs the same targets under libFuzzer.
fuzz_inc = include_directories('..')
# By the name of the target and of its folder in the corpus.
fuzz_targets = {
  'fpm': files('fpm_target.cpp', 'msgpack_twin.cpp'),
  'fpm_json': files('fpm_json_target.cpp'),
  'trace': files('trace_target.cpp'),
  'request_trace': files('request_trace_target.cpp'),
  'step_line': files('step_line_target.cpp'),
  'journal': files('journal_target.cpp'),
  'checkpoint': files('checkpoint_target.cpp'),
  'config': files('config_target.cpp'),
  'annotations': files('annotations_target.cpp'),
  'stored_models': files('stored_models_target.cpp'),
  'config_update': files('config_update_target.cpp'),
  'engine_page': files('engine_page_target.cpp'),
  'target_file': files('target_file_target.cpp'),
  'stock_file': files('stock_file_target.cpp'),
  'schedule': files('schedule_target.cpp'),
  'envelope': files('envelope_target.cpp', 'envelope_twin.cpp'),
  'event_frames': files('event_frames_target.cpp'),
  'discovery': files('discovery_target.cpp'),
  'profile': files('profile_target.cpp'),
  'history': files('history_target.cpp'),
  'prometheus': files('prometheus_target.cpp'),
  'lease': files('lease_target.cpp'),
  'scheduler_input': files('scheduler_input_target.cpp'),
  'ledger': files('ledger_target.cpp'),
  'load_history': [],  # in the file of the ledger
  'decision_history': [],  # likewise
  'time_range': [],  # likewise
  'baselines': [],  # likewise
  'stated_baseline': [],  # likewise
  'forgotten_period': [],  # likewise
  'batch_report': [],  # in step_line_target.cpp
  'gpu_node': files('nodes_target.cpp'),
  'node_records': [],  # in the same file
  'pause': files('pause_target.cpp'),
  'pause_stamp': files('pause_stamp_target.cpp'),
  'exec_credential': files('exec_credential_target.cpp'),
  'worker_list': files('worker_list_target.cpp'),
  'arguments': files('arguments_target.cpp'),
  'proxy': files('proxy_target.cpp'),
  'metrics_text': files('metrics_text_target.cpp'),
  'async_page': files('async_page_target.cpp'),
  'gateway_series': files('gateway_series_target.cpp'),
}
fuzz_src = []
foreach target, sources : fuzz_targets
  fuzz_src += sources
endforeach
# The parsers of the edge are compiled in, so that the sanitized build of src/pure needs no network code.
fuzz_target_units = custom_target(command: unify, output: units.format('fuzz_targets').split(),
  input: [fuzz_src, connector_lease_src, net_credential_src, net_proxy_src, runtime_input_src])
fuzz_uses = [core_dep, wire_tools_dep, wire_dep, cluster_dep, engines_dep, plan_dep, profile_dep, estimate_dep, app_models_dep, port_dep, openssl_dep, msgpack_dep, json_dep, simdjson_dep, zlib_dep, fmt_dep]
fuzz_lib = static_library('fuzz_targets', fuzz_target_units, include_directories: fuzz_inc, dependencies: fuzz_uses)
fuzz_test = executable('fuzz_test', 'corpus_test.cpp', 'generator.cpp', include_directories: fuzz_inc, link_with: fuzz_lib,
  dependencies: [fuzz_uses, test_dep])
test('fuzz corpus', fuzz_test, suite: 'fuzz', timeout: 300)
test('fuzz corpus, many rounds', fuzz_test, args: ['-tc=fuzz corpus*'], env: {'FUZZ_ROUNDS': '3000'}, suite: ['fuzz', 'long', 'long-models'],
  timeout: 1200)
if get_option('fuzzers')
  executable('fuzzer', 'libfuzzer.cpp', include_directories: fuzz_inc, link_with: fuzz_lib, link_args: '-fsanitize=fuzzer',
    dependencies: fuzz_uses)
endif
