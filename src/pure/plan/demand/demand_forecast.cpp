#include "plan/demand/demand_forecast.hpp"

#include <utility>

#include "core/assert.hpp"
#include "forecast/stored_mix.hpp"

namespace dynaplan::plan {

DemandForecast::DemandForecast(const PlannerConfig& c)
    : quantile_{c.forecast_quantile}, handed_in_{all_series.size()} {
    for (std::size_t i = 0; i < all_series.size(); ++i) outlooks_.emplace_back(forecast::make_predictor(c));
}

void DemandForecast::expect_stored_mix(const PlannerConfig& c) {
    for (forecast::Outlook& o : outlooks_) o = forecast::Outlook{forecast::make_stored_mix(c)};
}

void DemandForecast::add(double num_req, double isl, double osl) {
    outlook(Series::num_req).add(num_req);
    outlook(Series::isl).add(isl);
    outlook(Series::osl).add(osl);
}

void DemandForecast::end_warm_up() {
    for (forecast::Outlook& o : outlooks_) o.predictor().reset_idle_skip();
}

std::optional<DemandForecast::Window> DemandForecast::busiest(std::int64_t windows) {
    DYNAPLAN_ASSERT(windows >= 1);
    std::optional<Window> most;
    for (std::int64_t ahead = 1; ahead <= windows; ++ahead) {
        const Result<double> num_req =
            quantile_ ? Result<double>{outlook(Series::num_req).predict(ahead, *quantile_)}
                      : outlook(Series::num_req).predictor().predict(ahead);
        const Result<double> isl = outlook(Series::isl).predictor().predict(ahead);
        const Result<double> osl = outlook(Series::osl).predictor().predict(ahead);
        if (!num_req || !isl || !osl) return std::nullopt;
        if (!most || *num_req > most->num_req) most = Window{*num_req, *isl, *osl, ahead};
    }
    return most;
}

DemandForecast::Interval DemandForecast::interval(std::int64_t ahead) {
    constexpr double tail = 0.1;
    forecast::Outlook& requests = outlook(Series::num_req);
    return {requests.predict(ahead, tail), requests.predict(ahead, 1.0 - tail)};
}

// Idle windows store no lengths, so the series are aligned from the end.
std::vector<Traffic> DemandForecast::past_traffic(Seconds interval) const {
    const std::span<const double> requests = history(Series::num_req);
    std::vector<Traffic> windows(requests.size());
    for (const auto& [series, length] :
         {std::pair{Series::isl, &Traffic::isl}, {Series::osl, &Traffic::osl}}) {
        std::vector<double> lengths;
        for (const double value : history(series)) {
            if (value > 0.0) lengths.push_back(value);
        }
        for (std::size_t i = windows.size(); i-- > 0;) {
            windows[i].duration = interval;
            windows[i].num_req = requests[i];
            if (requests[i] <= 0.0 || lengths.empty()) continue;
            windows[i].*length = lengths.back();
            if (lengths.size() > 1) lengths.pop_back();
        }
    }
    return windows;
}

std::vector<Series> DemandForecast::studies_due() const {
    std::vector<Series> due;
    for (const Series s : all_series) {
        if (outlook(s).predictor().study_due()) due.push_back(s);
    }
    return due;
}

std::string DemandForecast::state_of(Series series) {
    StateWriter out;
    outlook(series).predictor().archive(out);
    return out.take();
}

bool DemandForecast::hand_in(Series series, std::string_view from, std::string studied_state) {
    if (state_of(series) != from) return false;
    handed_in_[static_cast<std::size_t>(series)] = Studied{std::string{from}, std::move(studied_state)};
    return true;
}

void DemandForecast::studied(Series series) {
    forecast::Predictor& predictor = outlook(series).predictor();
    const Studied done = std::exchange(handed_in_[static_cast<std::size_t>(series)], {});
    if (!done.state.empty() && state_of(series) == done.from) {
        StateReader in{done.state};
        predictor.archive(in);
        DYNAPLAN_ASSERT(in.at_end());  // study() wrote it, for this configuration
        return;
    }
    if (predictor.study_due()) predictor.study();
}

Result<std::string> study(const PlannerConfig& config, std::string_view state) {
    const auto predictor = forecast::make_predictor(config);
    StateReader in{state};
    predictor->archive(in);
    if (!in.at_end()) return failure("predictor state is corrupt or does not match the configuration");
    predictor->study();
    StateWriter out;
    predictor->archive(out);
    return out.take();
}

}  // namespace dynaplan::plan
