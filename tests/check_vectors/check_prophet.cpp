// Vectors of the schema planner-prophet/1: a series, the most likely model of it, and its forecast one step
// ahead. The posterior comes first: ours must be as low as the file's, lower is fine. The file's parameters
// are put into our formula, which shows that both mean the same model; they are not compared with ours one by
// one, since a flat posterior leaves them room. The member second_method tells how the file was confirmed.
#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "check_vectors/kinds.hpp"
#include "check_vectors/report.hpp"
#include "forecast/prophet/prophet.hpp"
#include "forecast/prophet/prophet_fit.hpp"
#include "forecast/prophet/prophet_terms.hpp"

namespace dynaplan::check_vectors {

namespace {

using nlohmann::json;

struct Tolerances {
    double forecast = 1e-3;   // relative to the larger of the forecast and the noise
    double posterior = 1e-3;  // absolute
};

Tolerances tolerances_of(const json& file, Report& report) {
    Tolerances t;
    const auto stated = file.find("tolerance");
    if (stated == file.end()) return t;
    report.only_members("tolerance", *stated, {"forecast_relative", "neg_log_posterior_absolute", "note"});
    t.forecast = stated->value("forecast_relative", t.forecast);
    t.posterior = stated->value("neg_log_posterior_absolute", t.posterior);
    return t;
}

struct Subject {
    std::vector<double> values;  // on the model's scale
    forecast::ProphetTerms terms;
    forecast::ProphetFit fit;
};

Subject subject_of(const json& c) {
    auto values = c.at("y").get<std::vector<double>>();
    if (c.value("log1p", false)) {
        for (double& v : values) v = std::log1p(std::max(0.0, v));
    }
    const forecast::ProphetTerms terms{std::ssize(values), 0, Seconds{c.at("step_s").get<double>()}};
    const forecast::ProphetFit fit = forecast::fit_prophet(terms, values);
    return {std::move(values), terms, fit};
}

// The file's waves in the order of our seasons; it may list them in another one.
std::vector<double> waves_of(const json& map, const forecast::ProphetTerms& terms) {
    const auto given = map.at("beta").get<std::vector<double>>();
    const auto names = map.at("seasonality").get<std::vector<std::string>>();
    std::vector<double> waves;
    for (const forecast::Season& season : terms.seasons()) {
        std::ptrdiff_t from = 0;
        for (const std::string& name : names) {
            if (name == season.name) break;
            const auto other = std::find_if(terms.seasons().begin(), terms.seasons().end(),
                                            [&](const forecast::Season& s) { return s.name == name; });
            from += 2 * std::ptrdiff_t{other->order};
        }
        waves.insert(waves.end(), given.begin() + from, given.begin() + from + 2 * season.order);
    }
    return waves;
}

bool check_terms(const json& map, const forecast::ProphetTerms& terms, Report& report) {
    auto expected = map.at("seasonality").get<std::vector<std::string>>();
    std::vector<std::string> got;
    for (const forecast::Season& season : terms.seasons()) got.emplace_back(season.name);
    std::sort(expected.begin(), expected.end());
    std::sort(got.begin(), got.end());
    json times = json::array();
    for (const std::int64_t kink : terms.kinks()) times.push_back(terms.time_at(kink));
    bool same = report.compare("map.seasonality", expected, got);
    same = report.compare("map.changepoints_t", map.at("changepoints_t"), times, float_1e9) && same;
    same = report.compare("map.delta, length", map.at("delta").size(), terms.kinks().size()) && same;
    return report.compare("map.beta, length", map.at("beta").size(), terms.waves()) && same;
}

void check_map(const json& map, const Subject& s, const Tolerances& tolerances, Report& report) {
    report.only_members("map", map,
                        {"y_scale", "k", "m", "delta", "beta", "sigma_obs", "changepoints_t",
                         "neg_log_posterior", "yhat", "seasonality", "second_method"});
    report.compare("map.y_scale", map.at("y_scale"), s.fit.scale, float_1e9);
    const json& expected = map.at("neg_log_posterior");
    const double reached = forecast::neg_log_posterior(s.terms, s.values, s.fit);
    if (!(reached <= expected.get<double>() + tolerances.posterior)) {
        report.differ("map.neg_log_posterior", expected, json_of(reached));
    }
    if (!check_terms(map, s.terms, report)) return;
    const forecast::ProphetFit stated{.scale = map.at("y_scale").get<double>(),
                                      .slope = map.at("k").get<double>(),
                                      .offset = map.at("m").get<double>(),
                                      .kinks = map.at("delta").get<std::vector<double>>(),
                                      .waves = waves_of(map, s.terms),
                                      .sigma = map.at("sigma_obs").get<double>()};
    report.compare("map.neg_log_posterior of the file's parameters", expected,
                   json_of(forecast::neg_log_posterior(s.terms, s.values, stated)),
                   {0.0, tolerances.posterior});
    report.compare("map.yhat of the file's parameters", map.at("yhat"),
                   json_of(stated.value_at(s.terms, s.terms.points())), {tolerances.forecast, 0.0});
}

// How far a forecast on the model's scale may be from the stated one.
double near_of(const Subject& s, const Tolerances& tolerances) {
    const double level = s.fit.value_at(s.terms, s.terms.points());
    return tolerances.forecast * std::max(std::abs(level), s.fit.sigma * s.fit.scale);
}

void check_model(const json& c, const Subject& s, const Tolerances& tolerances, Report& report) {
    if (c.contains("map")) check_map(c.at("map"), s, tolerances, report);
    const json level = json_of(s.fit.value_at(s.terms, s.terms.points()));
    const Tolerance near{0.0, near_of(s, tolerances)};
    if (c.contains("map")) report.compare("map.yhat", c.at("map").at("yhat"), level, near);
    if (c.contains("forecast_model_space")) {
        report.compare("forecast_model_space", c.at("forecast_model_space"), level, near);
    }
}

// What the predictor answers. It skips zeros before the first other value, which the file's model does not:
// there the model answers, by the same rules.
Result<double> answer_of(const json& c, const Subject* s) {
    const auto raw = c.at("y").get<std::vector<double>>();
    const bool log1p = c.value("log1p", false);
    if (s != nullptr && raw.front() == 0.0) {
        const double level = s->fit.value_at(s->terms, s->terms.points());
        return std::max(0.0, log1p ? std::expm1(level) : level);
    }
    const forecast::ProphetConfig config{
        .window = std::ssize(raw), .step = Seconds{c.at("step_s").get<double>()}, .log1p = log1p};
    forecast::Prophet predictor{config, ForecastBound::none};
    for (const double v : raw) predictor.add(v);
    return predictor.predict();
}

void check_case(const json& c, const Tolerances& tolerances, Report& report) {
    report.only_members("case", c,
                        {"name", "note", "step_s", "y", "log1p", "map", "forecast_model_space", "forecast"});
    constexpr std::size_t points_to_fit = 5;  // fewer: the last value, no model
    std::optional<Subject> subject;
    if (c.at("y").size() >= points_to_fit) {
        subject = subject_of(c);
        check_model(c, *subject, tolerances, report);
    }
    const Result<double> answer = answer_of(c, subject ? &*subject : nullptr);
    if (!answer) return report.fail("forecast", answer.error().message);
    double near = subject ? near_of(*subject, tolerances) : 0.0;
    if (c.value("log1p", false)) near *= 1.0 + std::abs(*answer);  // the slope of expm1
    report.compare("forecast", c.at("forecast"), json_of(*answer), {tolerances.forecast, near});
}

}  // namespace

void check_prophet(const json& file, Report& report) {
    const auto cases = file.find("cases");
    if (cases == file.end() || !cases->is_array() || cases->empty()) return;  // reported by end_file
    std::int64_t index = 0;
    for (const json& c : *cases) {
        const std::string number = "case " + std::to_string(index++);
        const std::string name = c.is_object() ? c.value("name", number) : number;
        report.run_case(name, [&] {
            const Tolerances tolerances = tolerances_of(file, report);
            check_case(c, tolerances, report);
        });
    }
}

}  // namespace dynaplan::check_vectors
