#include "traffic/history_metrics.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "traffic/metric_names.hpp"
#include "traffic/series_selector.hpp"
#include "wire/base/json_nearest.hpp"

namespace dynaplan::traffic {

namespace {

// In order of preference.
std::vector<RequestCounters> known_request_counters() {
    std::vector<RequestCounters> all;
    const std::string in = metric(MetricsOf::frontend, input_tokens);
    const std::string out = metric(MetricsOf::frontend, output_tokens);
    for (const std::string_view requests : {requests_started, requests_completed}) {
        all.push_back({"Dynamo frontend", metric(MetricsOf::frontend, requests), in + "_sum", in + "_count",
                       out + "_sum", out + "_count", false});
    }
    const auto add = [&](const char* source, const std::string& prefix, const char* requests,
                         const char* input, const char* output) {
        for (const std::string& p : {prefix + ":", prefix + "_"})
            all.push_back({source, p + requests, p + input, p + requests, p + output, p + requests, true});
    };
    add("vLLM", "vllm", "request_prompt_tokens_count", "request_prompt_tokens_sum",
        "request_generation_tokens_sum");
    add("vLLM", "vllm", "request_success_total", "prompt_tokens_total", "generation_tokens_total");
    add("SGLang", "sglang", "num_requests_total", "prompt_tokens_total", "generation_tokens_total");
    return all;
}

// Ranks of one engine, two jobs on one target and Prometheus replicas all report the same requests.
std::string without_copies(const HistoryMetrics& m, const std::string& function, const std::string& counter,
                           std::int64_t seconds) {
    const std::string target = "cluster,instance,pod,model,model_name";
    return "max by(" + target + ")(sum by(job," + target +
           ")(max without(tp_rank,pp_rank,moe_ep_rank,service,prometheus,prometheus_replica" +
           (m.counters.engine ? ",endpoint)(" : ")(") + function + "(" + m.window(counter, seconds) + "))))";
}

bool selects_model(const std::string& matchers) {
    const std::string list = "," + matchers;
    return std::ranges::any_of(std::array{",model=", ",model!", ",model_name=", ",model_name!"},
                               [&](const char* start) { return list.find(start) != std::string::npos; });
}

// The mean output length of each engine since its start. A prefill engine generates one token per request.
std::string lifetime_output_length(const HistoryMetrics& m, std::int64_t seconds) {
    return without_copies(m, "last_over_time", m.counters.output_tokens, seconds) + "/" +
           without_copies(m, "last_over_time", m.counters.output_count, seconds);
}

std::string label_values_text(const std::set<std::string>& values) {
    std::string text;
    int shown = 0;
    for (const std::string& value : values) {
        if (++shown > 8) return text + ", ...";
        text.append(text.empty() ? "" : ", ").append(wire::in_quotes(value));
    }
    return text;
}

class MetricDetector {
public:
    MetricDetector(RangeClient& client, const HistoryQuery& query) : client_{client}, query_{query} {
        const std::int64_t length = query.period.end - query.period.start;
        grid_.points = (length + survey_seconds - 1) / survey_seconds;
        grid_.step = length / grid_.points;
        grid_.start = query.period.end - grid_.points * grid_.step;
        out_.matchers = query.matchers;
        if (!selects_model(query.matchers) && !query.model.empty()) {
            // Frontends have the first label, engines the second.
            const std::string pattern = promql_quoted("(?i:" + promql_expression(query.model) + ")|");
            out_.matchers +=
                (out_.matchers.empty() ? "model=~" : ",model=~") + pattern + ",model_name=~" + pattern;
        }
    }

    Result<HistoryMetrics> detect() {
        if (auto done = survey(out_.matchers); !done) return tl::unexpected{done.error()};
        if (!choose()) return failure(explain_absence());
        for (const auto stage : {&MetricDetector::check_labels, &MetricDetector::find_prefill,
                                 &MetricDetector::measure_scrape_interval}) {
            if (auto done = (this->*stage)(); !done) return tl::unexpected{done.error()};
        }
        return std::move(out_);
    }

private:
    static constexpr std::int64_t survey_seconds = 1200;

