#include "forecast/stored_mix.hpp"

#include <array>
#include <utility>
#include <vector>

#include "forecast/arima/arima.hpp"
#include "forecast/outlook.hpp"

namespace dynaplan::forecast {

namespace {

struct StoredComparison {
    std::array<std::int64_t, 3> counts{};
    std::vector<double> losses;
    void archive(StateReader& in) { in(counts, losses); }
};

class StoredMix final : public Predictor {
public:
    explicit StoredMix(PlannerConfig config)
        : Predictor{config.forecast_bound()}, config_{std::move(config)} {}

private:
    void take(double) override {}
    Result<double> forecast(std::int64_t) override { return last_value(); }
    void archive_own(StateWriter&) override {}

    // Without length prefixes, only a predictor of the same kind knows where its state ends.
    void archive_own(StateReader& in) override {
        std::vector<double> shares;
        in(Dropped<std::vector<double>>{}, Dropped<std::int64_t>{}, Dropped<StoredComparison>{}, shares);
        if (shares.size() > kinds.size()) return in.fail();
        for (std::size_t i = 0; i < shares.size(); ++i) {
            if (shares[i] > 0.0) in(Outlook{part(i)});
        }
    }

    // The first ARIMA had no seasons, and the second had them.
    [[nodiscard]] std::unique_ptr<Predictor> part(std::size_t i) const {
        PlannerConfig config = config_;
        config.load_predictor = kinds.at(i);
        config.policy.arima_search = ArimaSearch::strict;
        if (config.load_predictor != LoadPredictor::arima || i + 1 == kinds.size())
            return make_predictor(config);
        return std::make_unique<Arima>(arima_config(config), config.forecast_bound());
    }

    static constexpr std::array kinds{LoadPredictor::kalman, LoadPredictor::constant, LoadPredictor::arima,
                                      LoadPredictor::prophet, LoadPredictor::arima};
    PlannerConfig config_;
};

}  // namespace

std::unique_ptr<Predictor> make_stored_mix(const PlannerConfig& config) {
    return std::make_unique<StoredMix>(config);
}

}  // namespace dynaplan::forecast
