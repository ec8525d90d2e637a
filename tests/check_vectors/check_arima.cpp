#include "check_vectors/kinds.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "core/policy.hpp"
#include "forecast/arima/arima_search.hpp"
#include "support/dense_arma.hpp"

namespace dynaplan::check_vectors {

namespace {

using forecast::ArimaModel;
using forecast::ArimaSeries;
using forecast::ArmaFit;
using forecast::ArmaOrder;
using nlohmann::json;

// The defaults are those of predictors/README.md; the file may state others.
struct Tolerances {
    double log_likelihood = 0.02;   // too low by more is a failure, higher is fine
    double forecast = 0.002;        // of the larger of forecast and deviation
    double forecast_closed = 1e-7;  // the same without a coefficient, where the forecast has a closed form
    double kpss = 1e-9;
    double criterion_slack = 2.0;  // of another order than the one stated
    double parameter = 0.005;      // coefficients, and one over the modulus of a root
    double same_peak = 1e-6;       // flat peaks: parameters are compared where the likelihoods are so near
    double arithmetic = 1e-6;      // figures of the file that follow from each other
};

Tolerances tolerances_of(const json& file, Report& report) {
    Tolerances t;
    const auto stated = file.find("tolerance");
    if (stated == file.end()) return t;
    for (const auto& [name, value] : stated->items()) {
        if (name == "loglik_absolute") {
            t.log_likelihood = value.get<double>();
        } else if (name == "forecast_relative_same_order") {
            t.forecast = value.get<double>();
        } else if (name == "kpss_relative") {
            t.kpss = value.get<double>();
        } else if (name == "aicc_selection_slack") {
            t.criterion_slack = value.get<double>();
        } else if (name == "parameters_absolute") {
            t.parameter = value.get<double>();
        } else if (name != "loglik_note" && name != "forecast_note") {
            report.fail_file("tolerance: unknown member " + name);
        }
    }
    return t;
}

// What the file says of one order.
struct Line {
    ArmaOrder order;
    double log_likelihood;
    double aicc;
    double root_modulus;
    double forecast;  // on the scale of the model
};

constexpr std::string_view columns =
    R"(["p","q","constant","loglik","aicc","min_root_modulus","forecast_model_space"])";

Line line_of(const json& row) {
    if (row.size() != 7) throw std::runtime_error("a line of the grid has 7 columns: " + shown(row));
    const ArmaOrder order{row.at(0).get<std::int32_t>(), row.at(1).get<std::int32_t>(),
                          row.at(2).get<bool>()};
    return {order, row.at(3).get<double>(), row.at(4).get<double>(), row.at(5).get<double>(),
            row.at(6).get<double>()};
}

// The smallest modulus of a root; 99 stands for none.
double root_modulus_of(const ArmaOrder& order, const forecast::ArmaCoefficients& c) {
    double inside = 1.0;
    double outside = 99.0;
    if (roots_beyond(order, c, outside)) return outside;
    for (int i = 0; i < 60; ++i) {
        const double middle = 0.5 * (inside + outside);
        (roots_beyond(order, c, middle) ? inside : outside) = middle;
    }
    return inside;
}

class CaseCheck {
public:
    CaseCheck(const json& c, const Tolerances& tolerances, Report& report)
        : case_{c},
          tolerances_{tolerances},
          report_{report},
          rules_{forecast::rules_of(ArimaSearch::strict)},
          history_{c.at("y").get<std::vector<double>>()},
          log1p_{c.at("log1p").get<bool>()} {}

    void run() {
        const auto found = forecast::search_orders(history_, {.log1p = log1p_}, rules_);
        if (!found) return report_.fail("selected", "no model fits");
        if (!report_.compare("d", case_.at("d"), found->differencing.d)) return;
        check_tests(found->differencing.d);
        const ArimaSeries series{history_, found->differencing};
        series_ = &series;
        forecast::ArmaFitter fitter{series, rules_.root_modulus_least};
        fitter_ = &fitter;
        for (const json& row : case_.at("grid")) grid_.push_back(line_of(row));
        report_.compare("grid_columns", json::parse(columns), case_.at("grid_columns"));
        check_choice(*found);
        check_selected();
        check_best();
        for (const Line& line : grid_) {
            report_.at_step("grid line " + name_of(line.order));
            check_line(line);
        }
    }

private:
    static std::string name_of(const ArmaOrder& o) {
        return "p " + std::to_string(o.ar) + ", q " + std::to_string(o.ma) + (o.constant ? ", constant" : "");
    }
    [[nodiscard]] std::size_t values() const { return series_->values().size(); }
    [[nodiscard]] double criterion(const ArmaOrder& order, double log_likelihood) const {
        return criterion_of(rules_.criterion, order, log_likelihood, values());
    }
    [[nodiscard]] bool refused(const Line& line) const {
        return line.root_modulus < rules_.root_modulus_least;
    }

