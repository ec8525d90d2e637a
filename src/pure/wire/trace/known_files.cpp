#include "wire/trace/known_files.hpp"

#include <algorithm>

#include "wire/base/cell_text.hpp"
#include "wire/base/dom_fields.hpp"

namespace dynaplan::wire {

namespace {

// The "split" and "columns" layouts of DataFrame.to_json.
bool is_data_frame(simdjson::dom::element root) {
    const auto rows = array_items(member_at(root, "data"));
    if (member_at(root, "columns") && !rows.empty() && rows.front().is_array()) return true;
    const auto columns = members_of(root);
    return columns.size() >= 2 && std::ranges::all_of(columns, [](const auto& column) {
               const auto cells = members_of(column.second);
               return !cells.empty() && parse_cell_number(cells.front().first, '.');
           });
}

bool is_benchmark_result(simdjson::dom::element root) {
    return member_at(root, "total_input_tokens") && member_at(root, "completed") &&
           (member_at(root, "num_prompts") || member_at(root, "backend"));
}

MaybeElement first_item(MaybeElement list) {
    simdjson::dom::element item;
    if (!list || !list->is_array() || list->at(0).get(item) != simdjson::SUCCESS) return std::nullopt;
    return item;
}

// Of a run, of a stage, or of each session.
bool is_inference_perf_summary(simdjson::dom::element root) {
    const MaybeElement session = first_item(root);
    return (member_at(root, "load_summary") && member_at(root, "successes")) ||
           (member_at(session, "session_id") && member_at(session, "num_events_completed"));
}

}  // namespace

std::string_view explain_other_json(simdjson::dom::element root) {
    if (member_at(member_at(root, "data"), "resultType") || member_at(root, "resultType"))
        return "this is a Prometheus query result, which does not have request counts and token lengths "
               "together; read from the server instead: dynaplan simulate http://HOST:9090 --period 7d";
    if (member_at(root, "experiments"))
        return "this is a GenAI-Perf export, which has texts but no token counts; use AIPerf's "
               "profile_export.jsonl, or tokenize the texts and write a CSV with the columns time,isl,osl";
    if (member_at(member_at(root, "input_sequence_length"), "avg"))
        return "this is an AIPerf or GenAI-Perf summary without single requests; use AIPerf's "
               "profile_export.jsonl";
    if (member_at(member_at(root, "metadata"), "request_start_ns") && member_at(root, "responses"))
        return "this is AIPerf's raw export, which has texts but no token counts; use profile_export.jsonl";
    if (is_guidellm_report(root))
        return "this GuideLLM report lists no requests; use the benchmarks.json of a run that sent some";
    if (is_inference_perf_summary(root))
        return "this is an inference-perf summary without single requests; use "
               "per_request_lifecycle_metrics.json, which a run writes if "
               "report.request_lifecycle.per_request is true";
    if (is_benchmark_result(root) &&
        (member_at(root, "dataset_name") || string_at(root, "backend").starts_with("sglang")))
        return "this is a result of SGLang's bench_serving, which has no arrival times; simulate its load "
               "with "
               "`dynaplan simulate constant --rate RATE --isl ISL --osl OSL`";
    if (is_benchmark_result(root))
        return "this is a benchmark result without per-request start_times, input_lens and output_lens; run "
               "a current `vllm bench serve` with --save-result --save-detailed";
    if (string_at(member_at(root, "event"), "schema").starts_with("dynamo.fpm."))
        return "this is an FPM trace, which has forward passes but no requests; use `dynaplan replay` or "
               "`dynaplan simulate --engine-trace`";
    if (is_data_frame(root))
        return "this looks like a pandas DataFrame; write it with to_json(orient=\"records\") or to_csv()";
    return {};
}

std::string explain_other_text(std::string_view line) {
    const auto has = [line](std::string_view text) { return line.find(text) != std::string_view::npos; };
    const std::string history = " from Prometheus: dynaplan simulate http://HOST:9090 --period 7d";
    if (has(" HTTP/1.") || has(" HTTP/2"))
        return "this is an HTTP access log, which has no token counts; log each request as JSON with its "
               "time, prompt_tokens and completion_tokens, or read the engines' metrics" +
               history;
    if (line.starts_with("# TYPE "))
        return "this is a page of metrics, which has no history; read that" + history;
    if (has("generation throughput: ") || has("gen throughput (token/s): "))
        return "this is an engine's log, which has no single requests; read the engines' metrics" + history;
    return {};
}

std::string_view explain_summary_text(std::string_view first_line) {
    const std::string folded = fold_name(first_line);
    if (first_line == "benchmarks:")
        return "this is GuideLLM's YAML report; use its benchmarks.json, which --output kind=json writes";
    if (folded.starts_with("runinforuninfo"))
        return "this is GuideLLM's summary without single requests; use its benchmarks.json, which --output "
               "kind=json writes";
    if (folded.starts_with("metricavgmin"))
        return "this is an AIPerf or GenAI-Perf summary without single requests; use AIPerf's "
               "profile_export.jsonl";
    return {};
}

bool has_run_totals(simdjson::dom::element root) {
    return is_benchmark_result(root) || is_inference_perf_summary(root);
}

bool is_guidellm_report(simdjson::dom::element root) {
    return member_at(member_at(root, "metadata"), "guidellm_version") ||
           string_at(first_item(member_at(root, "benchmarks")), "type_") == "generative_benchmark";
}

bool is_inference_perf_record(simdjson::dom::element record) {
    return member_at(record, "start_time") && member_at(record, "end_time") &&
           (member_at(member_at(record, "info"), "request_metrics") || member_at(record, "computed_metrics"));
}

void ReportedRequests::add_guidellm(simdjson::dom::element root) {
    for (const simdjson::dom::element benchmark : array_items(member_at(root, "benchmarks"))) {
        const MaybeElement total =
            member_at(member_at(member_at(benchmark, "metrics"), "request_totals"), "total");
        if (std::uint64_t count = 0; total && total->get(count) == simdjson::SUCCESS) counted += count;
        for (const char* status : {"successful", "errored", "incomplete"})
            listed += array_items(member_at(member_at(benchmark, "requests"), status)).size();
    }
}

}  // namespace dynaplan::wire
