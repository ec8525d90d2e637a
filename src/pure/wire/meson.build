# The JSON step protocol and the journal; the FPM's forms stand in a list of their own.
wire_step_src = files('journal/journal_blocks.cpp', 'journal/journal_fpm.cpp', 'journal/journal_reader.cpp', 'journal/journal_writer.cpp', 'step/json_effect.cpp', 'step/json_event.cpp',
  'step/json_effect_compare.cpp', 'step/json_fields.cpp', 'base/json_nearest.cpp', 'step/json_scenario.cpp', 'base/json_writer.cpp')
wire_fpm_src = files('fpm/fpm_admit.cpp', 'fpm/fpm_as_written.cpp', 'fpm/fpm_decode.cpp', 'fpm/fpm_encode.cpp', 'fpm/fpm_error.cpp', 'fpm/fpm_json.cpp',
  'trace/fpm_trace.cpp', 'trace/fpm_trace_path.cpp', 'trace/fpm_trace_reader.cpp', 'base/gzip.cpp', 'base/msgpack_cursor.cpp',
  'trace/trace_lines.cpp', 'trace/trace_text_source.cpp', 'base/utf8.cpp')
# Traces of requests, as others publish and record them.
wire_request_src = files('base/date_time.cpp', 'trace/json_splitter.cpp', 'trace/request_json.cpp', 'trace/request_table.cpp', 'trace/request_trace.cpp', 'trace/request_trace_reader.cpp',
  'base/cell_text.cpp', 'trace/request_columns.cpp', 'trace/request_options.cpp', 'trace/request_values.cpp',
  'trace/request_doubts.cpp', 'trace/extra_tokens.cpp', 'trace/row_timing.cpp', 'trace/time_grid.cpp',
  'base/text_normalizer.cpp', 'trace/time_extent.cpp', 'trace/traffic_windows.cpp',
  'trace/history_scope.cpp', 'trace/stock_file.cpp', 'trace/known_files.cpp', 'trace/prompt_blocks.cpp')
# The event plane and discovery: envelopes, frames, subjects, keys, records, model cards.
wire_event_plane_src = files('plane/broker_url.cpp', 'kube/command_words.cpp', 'discovery/discovery_key.cpp', 'discovery/discovery_record.cpp', 'plane/endpoint_name.cpp', 'plane/envelope.cpp', 'kube/gpu_type.cpp', 'kube/graph_names.cpp', 'kube/graph_pools.cpp', 'discovery/instance_id.cpp', 'kube/kube_api.cpp',
  'kube/endpoint_slice.cpp', 'kube/pause_annotations.cpp', 'kube/kube_entries.cpp', 'kube/kube_metadata.cpp', 'discovery/model_card.cpp', 'plane/nats_subject.cpp', 'base/percent.cpp',
  'discovery/worker_list.cpp', 'kube/argument_limits.cpp', 'kube/pause.cpp', 'kube/pause_stamp.cpp', 'kube/pod_list.cpp',
  'discovery/worker_cards.cpp', 'kube/workload.cpp', 'kube/worker_info.cpp', 'plane/zmq_frames.cpp')
# The table of a workload's pods, and the inventory that is read from it.
wire_pods_src = files('kube/accelerators.cpp', 'kube/admission.cpp', 'kube/gpu_node.cpp', 'kube/node_notices.cpp', 'kube/pod_patch.cpp', 'kube/managed_workload.cpp', 'kube/pod_engine.cpp', 'kube/resource_claim.cpp')
# What planners say to each other.
wire_planner_src = files('step/config_update.cpp', 'kube/scale_request_json.cpp')
# Profiles: NPZ files and their JSON form.
wire_profile_src = files('profile/npy.cpp', 'profile/npy_header.cpp', 'profile/npz.cpp', 'profile/pre_swept.cpp', 'profile/profile_columns.cpp')
# Metrics of others: Prometheus' answers, and pages of metrics.
wire_metrics_src = files('metrics/async_page.cpp', 'metrics/engine_page.cpp',
  'metrics/engine_table.cpp',
  'metrics/frontend_page.cpp', 'metrics/gateway_table.cpp', 'metrics/metric_value.cpp', 'metrics/metrics_line.cpp', 'metrics/metrics_text.cpp', 'metrics/prometheus_answer.cpp',
  'metrics/prometheus_range.cpp')
wire_units = custom_target(command: unify, output: units.format('wire').split(),
  input: [wire_fpm_src, wire_request_src, wire_step_src, wire_event_plane_src, wire_profile_src, wire_metrics_src,
    wire_planner_src, wire_pods_src])
wire_lib = static_library('wire', wire_units,
  include_directories: pure, implicit_include_directories: false,
  dependencies: [core_dep, simdjson_dep, msgpack_dep, zlib_dep, zip_dep, json_dep])
wire_dep = declare_dependency(link_with: wire_lib, include_directories: pure, dependencies: [core_dep])