    void check_tests(std::int32_t d) {
        json got = json::array();
        for (forecast::Differencing how{.log1p = log1p_}; how.d <= d; ++how.d) {
            const ArimaSeries series{history_, how};
            const std::size_t lags = forecast::kpss_lags(rules_.kpss_lags, series.values().size());
            got.push_back({json_of(forecast::kpss_statistic(series.values(), lags)), lags});
        }
        report_.compare("kpss_statistics_and_lags", case_.at("kpss_statistics_and_lags"), got,
                        {tolerances_.kpss, 0.0});
    }

    // Of a value on the scale of the model, which the forecast of the history is turned back to.
    [[nodiscard]] double forecast_of(const ArmaFit& fit) const {
        std::vector<double> ahead(1);
        forecast::forecast_ahead(fit, *series_, ahead);
        return log1p_ ? std::log1p(ahead[0]) : ahead[0];
    }

    void compare_forecast(std::string_view field, double expected, double got, const ArmaFit& fit) {
        const bool closed = fit.order.ar + fit.order.ma == 0;
        const double share = closed ? tolerances_.forecast_closed : tolerances_.forecast;
        report_.compare(field, json_of(expected), json_of(got),
                        {0.0, share * std::max(std::abs(expected), fit.deviation)});
    }

    // Likelihood first, then the forecast, parameters last. A higher peak than the stated one has figures of
    // its own: the slow twin checks them.
    void check_fit(double log_likelihood, double forecast, double root_modulus, const ArmaFit& fit) {
        if (fit.log_likelihood < log_likelihood - tolerances_.log_likelihood) {
            report_.differ("loglik", log_likelihood, fit.log_likelihood);
        } else if (fit.log_likelihood > log_likelihood + tolerances_.log_likelihood) {
            check_against_twin(fit);
        } else {
            compare_forecast("forecast_model_space", forecast, forecast_of(fit), fit);
            if (!on_same_peak(log_likelihood, fit)) return;
            const double found = root_modulus_of(fit.order, coefficients_of(fit.order, fit.unknowns));
            const bool rootless = fit.order.ar + fit.order.ma == 0;
            report_.compare("1 / min_root_modulus", 1.0 / root_modulus, 1.0 / found,
                            {0.0, rootless ? 0.0 : tolerances_.parameter});
        }
    }
    [[nodiscard]] bool on_same_peak(double log_likelihood, const ArmaFit& fit) const {
        return std::abs(fit.log_likelihood - log_likelihood) <= tolerances_.same_peak;
    }

    void check_against_twin(const ArmaFit& fit) {
        std::vector<double> series(series_->values().begin(), series_->values().end());
        const auto c = forecast::coefficients_of(fit.order, fit.unknowns);
        const DenseArma twin = dense_arma(series, {c.ar.begin(), c.ar.begin() + fit.order.ar},
                                          {c.ma.begin(), c.ma.begin() + fit.order.ma}, fit.order.constant);
        const double log_likelihood =
            twin.log_likelihood - static_cast<double>(values()) * series_->log_unit();
        report_.compare("loglik by covariances", log_likelihood, fit.log_likelihood,
                        {0.0, tolerances_.log_likelihood});
        std::vector<double> ahead = twin.ahead;
        series_->restore(ahead);
        compare_forecast("forecast by covariances", log1p_ ? std::log1p(ahead[0]) : ahead[0],
                         forecast_of(fit), fit);
    }

    // A refused model's figures are information; that they follow from each other is asked of every line.
    void check_line(const Line& line) {
        report_.compare("aicc", criterion(line.order, line.log_likelihood), line.aicc,
                        {0.0, tolerances_.arithmetic});
        if (refused(line)) return;
        const auto fit = fitter_->fit(line.order, nullptr, forecast::starts_many);
        if (!fit) return report_.fail("loglik", "no model of this order is found");
        check_fit(line.log_likelihood, line.forecast, line.root_modulus, *fit);
    }

    // The search may end at another order, if that is nearly as good; then its figures must be right.
    void check_choice(const ArimaModel& found) {
        const double stated = case_.at("selected").at("aicc").get<double>();
        const ArmaOrder& order = found.fit.order;
        if (found.criterion > stated + tolerances_.criterion_slack) {
            report_.differ_in_words("selected", "aicc " + std::to_string(stated),
                                    name_of(order) + " with aicc " + std::to_string(found.criterion));
        }
        report_.at_step("the order found, " + name_of(order));
        const auto line =
            std::find_if(grid_.begin(), grid_.end(), [&](const Line& l) { return l.order == order; });
        if (line == grid_.end() || refused(*line)) return check_against_twin(found.fit);
        check_fit(line->log_likelihood, line->forecast, line->root_modulus, found.fit);
    }

