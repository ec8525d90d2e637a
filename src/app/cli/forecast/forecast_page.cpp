#include "app/cli/forecast/forecast_page.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "observe/report_page.hpp"

namespace dynaplan::app {

std::string forecast_page(const ForecastPageTitle& title, const std::vector<ForecastTrial>& trials) {
    using nlohmann::ordered_json;
    ordered_json predictors = ordered_json::array();
    for (const ForecastTrial& t : trials) {
        ordered_json forecasts = ordered_json::array();
        for (const auto& told : t.told) forecasts.push_back({told.index, told.middle, told.provisioned});
        predictors.push_back(
            {{"name", t.predictor},
             {"about",
              fmt::format("MAPE {:.1f} %; {:.1f} % of actual values were at or below the p{:g} forecast",
                          100.0 * t.score.mape, 100.0 * t.score.coverage, 100.0 * title.quantile)},
             {"forecasts", std::move(forecasts)}});
    }
    const ordered_json data{{"values", title.values},     {"interval_s", title.interval_s},
                            {"quantile", title.quantile}, {"about", title.about},
                            {"unit", title.unit},         {"predictors", std::move(predictors)}};
    return observe::report_page(data.dump(-1, ' ', false, ordered_json::error_handler_t::replace));
}

}  // namespace dynaplan::app
