wire_step_test_src = files('explanation_test.cpp', 'journal_damage_test.cpp', 'journal_samples_test.cpp', 'journal_test.cpp',
  'json_allocation_test.cpp', 'json_effect_reader_test.cpp', 'json_effect_test.cpp', 'json_event_test.cpp',
  'json_step_samples_test.cpp', 'json_writer_test.cpp')
wire_fpm_test_src = files('fpm_admit_test.cpp', 'fpm_allocation_test.cpp', 'fpm_decode_test.cpp', 'fpm_json_test.cpp',
  'fpm_key_scan_test.cpp', 'fpm_proto_test.cpp', 'fpm_trace_path_test.cpp', 'fpm_trace_reader_test.cpp', 'fpm_trace_test.cpp',
  'gzip_test.cpp')
wire_request_test_src = files('date_time_test.cpp', 'request_trace_reader_test.cpp', 'traffic_windows_test.cpp')
wire_event_plane_test_src = files('broker_url_test.cpp', 'command_words_test.cpp', 'discovery_key_test.cpp',
  'discovery_record_test.cpp', 'endpoint_name_test.cpp', 'envelope_json_test.cpp', 'envelope_test.cpp',
  'event_plane_proto_test.cpp', 'graph_cost_test.cpp', 'graph_facts_test.cpp', 'graph_names_test.cpp', 'graph_pools_test.cpp', 'graph_reading_test.cpp', 'graph_scaling_test.cpp', 'instance_id_test.cpp',
  'kube_entries_test.cpp', 'kube_metadata_test.cpp',
  'model_card_test.cpp', 'nats_subject_test.cpp', 'percent_test.cpp', 'worker_cards_test.cpp',
  'worker_info_test.cpp', 'zmq_frames_test.cpp')
wire_metrics_test_src = files('metrics_text_test.cpp', 'prometheus_answer_test.cpp')
wire_profile_test_src = files('npz_test.cpp', 'pre_swept_test.cpp', 'profile_columns_test.cpp')
wire_planner_test_src = files('scale_request_json_test.cpp')
wire_test = executable('wire_test', wire_event_plane_test_src, wire_metrics_test_src, wire_fpm_test_src, wire_profile_test_src,
  wire_planner_test_src, wire_request_test_src, wire_step_test_src,
  cpp_args: ['-DDYNAPLAN_PROTO_DIR="@0@"'.format(meson.project_source_root() / 'proto')],
  include_directories: include_directories('../..'), dependencies: [wire_dep, test_dep, zlib_dep])
test('wire', wire_test, suite: 'unit')