    void check_selected();
    void check_best();

    const json& case_;
    Tolerances tolerances_;
    Report& report_;
    forecast::ArimaRules rules_;
    std::vector<double> history_;
    bool log1p_;
    std::vector<Line> grid_;
    const ArimaSeries* series_ = nullptr;
    forecast::ArmaFitter* fitter_ = nullptr;
};

void CaseCheck::check_selected() {
    report_.at_step("selected");
    const json& s = case_.at("selected");
    if (!report_.only_members("selected", s,
                              {"order", "constant", "mean_of_differenced", "ar", "ma", "sigma2", "loglik",
                               "aic", "aicc", "min_root_modulus"})) {
        return;
    }
    const ArmaOrder order{s.at("order").at(0).get<std::int32_t>(), s.at("order").at(2).get<std::int32_t>(),
                          s.at("constant").get<bool>()};
    report_.compare("order[1]", s.at("order").at(1), case_.at("d"));
    const double log_likelihood = s.at("loglik").get<double>();
    const double aic = criterion_of(forecast::ArimaCriterion::aic, order, log_likelihood, values());
    report_.compare("aic", aic, s.at("aic"), {0.0, tolerances_.arithmetic});
    report_.compare("aicc", criterion(order, log_likelihood), s.at("aicc"), {0.0, tolerances_.arithmetic});
    const double forecast = case_.at("forecast_model_space").get<double>();
    const double restored = std::max(0.0, log1p_ ? std::expm1(forecast) : forecast);
    report_.compare("forecast", restored, case_.at("forecast"), {tolerances_.arithmetic, 0.0});

    const auto fit = fitter_->fit(order, nullptr, forecast::starts_many);
    if (!fit) return report_.fail("loglik", "no model of this order is found");
    check_fit(log_likelihood, forecast, s.at("min_root_modulus").get<double>(), *fit);
    if (!on_same_peak(log_likelihood, *fit)) return;
    const auto c = forecast::coefficients_of(order, fit->unknowns);
    const Tolerance parameter{0.0, tolerances_.parameter};
    report_.compare("ar", s.at("ar"), std::vector<double>(c.ar.begin(), c.ar.begin() + order.ar), parameter);
    report_.compare("ma", s.at("ma"), std::vector<double>(c.ma.begin(), c.ma.begin() + order.ma), parameter);
    report_.compare("mean_of_differenced", s.at("mean_of_differenced"), json_of(fit->mean),
                    {0.0, tolerances_.parameter * fit->deviation});
    report_.compare("sigma2", s.at("sigma2"), json_of(fit->deviation * fit->deviation),
                    {tolerances_.parameter, 0.0});
}

void CaseCheck::check_best() {
    report_.at_step("grid_best");
    const Line* best = nullptr;
    for (const Line& line : grid_) {
        if (!refused(line) && (!best || line.aicc < best->aicc)) best = &line;
    }
    if (!best) return report_.fail("grid", "no line that is not refused");
    const auto at = static_cast<std::size_t>(best - grid_.data());
    report_.compare("grid_best", case_.at("grid_best"), case_.at("grid").at(at));
}

void check_case(const json& c, const Tolerances& tolerances, Report& report) {
    if (!report.only_members("case", c,
                             {"name", "note", "y", "log1p", "kpss_statistics_and_lags", "d", "selected",
                              "forecast_model_space", "forecast", "grid_columns", "grid", "grid_best"})) {
        return;
    }
    CaseCheck{c, tolerances, report}.run();
}

}  // namespace

void check_arima(const json& file, Report& report) {
    if (file.value("schema", "") != "planner-arima/1")
        return report.fail_file("not of the schema planner-arima/1");
    for (const auto& [name, value] : file.items()) {
        constexpr std::string_view known[]{"schema",    "method", "reference_note",
                                           "tolerance", "count",  "cases"};
        if (std::find(std::begin(known), std::end(known), name) == std::end(known)) {
            report.fail_file("unknown member " + name);
        }
    }
    const auto cases = file.find("cases");
    if (cases == file.end() || !cases->is_array() || cases->empty()) return report.fail_file("no cases");
    const Tolerances tolerances = tolerances_of(file, report);
    std::int64_t index = 0;
    for (const json& c : *cases) {
        const std::string number = "case " + std::to_string(index++);
        const std::string name = c.is_object() ? c.value("name", number) : number;
        report.run_case(name, [&] { check_case(c, tolerances, report); });
    }
}

}  // namespace dynaplan::check_vectors
