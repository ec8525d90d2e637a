#include "traffic/reference_queries.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "traffic/promql.hpp"
#include "traffic/series_selector.hpp"

namespace dynaplan::traffic {

namespace {

constexpr double ms_per_second = 1000.0;

// Specification 1.5: one value that is NaN makes the whole observation none.
port::TrafficAnswer observation(const std::map<Asked, double>& v, std::optional<double> hit_rate,
                                Seconds window) {
    for (const Asked what :
         {Asked::ttft, Asked::itl, Asked::isl, Asked::osl, Asked::completed, Asked::duration}) {
        if (std::isnan(v.at(what)))
            return port::TrafficAnswer::unknown(std::string{to_string(what)} + " is NaN");
    }
    Traffic traffic;
    traffic.duration = window;
    traffic.num_req = v.at(Asked::completed);
    traffic.isl = v.at(Asked::isl);
    traffic.osl = v.at(Asked::osl);
    traffic.kv_hit_rate = hit_rate;
    traffic.ttft = Millis{v.at(Asked::ttft) * ms_per_second};
    traffic.itl = Millis{v.at(Asked::itl) * ms_per_second};
    port::TrafficAnswer out;
    out.traffic = Reading<Traffic>::known(traffic);
    return out;
}

// What the two sources share: what is asked, and that a value which cannot be read counts as 0.
class ReferenceQueries : public QueryPlan {
public:
    [[nodiscard]] port::TrafficAnswer read(Seconds window, Answers answers, double /*unix_now*/) final {
        for (const Answered& a : answers) {
            if (a.state == Answered::State::late)
                return port::TrafficAnswer::unknown(std::string{to_string(a.what)} + ": " + a.trouble);
        }
        std::vector<std::string> remarks;
        std::map<Asked, double> values;
        for (const Asked what :
             {Asked::ttft, Asked::itl, Asked::isl, Asked::osl, Asked::duration, Asked::completed}) {
            double& value = values[what];
            const Answered* a = find(answers, what);
            if (a == nullptr) continue;
            const bool answered = a->state == Answered::State::read;
            const std::optional<double> read = answered ? value_of(*a) : std::nullopt;
            const std::string why = answered ? "no series matches" : a->trouble;
            if (!read) remarks.push_back(std::string{to_string(what)} + ": " + why + "; using 0");
            value = read.value_or(0.0);
        }
        port::TrafficAnswer out = observation(values, hit_rate_of(find(answers, Asked::hit_rate)), window);
        out.remarks = std::move(remarks);
        return out;
    }

protected:
    // Nothing where no series is ours.
    [[nodiscard]] virtual std::optional<double> value_of(const Answered&) const = 0;

private:
    // 0 is a rate like another here, so that a failure is none.
    static std::optional<double> hit_rate_of(const Answered* a) {
        if (a == nullptr || a->state != Answered::State::read || a->answer.series.empty())
            return std::nullopt;
        const double rate = a->answer.series.front().value;
        return std::isnan(rate) ? std::nullopt : std::optional{rate};
    }
};

// Specification 1.3: every series of the cluster, looked through here.
class ReferenceFrontend final : public ReferenceQueries {
public:
    ReferenceFrontend(std::string name_space, std::string model)
        : name_space_{std::move(name_space)}, models_{{"", true, std::move(model)}} {}

    [[nodiscard]] std::vector<Query> queries(Seconds window) const override {
        const auto increase = [&](std::string_view what, const char* part) {
            return SampleRange{"", window}.apply("increase", metric(MetricsOf::frontend, what) + part);
        };
        const auto mean = [&](std::string_view what) {
            return increase(what, "_sum") + "/" + increase(what, "_count");
        };
        return {{Asked::ttft, mean(ttft_seconds)},
                {Asked::itl, mean(itl_seconds)},
                {Asked::isl, mean(input_tokens)},
                {Asked::osl, mean(output_tokens)},
                {Asked::duration, mean("request_duration_seconds")},
                {Asked::completed, increase(requests_completed, "")}};
    }
    [[nodiscard]] std::optional<Probe> probe() const override { return std::nullopt; }

protected:
    [[nodiscard]] std::optional<double> value_of(const Answered& answered) const override {
        double sum = 0.0;
        double count = 0.0;
        for (const wire::PrometheusSeries& series : answered.answer.series) {
            const std::string_view model = wire::label(series.labels, model_label);
            if (model.empty() || !models_.fits_model(model)) continue;
            if (wire::label(series.labels, namespace_label) != name_space_) continue;
            sum += series.value;
            ++count;
        }
        if (count == 0.0) return std::nullopt;
        return answered.what == Asked::completed ? sum : sum / count;
    }

private:
    std::string name_space_;
    SeriesSelector models_;  // only asked for the model, whose case does not matter
};

// Specification 1.4: sums that Prometheus has chosen by the namespace, as components spell it.
class ReferenceRouter final : public ReferenceQueries {
public:
    explicit ReferenceRouter(std::string name_space) {
        std::ranges::replace(name_space, '-', '_');
        matcher_ = std::string{namespace_label} + "=" + promql_quoted(name_space);
    }

    [[nodiscard]] std::vector<Query> queries(Seconds window) const override {
        const SampleRange range{matcher_, window};
        const auto of_router = [](std::string_view what) { return metric(MetricsOf::router, what); };
        return {{Asked::ttft, range.mean(of_router(ttft_seconds))},
                {Asked::itl, range.mean(of_router(itl_seconds))},
                {Asked::isl, range.mean(of_router(input_tokens))},
                {Asked::osl, range.mean(of_router(output_tokens))},
                // The router has no such metric; its component has.
                {Asked::duration, range.mean("dynamo_component_request_duration_seconds")},
                {Asked::completed, range.total(of_router(requests_completed))},
                {Asked::hit_rate, range.mean(std::string{kv_hit_rate})}};
    }
    [[nodiscard]] std::optional<Probe> probe() const override {
        return absence_probe(MetricsOf::router, matcher_);
    }

protected:
    [[nodiscard]] std::optional<double> value_of(const Answered& answered) const override {
        if (answered.answer.series.empty()) return std::nullopt;
        const double first = answered.answer.series.front().value;
        return std::isnan(first) ? 0.0 : first;
    }

private:
    std::string matcher_;
};

}  // namespace

std::unique_ptr<QueryPlan> reference_queries(MetricsOf of, std::string name_space, std::string model) {
    if (of == MetricsOf::router) return std::make_unique<ReferenceRouter>(std::move(name_space));
    return std::make_unique<ReferenceFrontend>(std::move(name_space), std::move(model));
}

}  // namespace dynaplan::traffic
