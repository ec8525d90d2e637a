# The JSON step protocol and the journal; the FPM's forms stand in a list of their own.
wire_step_src = files('journal_fpm.cpp', 'journal_reader.cpp', 'journal_writer.cpp', 'json_effect.cpp', 'json_effect_reader.cpp', 'json_event.cpp',
  'json_effect_compare.cpp', 'json_event_writer.cpp', 'json_nearest.cpp', 'json_scenario.cpp', 'json_writer.cpp')
wire_fpm_src = files('fpm_admit.cpp', 'fpm_as_written.cpp', 'fpm_decode.cpp', 'fpm_encode.cpp', 'fpm_error.cpp', 'fpm_json.cpp',
  'fpm_trace.cpp', 'fpm_trace_path.cpp', 'fpm_trace_reader.cpp', 'fpm_trace_writer.cpp', 'gzip.cpp', 'msgpack_cursor.cpp',
  'trace_lines.cpp', 'trace_text_source.cpp', 'utf8.cpp')
# Traces of requests, as others publish and record them.
wire_request_src = files('date_time.cpp', 'request_json.cpp', 'request_table.cpp', 'request_trace.cpp', 'request_trace_reader.cpp',
  'traffic_windows.cpp')
# The event plane and discovery: envelopes, frames, subjects, keys, records, model cards.
wire_event_plane_src = files('broker_url.cpp', 'command_words.cpp', 'discovery_key.cpp', 'discovery_record.cpp', 'endpoint_name.cpp', 'envelope.cpp',
  'envelope_json.cpp', 'explanation.cpp', 'graph_cost.cpp', 'graph_facts.cpp', 'graph_names.cpp', 'graph_pools.cpp', 'graph_reading.cpp', 'graph_scaling.cpp', 'graph_state.cpp', 'instance_id.cpp', 'kube_api.cpp',
  'kube_entries.cpp', 'kube_metadata.cpp', 'model_card.cpp', 'nats_subject.cpp', 'percent.cpp',
  'worker_cards.cpp', 'worker_info.cpp', 'zmq_frames.cpp')
# What planners say to each other.
wire_planner_src = files('config_update.cpp', 'scale_request_json.cpp')
# Profiles: NPZ files and their JSON form.
wire_profile_src = files('npy.cpp', 'npy_header.cpp', 'npz.cpp', 'pre_swept.cpp', 'profile_columns.cpp')
# Metrics of others: Prometheus' answers, and pages of metrics.
wire_metrics_src = files('metric_value.cpp', 'metrics_line.cpp', 'metrics_text.cpp', 'prometheus_answer.cpp')
wire_lib = static_library('wire', wire_fpm_src, wire_request_src, wire_step_src, wire_event_plane_src, wire_profile_src, wire_metrics_src, wire_planner_src,
  include_directories: pure, implicit_include_directories: false,
  dependencies: [core_dep, simdjson_dep, msgpack_dep, zlib_dep, zip_dep, json_dep])
wire_dep = declare_dependency(link_with: wire_lib, include_directories: pure, dependencies: [core_dep])