    struct Found {
        std::set<std::size_t> points;
        std::map<std::string, std::set<std::string>> labels;
    };

    static std::string model_label_of(const RequestCounters& c) { return c.engine ? "model_name" : "model"; }
    Found& chosen() { return found_[out_.counters.requests]; }
    const std::set<std::string>& models(const RequestCounters& c) {
        return found_[c.requests].labels[model_label_of(c)];
    }

    Result<void> survey(const std::string& matchers) {
        std::string names = "llamacpp[:_]prompt_tokens_total";
        for (const RequestCounters& c : known_) names.append("|").append(c.requests);
        return client_.range(
            "count "
            "by(__name__,model,model_name,cluster,namespace,dynamo_namespace,engine_type)(last_over_time({__"
            "name__=~\"" +
                names + "\"," + matchers + "}[" + std::to_string(grid_.step) + "s]))",
            grid_, [&](const wire::MetricLabels& labels, std::size_t point, double) {
                const std::string name{wire::label(labels, "__name__")};
                has_llama_cpp_ = has_llama_cpp_ || name.starts_with("llamacpp");
                Found& found = found_[name];
                found.points.insert(point);
                for (const auto& [label, value] : labels) found.labels[label].insert(value);
            });
    }

    // Takes the first counter that covers nearly as much of the period as any other.
    bool choose() {
        const auto coverage = [&](const RequestCounters& c) { return found_[c.requests].points.size(); };
        const std::size_t most = coverage(*std::ranges::max_element(known_, {}, coverage));
        if (most == 0) return false;
        out_.counters = *std::ranges::find_if(
            known_, [&](const RequestCounters& c) { return 10 * coverage(c) >= 9 * most; });
        return true;
    }

    std::string explain_absence() {
        if (has_llama_cpp_) {
            return "llama.cpp's metrics have no request count; use the request log of your gateway or "
                   "clients, "
                   "or a CSV file with the columns time, requests, isl and osl";
        }
        if (!out_.matchers.empty() && survey("") && choose()) {
            return "no request counter matches {" + out_.matchers + "}; " + out_.counters.requests + " has " +
                   model_label_of(out_.counters) + " " + label_values_text(models(out_.counters)) +
                   "; change " + query_.selector_option;
        }
        return "no request counter of a Dynamo frontend, vLLM or SGLang has samples in the period; check the "
               "period, the server's retention and its scrape targets";
    }

    Result<void> check_labels() {
        const RequestCounters& used = out_.counters;
        const std::set<std::string>& names = models(used);
        if (names.size() > 1 && !selects_model(out_.matchers)) {
            return failure("found several models (" + label_values_text(names) + "); set " +
                           query_.selector_option + " to " + model_label_of(used) + "=NAME, or to " +
                           model_label_of(used) + "=~.+ to add them up");
        }
        out_.assumptions.push_back(
            "requests from " + used.requests +
            (used.requests.ends_with(requests_started) ? ", counted on arrival" : ", counted on completion"));
        out_.assumptions.push_back("lengths from " + used.input_tokens + " and " + used.output_tokens);
        if (!names.empty()) out_.assumptions.push_back("model " + label_values_text(names));
        for (const std::string& label :
             std::vector<std::string>{model_label_of(used), "cluster", "namespace", "dynamo_namespace"}) {
            if (const auto& values = chosen().labels[label]; values.size() > 1)
                out_.warnings.push_back("added up the traffic of " + label + " " + label_values_text(values) +
                                        "; choose one with " + query_.selector_option);
        }
        const auto prefix = [](const RequestCounters& c) {
            return c.requests.substr(0, c.requests.find_first_of(":_") + 1);
        };
        std::set<std::string> reported{prefix(used)};
        for (const RequestCounters& other : known_) {
            if (found_[other.requests].points.empty() || !reported.insert(prefix(other)).second) continue;
            if (other.engine != used.engine && models(other) == names) {
                out_.assumptions.push_back("ignored " + other.requests + ", which counts the same requests");
            } else {
                out_.warnings.push_back("ignored " + other.requests + " of model " +
                                        label_values_text(models(other)) + "; to read it instead, set " +
                                        query_.selector_option);
            }
        }
        return {};
    }

