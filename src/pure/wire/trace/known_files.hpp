// Recognizes the files of load generators and other tools by their content, and says what to use instead of
// those that are no request trace. Internal to RequestTraceReader.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace simdjson::dom {
class element;
}  // namespace simdjson::dom

namespace dynaplan::wire {

// These explain a document or a line that is often mistaken for a request trace. Empty for others.
std::string_view explain_other_json(simdjson::dom::element root);
std::string explain_other_text(std::string_view line);
// The same for the first line of a load generator's summary, whose later lines could pass for a header.
std::string_view explain_summary_text(std::string_view first_line);

// Whether the document has the times and token totals of whole runs or sessions, which look like rows.
bool has_run_totals(simdjson::dom::element root);

// A GuideLLM report has its requests in lists whose names start with this.
inline constexpr std::string_view guidellm_lists = "benchmarks.requests";
bool is_guidellm_report(simdjson::dom::element root);
bool is_inference_perf_record(simdjson::dom::element record);

// A report may list only a sample of the requests that it counts.
struct ReportedRequests {
    std::uint64_t counted = 0;
    std::uint64_t listed = 0;

    // `root` is a GuideLLM report, or one of the parts in which it is read.
    void add_guidellm(simdjson::dom::element root);
};

}  // namespace dynaplan::wire
