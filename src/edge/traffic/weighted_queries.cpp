#include "traffic/weighted_queries.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "core/result.hpp"
#include "traffic/length_memory.hpp"
#include "traffic/promql.hpp"
#include "traffic/router_phases.hpp"
#include "traffic/self_check.hpp"

namespace dynaplan::traffic {

namespace {

constexpr double ms_per_second = 1000.0;
// An answer for another time than ours comes out of a cache, or one of the clocks is wrong.
constexpr Seconds clock_difference_max{60.0};

using port::TrafficAnswer;

std::string about(const Answered& answered, const std::string& what) {
    return std::string{to_string(answered.what)} + ": " + what;
}

// Why an answer cannot be used at all; empty when it can.
std::string problem_with(const Answered& answered) {
    if (answered.state != Answered::State::read) return about(answered, answered.trouble);
    const wire::PrometheusAnswer& a = answered.answer;
    if (!a.refusal.empty()) return about(answered, a.refusal);
    if (a.malformed > 0) return about(answered, "response contains malformed series");
    if (a.repeated > 0) return about(answered, "response contains duplicate series");
    return "";
}

// The value of a query whose answer is one number. Nothing where there was nothing to take it from.
Result<std::optional<double>> number_of(const Answered& answered) {
    if (std::string problem = problem_with(answered); !problem.empty()) return failure(std::move(problem));
    if (answered.answer.series.empty()) return std::nullopt;
    if (answered.answer.series.size() > 1) return failure(about(answered, "more than one series"));
    const double value = answered.answer.series.front().value;
    if (std::isnan(value)) return std::nullopt;
    if (!std::isfinite(value) || value < 0.0)
        return failure(about(answered, "value is negative or not finite"));
    return value;
}

// For what the reading can do without.
std::optional<double> number_if_any(Answers answers, Asked what) {
    const Answered* answered = find(answers, what);
    if (answered == nullptr) return std::nullopt;
    return number_of(*answered).value_or(std::nullopt);
}

RouterPhases phases_if_any(Answers answers) {
    RouterPhases phases;
    if (const Answered* answered = find(answers, Asked::phases)) {
        for (const wire::PrometheusSeries& series : answered->answer.series)
            phases.add(series.labels, series.value);
    }
    return phases;
}

using CountByInstance = std::map<std::string, double, std::less<>>;

class WeightedQueries final : public QueryPlan {
public:
    explicit WeightedQueries(WeightedSettings s)
        : settings_{std::move(s)},
          selector_{settings_.series},
          check_{selector_, settings_.of, settings_.self_check_windows} {}

    [[nodiscard]] std::vector<Query> queries(Seconds window) const override {
        const Seconds covered = std::max(window, settings_.range_min);
        const bool by_model = has_models(settings_.of);
        const SampleRange all{selector_.matchers(by_model, true), covered};
        const SampleRange ours{selector_.matchers(by_model, generations_), covered};
        const SampleRange any_model{selector_.matchers(false, generations_), covered};
        // By instance, so that frontends of both eras may run side by side. Nothing at all once Prometheus
        // has lost sight of every one of them, although the range still holds samples of better times.
        const auto arrivals = [&](const std::string& counter) {
            return all.total(counter, "dynamo_namespace, model, instance") + " and on() " +
                   all.series(counter);
        };
        std::vector<Query> out{{Asked::started, arrivals(name(requests_started))},
                               {Asked::completed, arrivals(name(requests_completed))},
                               {Asked::isl, ours.mean(name(input_tokens))},
                               {Asked::osl, ours.mean(name(output_tokens))},
                               {Asked::ttft, ours.mean(name(ttft_seconds))},
                               {Asked::itl, ours.mean(name(itl_seconds))},
                               {Asked::hit_rate, any_model.mean(std::string{kv_hit_rate})}};
        if (settings_.engines) out.push_back({Asked::accept_length, accept_length_query(covered)});
        if (settings_.of == MetricsOf::router && settings_.disaggregated) {
            out.push_back({Asked::phases, ours.total(name(input_tokens) + "_count", "phase")});
            out.push_back({Asked::outputs, ours.total(name(output_tokens) + "_count")});
        }
        // Every series of the metric, whosever: only as long as none has been ours.
        if (!check_.ever_matched()) {
            out.push_back({Asked::labels, "count by (dynamo_namespace, model) (" + name(requests_completed) +
                                              " or " + name(requests_started) + ")"});
        }
        return out;
    }

    [[nodiscard]] TrafficAnswer read(Seconds window, Answers answers, double unix_now) override {
        const auto by_start = counts_of(*find(answers, Asked::started), unix_now);
        if (!by_start) return TrafficAnswer::unknown(by_start.error().message);
        const auto by_end = counts_of(*find(answers, Asked::completed), unix_now);
        if (!by_end && by_start->empty()) return TrafficAnswer::unknown(by_end.error().message);
        CountByInstance counts = *by_start;
        if (by_end) counts.insert(by_end->begin(), by_end->end());  // of instances that count no starts
        if (counts.empty()) return TrafficAnswer::unknown(why_none(answers));
        check_.matched();

        const bool by_end_too = counts.size() > by_start->size();
        TrafficAnswer out;
        if (by_end_too) {
            out.remarks.push_back(
                "missing metric " + name(requests_started) +
                ": counting completed requests instead, which underestimates arrivals during overload");
        }
        double total = 0.0;
        for (const auto& [instance, count] : counts) total += count;
        if (total == 0.0) {
            // Prompts were taken in and nothing has finished yet: that is not idle.
            if (by_end_too && number_if_any(answers, Asked::isl))
                return TrafficAnswer::unknown("requests are in flight, but none finished in the window");
            out.traffic = Reading<Traffic>::idle();
            return out;
        }
        if (const Answered* asked = find(answers, Asked::phases);
            asked != nullptr && !problem_with(*asked).empty())
            return TrafficAnswer::unknown(problem_with(*asked));
        const RouterPhases phases = phases_if_any(answers);
        phases.warn_if_unlabelled(out.remarks);
        Traffic traffic;
        traffic.duration = window;
        traffic.num_req = phases.requests(total) * (window / std::max(window, settings_.range_min));
        if (std::string problem = read_lengths(answers, phases, traffic); !problem.empty())
            return TrafficAnswer::unknown(std::move(problem), traffic.num_req);
        read_rest(answers, traffic);
        out.traffic = Reading<Traffic>::known(traffic);
        return out;
    }

