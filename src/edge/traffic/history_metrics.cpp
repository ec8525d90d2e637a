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

std::vector<RequestCounters> known_request_counters() {
    std::vector<RequestCounters> all;
    const std::string in = metric(MetricsOf::frontend, input_tokens);
    const std::string out = metric(MetricsOf::frontend, output_tokens);
    for (const std::string_view requests : {requests_started, requests_completed}) {
        all.push_back({"Dynamo frontend", metric(MetricsOf::frontend, requests), in + "_sum", in + "_count",
                       out + "_sum", out + "_count", false, metric(MetricsOf::frontend, "cached_tokens_sum"),
                       in + "_sum"});
    }
    const auto add = [&](const char* source, const std::string& prefix, const char* requests,
                         const char* input, const char* output, const char* hits, const char* lookups) {
        for (const std::string& p : {prefix + ":", prefix + "_"})
            all.push_back({source, p + requests, p + input, p + requests, p + output, p + requests, true,
                           p + hits, p + lookups});
    };
    add("vLLM", "vllm", "request_prompt_tokens_count", "request_prompt_tokens_sum",
        "request_generation_tokens_sum", "prefix_cache_hits_total", "prefix_cache_queries_total");
    add("vLLM", "vllm", "request_success_total", "prompt_tokens_total", "generation_tokens_total",
        "prefix_cache_hits_total", "prefix_cache_queries_total");
    add("SGLang", "sglang", "num_requests_total", "prompt_tokens_total", "generation_tokens_total",
        "cached_tokens_total", "prompt_tokens_total");
    return all;
}

namespace {

// Ranks of one engine, two jobs on one target and Prometheus replicas all report the same requests.
std::string without_copies(const HistoryMetrics& m, const std::string& function, const std::string& counter,
                           std::int64_t seconds) {
    return "max by(" + m.target_labels + ")(sum by(job," + m.target_labels +
           ")(max without(tp_rank,pp_rank,moe_ep_rank,service,prometheus,prometheus_replica,replica" +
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
        if (query.engines_only) std::erase_if(known_, [](const RequestCounters& c) { return !c.engine; });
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
        choose_target_labels();
        for (const auto stage : {&MetricDetector::check_labels, &MetricDetector::find_prefill,
                                 &MetricDetector::measure_scrape_interval, &MetricDetector::check_resets}) {
            if (auto done = (this->*stage)(); !done) return tl::unexpected{done.error()};
        }
        return std::move(out_);
    }

private:
    static constexpr std::int64_t survey_seconds = 1200;
    static constexpr std::array optional_target_labels{"cluster", "namespace", "pod"};

    struct Found {
        std::set<std::size_t> points;
        std::map<std::string, std::set<std::string>> labels;
        std::set<std::string> missing_labels;  // absent from at least one series
    };

    static std::string model_label_of(const RequestCounters& c) { return c.engine ? "model_name" : "model"; }
    Found& chosen() { return found_[out_.counters.requests]; }
    const std::set<std::string>& models(const RequestCounters& c) {
        return found_[c.requests].labels[model_label_of(c)];
    }