    Result<void> find_prefill() {
        if (!out_.counters.engine) return {};
        if (const auto& types = chosen().labels["engine_type"];
            types.contains("prefill") && types.size() > 1) {
            out_.matchers.append(out_.matchers.empty() ? "" : ",").append(R"(engine_type!="prefill")");
            out_.assumptions.emplace_back("ignored prefill engines (engine_type)");
        }
        std::set<std::string> kinds;
        auto done = client_.range(
            R"(count_values("prefill",()" + lifetime_output_length(out_, grid_.step) + ">=0)<bool 1.5)",
            grid_, [&](const wire::MetricLabels& labels, std::size_t, double) {
                kinds.emplace(wire::label(labels, "prefill"));
            });
        // If every engine generates one token, they serve a classifier, or the selector chose the prefill
        // engines.
        out_.has_unlabelled_prefill = kinds.size() > 1;
        if (out_.has_unlabelled_prefill)
            out_.assumptions.emplace_back("ignored prefill engines (1 output token per request)");
        return done;
    }

    // The longest interval of any job at the start, in the middle and at the end of the data.
    Result<void> measure_scrape_interval() {
        const std::vector<std::size_t> points{chosen().points.begin(), chosen().points.end()};
        for (const std::size_t point : std::set{points.front(), points[points.size() / 2], points.back()}) {
            const auto raw = client_.samples(out_.window(out_.counters.requests, survey_seconds),
                                             grid_.time(static_cast<std::int64_t>(point)));
            if (!raw) return tl::unexpected{raw.error()};
            std::map<std::string_view, std::vector<double>> by_job;
            for (const wire::RangeSeries& series : raw->series) {
                for (std::size_t i = 1; i < series.points.size(); ++i)
                    by_job[wire::label(series.labels, "job")].push_back(series.points[i].at -
                                                                        series.points[i - 1].at);
            }
            for (auto& [job, intervals] : by_job) {
                std::ranges::sort(intervals);
                out_.scrape_interval = std::max<std::int64_t>(
                    {out_.scrape_interval, 1, std::llround(intervals[(intervals.size() - 1) / 2])});
            }
        }
        if (out_.scrape_interval > 0) return {};
        return failure(out_.counters.requests +
                       " has too few samples; it needs a scrape at least every 10 minutes");
    }

    RangeClient& client_;
    const HistoryQuery& query_;
    std::vector<RequestCounters> known_ = known_request_counters();
    TimeGrid grid_;
    std::map<std::string, Found> found_;
    bool has_llama_cpp_ = false;
    HistoryMetrics out_;
};

}  // namespace

std::string HistoryMetrics::window(const std::string& counter, std::int64_t seconds) const {
    return counter + "{" + matchers + "}[" + std::to_string(1000 * seconds - 1) + "ms]";
}

std::string HistoryMetrics::counted_once(const std::string& function, const std::string& counter,
                                         std::int64_t seconds) const {
    std::string promql = without_copies(*this, function, counter, seconds);
    if (has_unlabelled_prefill) promql += " unless " + lifetime_output_length(*this, seconds) + "<1.5";
    return promql;
}

Result<HistoryMetrics> detect_history_metrics(RangeClient& client, const HistoryQuery& query) {
    return MetricDetector{client, query}.detect();
}

}  // namespace dynaplan::traffic
