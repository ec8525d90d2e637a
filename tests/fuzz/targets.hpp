// What the fuzzers try, as plain functions: each takes any bytes and answers "" or what is wrong. The corpus
// test runs them on stored and on generated inputs, libfuzzer.cpp on what libFuzzer invents.
#pragma once

#include <array>
#include <string>
#include <string_view>

namespace dynaplan::fuzz {

// decode_fpm, both paths, against msgpack-c; admit; the key scan; what was admitted survives encoding.
std::string try_fpm(std::string_view bytes);
// FpmJsonReader; what was read survives writing.
std::string try_fpm_json(std::string_view text);
// TraceReader: the same answers however the bytes are cut into pieces, counts that add up.
std::string try_trace(std::string_view bytes);
// RequestTraceReader and TrafficWindows: the same answers however the bytes are cut into pieces, numbers
// within their bounds, and every request in a window or counted as left out.
std::string try_request_trace(std::string_view bytes);
// StepLineParser: nothing of an earlier line shines through; what was read survives writing.
std::string try_step_line(std::string_view line);
// The body of a request for a lease: what was read is an event that a journal can hold.
std::string try_batch_report(std::string_view body);
std::string try_async_page(std::string_view bytes);
// JournalReader, on the bytes and on the same with right checksums: places within the segment, errors that
// stay; what was read survives writing.
std::string try_journal(std::string_view bytes);
// Planner::load, on the bytes and on a valid checkpoint that they edit. A loaded state survives saving.
std::string try_checkpoint(std::string_view bytes);
// parse_yaml and parse_json: bounds and lines; then the whole way to a configuration, and back by what
// `config show` says.
std::string try_config(std::string_view text);
// parse_config_update: errors are one line, and an accepted update reads back unchanged.
std::string try_config_update(std::string_view body);
// A file of scrape targets.
std::string try_target_file(std::string_view bytes);
// A pool's stock for `simulate`: rows in order of time, or an error with its line.
std::string try_stock_file(std::string_view bytes);
// One line each for cron, begin, end, duration_s and time_zone. A valid schedule has a range.
std::string try_schedule(std::string_view text);
// decode_envelope, both paths, against msgpack-c; the JSON form; what was read survives writing.
std::string try_envelope(std::string_view bytes);
// Frames, each after its length in two bytes: events and the engine hop against the list of checks; what was
// read survives writing.
std::string try_event_frames(std::string_view bytes);
// A key, a line feed and a value: discovery keys and file names there and back, records, Kubernetes' objects,
// and the other texts that discovery reads; messages of one line.
std::string try_discovery(std::string_view bytes);
// An NPY array, an NPZ file or the JSON form of a profile: shapes that hold their values, what was read
// survives writing; then the sweep that is made of it, and messages of one line.
std::string try_profile(std::string_view bytes);
// Prometheus' answers to a query; what was read survives writing.
std::string try_prometheus(std::string_view bytes);
// Range query responses, periods and label selectors.
std::string try_history(std::string_view bytes);
// Pages of metrics; what was read survives writing.
std::string try_metrics_text(std::string_view bytes);
// A series of the gateway settings: it selects a sample that has its labels.
std::string try_gateway_series(std::string_view bytes);
// A router's response to GET /workers.
std::string try_worker_list(std::string_view bytes);
// The command line of an engine's container.
std::string try_arguments(std::string_view bytes);
// The /metrics pages of an engine.
std::string try_engine_page(std::string_view bytes);
// A Kubernetes Lease with its decision annotation.
std::string try_lease(std::string_view bytes);
// A ledger's record, also with a right checksum: what was read survives writing, and can be summed.
std::string try_ledger(std::string_view bytes);
// The same for a block of a load history.
std::string try_load_history(std::string_view bytes);
std::string try_decision_history(std::string_view bytes);
// The same for the record of the baselines.
std::string try_baselines(std::string_view bytes);
// The same for an hour of the nodes, and for a ledger's namespace.
std::string try_node_records(std::string_view bytes);
// A Node, a line feed and a Pod.
std::string try_gpu_node(std::string_view bytes);
// The setting `baseline`: what was read can be stored.
std::string try_stated_baseline(std::string_view text);
// The value of --last, --from or --to.
std::string try_time_range(std::string_view text);
// The body of a request to forget.
std::string try_forgotten_period(std::string_view body);
// The text of a pause: what was read survives writing.
std::string try_pause(std::string_view text);
// An order about a pause, as a stamp, a record or an object: it survives writing, and is judged only once.
std::string try_pause_stamp(std::string_view text);
// The output of a kubeconfig's credential plugin.
std::string try_exec_credential(std::string_view bytes);
// Labelled workloads, one on each line, or the file of accepted annotations.
std::string try_annotations(std::string_view bytes);
// The file of the models that have run.
std::string try_stored_models(std::string_view bytes);
// The body of a scheduler's inventory, or of its report that a decision has failed.
std::string try_scheduler_input(std::string_view bytes);
// The value of HTTP_PROXY or NO_PROXY.
std::string try_proxy(std::string_view text);

struct Target {
    std::string_view name;  // also of its folder in the corpus
    std::string (*run)(std::string_view bytes);
};
inline constexpr std::array<Target, 42> targets{{{"fpm", try_fpm},
                                                 {"fpm_json", try_fpm_json},
                                                 {"trace", try_trace},
                                                 {"request_trace", try_request_trace},
                                                 {"step_line", try_step_line},
                                                 {"batch_report", try_batch_report},
                                                 {"async_page", try_async_page},
                                                 {"journal", try_journal},
                                                 {"checkpoint", try_checkpoint},
                                                 {"config", try_config},
                                                 {"config_update", try_config_update},
                                                 {"engine_page", try_engine_page},
                                                 {"target_file", try_target_file},
                                                 {"annotations", try_annotations},
                                                 {"stored_models", try_stored_models},
                                                 {"stock_file", try_stock_file},
                                                 {"schedule", try_schedule},
                                                 {"envelope", try_envelope},
                                                 {"event_frames", try_event_frames},
                                                 {"discovery", try_discovery},
                                                 {"profile", try_profile},
                                                 {"history", try_history},
                                                 {"prometheus", try_prometheus},
                                                 {"lease", try_lease},
                                                 {"scheduler_input", try_scheduler_input},
                                                 {"ledger", try_ledger},
                                                 {"load_history", try_load_history},
                                                 {"decision_history", try_decision_history},
                                                 {"baselines", try_baselines},
                                                 {"node_records", try_node_records},
                                                 {"gpu_node", try_gpu_node},
                                                 {"stated_baseline", try_stated_baseline},
                                                 {"forgotten_period", try_forgotten_period},
                                                 {"time_range", try_time_range},
                                                 {"pause", try_pause},
                                                 {"pause_stamp", try_pause_stamp},
                                                 {"proxy", try_proxy},
                                                 {"worker_list", try_worker_list},
                                                 {"arguments", try_arguments},
                                                 {"gateway_series", try_gateway_series},
                                                 {"exec_credential", try_exec_credential},
                                                 {"metrics_text", try_metrics_text}}};

}  // namespace dynaplan::fuzz