    Result<void> survey(const std::string& matchers) {
        std::vector<std::string> names{"llamacpp:prompt_tokens_total", "llamacpp_prompt_tokens_total"};
        for (const RequestCounters& c : known_) names.push_back(c.requests);
        const std::string window = "{" + matchers + "}[" + std::to_string(grid_.step) + "s])";
        std::vector<std::string> terms;
        std::map<std::string, std::string, std::less<>> name_of_term;
        for (const std::string& name : names) {
            name_of_term[std::to_string(terms.size())] = name;
            terms.emplace_back("last_over_time(").append(name).append(window);
        }
        // One value for all pods keeps the response small.
        return client_.range(
            std::string{"count by("} + term_label +
                ",job,model,model_name,cluster,namespace,pod,dynamo_namespace,engine_type)(label_replace(" +
                promql_union(terms) + R"(,"pod","any","pod",".+")))",
            grid_, [&](const wire::MetricLabels& labels, std::size_t point, double) {
                const std::string& name = name_of_term[std::string{wire::label(labels, term_label)}];
                has_llama_cpp_ = has_llama_cpp_ || name.starts_with("llamacpp");
                Found& found = found_[name];
                found.points.insert(point);
                for (const auto& [label, value] : labels) found.labels[label].insert(value);
                for (const char* label : optional_target_labels) {
                    if (wire::label(labels, label).empty()) found.missing_labels.insert(label);
                }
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

    // A label that only some jobs add would make one target look like two.
    void choose_target_labels() {
        std::string labels;
        for (const char* label : optional_target_labels) {
            if (!chosen().missing_labels.contains(label)) labels.append(label).append(",");
        }
        labels += "instance";
        out_.target_labels = labels + ",model,model_name";
        if (const auto& jobs = chosen().labels["job"]; jobs.size() > 1) {
            out_.warnings.push_back("found several jobs (" + label_values_text(jobs) +
                                    ") and matched their targets by " + labels +
                                    "; if they scrape one pod with different values of these labels, set " +
                                    query_.selector_option + " to job=NAME");
        }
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
        const auto& types = chosen().labels["engine_type"];
        out_.has_labelled_roles = types.contains("prefill") || types.contains("decode");
        if (types.contains("prefill") && types.size() > 1) {
            out_.matchers.append(out_.matchers.empty() ? "" : ",").append(R"(engine_type!="prefill")");
            out_.assumptions.emplace_back("ignored prefill engines (engine_type)");
        }
        std::map<std::string, int> kinds;
        auto done = client_.range(
            R"(count_values("prefill",()" + lifetime_output_length(out_, grid_.step) + ">=0)<bool 1.5)",
            grid_, [&](const wire::MetricLabels& labels, std::size_t, double) {
                ++kinds[std::string{wire::label(labels, "prefill")}];
            });
        // If every engine generates one token, they serve a classifier, or the selector chose the prefill
        // engines.
        out_.has_unlabelled_prefill = kinds.size() > 1;
        // A new engine that has only answered health checks looks like a prefill engine for a while.
        out_.disaggregated = out_.has_labelled_roles || (kinds.size() > 1 && 2 * kinds["1"] > kinds["0"]);
        if (out_.has_unlabelled_prefill)
            out_.assumptions.emplace_back("ignored prefill engines (1 output token per request)");
        return done;
    }

    // The survey points at the start, in the middle and at the end of the data, and one with the slowest
    // target.
    Result<std::set<std::size_t>> points_to_sample() {
        struct Samples {
            double most = 0.0;  // in one survey step
            std::size_t point = 0;
            int steps = 0;
        };
        std::map<wire::MetricLabels, Samples> targets;
        const auto done = client_.range(
            "max by(job,instance)(count_over_time(" + out_.window(out_.counters.requests, grid_.step) + "))",
            grid_, [&](const wire::MetricLabels& labels, std::size_t point, double count) {
                Samples& s = targets[labels];
                s = {std::max(s.most, count), count > s.most ? point : s.point, s.steps + 1};
            });
        if (!done) return tl::unexpected{done.error()};
        const std::vector<std::size_t> all{chosen().points.begin(), chosen().points.end()};
        std::set points{all.front(), all[all.size() / 2], all.back()};
        const Samples* slowest = nullptr;
        for (const auto& [labels, s] : targets) {
            // A target that appears in three steps existed for at least one whole step.
            if (s.steps >= 3 && (slowest == nullptr || s.most < slowest->most)) slowest = &s;
        }
        if (slowest != nullptr) points.insert(slowest->point);
        return points;
    }

    // The longest median interval of any series.
    Result<void> measure_scrape_interval() {
        const auto points = points_to_sample();
        if (!points) return tl::unexpected{points.error()};
        std::int64_t uncertain = 0;
        for (const std::size_t point : *points) {
            const auto raw = client_.samples(out_.window(out_.counters.requests, survey_seconds),
                                             grid_.time(static_cast<std::int64_t>(point)));
            if (!raw) return tl::unexpected{raw.error()};
            for (const wire::RangeSeries& series : raw->series) {
                std::vector<double> intervals;
                for (std::size_t i = 1; i < series.points.size(); ++i)
                    intervals.push_back(series.points[i].at - series.points[i - 1].at);
                if (intervals.empty()) continue;
                std::ranges::sort(intervals);
                const auto median =
                    std::max<std::int64_t>(1, std::llround(intervals[(intervals.size() - 1) / 2]));
                // In a short-lived series with few samples, a failed scrape looks like a longer interval.
                const bool short_lived =
                    intervals.size() < 3 && median * (std::ssize(intervals) + 2) < survey_seconds;
                std::int64_t& longest = short_lived ? uncertain : out_.scrape_interval;
                longest = std::max(longest, median);
            }
        }
        if (out_.scrape_interval == 0) out_.scrape_interval = uncertain;
        if (out_.scrape_interval > 0) return {};
        return failure(out_.counters.requests +
                       " has too few samples; it needs a scrape at least every 10 minutes");
    }

    // When several pods answer at one address, rate() takes each switch to a lower counter for a restart and
    // adds that whole counter.
    Result<void> check_resets() {
        const std::string series =
            out_.window(out_.counters.requests, std::max(survey_seconds, 20 * out_.scrape_interval));
        std::set<std::string> instances;
        auto done = client_.range(
            "count by(instance)((resets(" + series + ")>=4)>=count_over_time(" + series + ")/10)", grid_,
            [&](const wire::MetricLabels& labels, std::size_t, double) {
                instances.emplace(wire::label(labels, "instance"));
            });
        if (!done || instances.empty()) return done;
        return failure(out_.counters.requests + " resets too often on instance " +
                       label_values_text(instances) +
                       "; if that is a Service or a load balancer, scrape each pod instead, for example with "
                       "a PodMonitor; "
                       "to leave it out, set " +
                       query_.selector_option + " to instance!=ADDRESS");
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
                                         std::int64_t seconds, Role role) const {
    std::string promql = without_copies(*this, function, counter, seconds);
    if (has_unlabelled_prefill)
        promql += (role == Role::prefill && disaggregated ? " and " : " unless ") +
                  lifetime_output_length(*this, seconds) + "<1.5";
    return promql;
}

Result<HistoryMetrics> detect_history_metrics(RangeClient& client, const HistoryQuery& query) {
    return MetricDetector{client, query}.detect();
}

}  // namespace dynaplan::traffic