    [[nodiscard]] std::optional<Probe> probe() const override {
        return absence_probe(settings_.of, selector_.matchers(has_models(settings_.of), true));
    }
    [[nodiscard]] std::vector<std::string> never_matched() const override { return check_.never_matched(); }

private:
    [[nodiscard]] std::string name(std::string_view what) const { return metric(settings_.of, what); }

    // Specification 1.7.
    [[nodiscard]] std::string accept_length_query(Seconds covered) const {
        std::string components;
        for (const std::string& component : settings_.engines->components)
            components += (components.empty() ? "" : "|") + promql_expression(component);
        const SampleRange range{selector_.matchers(true, true) +
                                    ",dynamo_endpoint=\"generate\",dynamo_component=~" +
                                    promql_quoted(components),
                                covered};
        switch (settings_.engines->engine) {
            case EngineMetrics::Engine::vllm:
                return "1 + (sum(" + range.apply("rate", "vllm:spec_decode_num_accepted_tokens_total") +
                       ")) / (sum(" + range.apply("rate", "vllm:spec_decode_num_drafts_total") + "))";
            case EngineMetrics::Engine::sglang:
                return "avg(" + range.apply("avg_over_time", "sglang:spec_accept_length") + ")";
            case EngineMetrics::Engine::trtllm: break;
        }
        return "avg(" + range.apply("avg_over_time", "trtllm_spec_decode_acceptance_length") + ")";
    }

    // The requests of each instance that is ours. A count that is NaN is none.
    Result<CountByInstance> counts_of(const Answered& answered, double unix_now) {
        if (std::string problem = problem_with(answered); !problem.empty())
            return failure(std::move(problem));
        std::vector<const wire::MetricLabels*> labels;
        for (const wire::PrometheusSeries& series : answered.answer.series) labels.push_back(&series.labels);
        CountByInstance counts;
        for (const std::size_t i : selector_.choose(labels, has_models(settings_.of))) {
            const wire::PrometheusSeries& series = answered.answer.series[i];
            if (std::isnan(series.value)) continue;
            if (!std::isfinite(series.value) || series.value < 0.0)
                return failure(about(answered, "count is negative or not finite"));
            const Seconds difference{std::abs(series.at - unix_now)};
            if (difference > clock_difference_max) {
                return failure(about(answered, "response timestamp is " +
                                                   std::to_string(std::llround(difference.count())) +
                                                   " s from local time: stale data or clock skew"));
            }
            generations_ = selector_.fit_namespace(wire::label(series.labels, namespace_label)) != Fit::exact;
            counts[std::string{wire::label(series.labels, "instance")}] += series.value;
        }
        return counts;
    }

    // What to say of a window in which no series was ours.
    std::string why_none(Answers answers) {
        const Answered* labels = find(answers, Asked::labels);
        if (labels == nullptr)
            return "the series of " + name(requests_completed) + " disappeared: the " +
                   std::string{to_string(settings_.of)} + " is no longer scraped, or has just started";
        if (labels->state != Answered::State::read) return about(*labels, labels->trouble);
        std::vector<wire::MetricLabels> there;
        for (const wire::PrometheusSeries& series : labels->answer.series) there.push_back(series.labels);
        return check_.missed(there);
    }

    // Says what is wrong; empty when both lengths are known.
    std::string read_lengths(Answers answers, const RouterPhases& phases, Traffic& traffic) {
        const auto isl = number_of(*find(answers, Asked::isl));
        const auto osl = number_of(*find(answers, Asked::osl));
        if (!isl) return isl.error().message;
        if (!osl) return osl.error().message;
        return lengths_.fill(*isl, phases.osl(*osl, number_if_any(answers, Asked::outputs)), traffic);
    }

    // What no decision needs: it is left out where it cannot be read.
    static void read_rest(Answers answers, Traffic& traffic) {
        const auto rate = number_if_any(answers, Asked::hit_rate);
        if (rate && *rate <= 1.0) traffic.kv_hit_rate = rate;
        const auto in_ms = [answers](Asked what) {
            const auto seconds = number_if_any(answers, what);
            return seconds ? std::optional{Millis{*seconds * ms_per_second}} : std::nullopt;
        };
        traffic.ttft = in_ms(Asked::ttft);
        traffic.itl = in_ms(Asked::itl);
        traffic.accept_length = number_if_any(answers, Asked::accept_length);
    }

    WeightedSettings settings_;
    SeriesSelector selector_;
    SelfCheck check_;
    // Whether means may take in series of a generation: not while there are some of the plain name.
    bool generations_ = true;
    LengthMemory lengths_;
};

}  // namespace

std::unique_ptr<QueryPlan> weighted_queries(WeightedSettings settings) {
    return std::make_unique<WeightedQueries>(std::move(settings));
}

}  // namespace dynaplan::traffic
