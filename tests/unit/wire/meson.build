wire_step_test_src = files('journal/journal_blocks_test.cpp', 'journal/journal_damage_test.cpp', 'journal/journal_samples_test.cpp', 'journal/journal_test.cpp',
  'step/json_allocation_test.cpp', 'step/json_effect_reader_test.cpp', 'step/json_effect_test.cpp', 'step/json_event_test.cpp',
  'step/json_step_samples_test.cpp', 'base/json_writer_test.cpp')
wire_fpm_test_src = files('fpm/fpm_admit_test.cpp', 'fpm/fpm_allocation_test.cpp', 'fpm/fpm_decode_test.cpp', 'fpm/fpm_json_test.cpp',
  'fpm/fpm_key_scan_test.cpp', 'fpm/fpm_proto_test.cpp', 'trace/fpm_trace_path_test.cpp', 'trace/fpm_trace_reader_test.cpp', 'trace/fpm_trace_test.cpp',
  'base/gzip_test.cpp')
wire_request_test_src = files('base/date_time_test.cpp', 'trace/request_trace_reader_test.cpp', 'trace/traffic_windows_test.cpp',
  'trace/request_shapes_test.cpp', 'trace/request_spellings_test.cpp', 'trace/time_extent_test.cpp', 'base/text_normalizer_test.cpp', 'trace/stock_file_test.cpp')
wire_event_plane_test_src = files('plane/broker_url_test.cpp', 'kube/command_words_test.cpp', 'discovery/discovery_key_test.cpp',
  'discovery/discovery_record_test.cpp', 'plane/endpoint_name_test.cpp', 'plane/envelope_json_test.cpp', 'plane/envelope_test.cpp',
  'plane/event_plane_proto_test.cpp', 'kube/graph_names_test.cpp', 'kube/graph_pools_test.cpp', 'discovery/instance_id_test.cpp',
  'discovery/worker_list_test.cpp', 'kube/argument_limits_test.cpp', 'kube/endpoint_slice_test.cpp',
  'kube/kube_entries_test.cpp', 'kube/kube_metadata_test.cpp', 'kube/pause_test.cpp',
  'discovery/model_card_test.cpp', 'plane/nats_subject_test.cpp', 'base/percent_test.cpp', 'discovery/worker_cards_test.cpp', 'kube/worker_info_test.cpp', 'plane/zmq_frames_test.cpp')
wire_metrics_test_src = files('metrics/async_page_test.cpp', 'metrics/metrics_text_test.cpp', 'metrics/prometheus_answer_test.cpp')
wire_profile_test_src = files('profile/npz_test.cpp', 'profile/pre_swept_test.cpp', 'profile/profile_columns_test.cpp')
wire_planner_test_src = files('kube/scale_request_json_test.cpp')
wire_test_units = custom_target(command: unify, output: units.format('wire_test').split(),
  input: [wire_event_plane_test_src, wire_metrics_test_src, wire_fpm_test_src, wire_profile_test_src, wire_planner_test_src,
    wire_request_test_src, wire_step_test_src])
wire_test = executable('wire_test', wire_test_units,
  include_directories: include_directories('../..'), dependencies: [wire_tools_dep, wire_dep, test_dep, zlib_dep])
test('wire', wire_test, suite: 'unit')
