#include "forecast/auto.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <numeric>
#include <optional>
#include <span>
#include <utility>

#include "core/assert.hpp"
#include "core/plural.hpp"

namespace dynaplan::forecast {

namespace {

constexpr std::int64_t points_first = 32;
// The next comparison comes when the values have grown by this part of what they were, or of the full
// history.
constexpr std::int64_t growth_part = 8;
constexpr std::int64_t judged_most = 1008;  // of the values, a week of ten minutes; of fewer, the second half
constexpr std::int64_t steps_most = 200;
constexpr double share_least = 0.1;  // of the largest one; who would get less is not asked

// Of the largest share. It falls with the 16th power of the loss: powers from 8 to 32 do about as well, lower
// ones let bad candidates in, higher ones come to the choice of one.
double share_of(double loss, double least) {
    if (loss == least) return 1.0;
    double share = least / loss;
    for (int i = 0; i < 4; ++i) share *= share;
    return share;
}

std::string text_of(double value) {
    std::array<char, 32> digits{};
    const auto end =
        std::to_chars(digits.data(), digits.data() + digits.size(), value, std::chars_format::general, 4).ptr;
    return {digits.data(), end};
}

}  // namespace

Auto::Auto(std::vector<Candidate> candidates, const AutoConfig& config, ForecastBound bound, Studies studies)
    : Predictor{bound, studies},
      candidates_{std::move(candidates)},
      config_{config},
      studies_{studies},
      history_{config.history, RecentValues::Room::with_first_value},
      shares_(candidates_.size()),
      mixed_(candidates_.size()) {
    DYNAPLAN_ASSERT(!candidates_.empty() && candidates_.front().points_least == 0);
    shares_.front() = 1.0;
    mixed_.front() = Outlook{candidates_.front().make(studies)};
}

void Auto::take(double value) {
    history_.add(value);
    for (auto& outlook : mixed_) {
        if (outlook) outlook->add(value);
    }
}

Result<double> Auto::forecast(std::int64_t windows) {
    horizon_ = std::max(horizon_, windows);
    double mean = 0.0;
    for (std::size_t i = 0; i < mixed_.size(); ++i) {
        if (mixed_[i]) mean += shares_[i] * mixed_[i]->predict(windows);
    }
    return mean;
}

std::optional<double> Auto::own_quantile(std::int64_t windows, double quantile) {
    double mean = 0.0;
    for (std::size_t i = 0; i < mixed_.size(); ++i) {
        if (mixed_[i]) mean += shares_[i] * mixed_[i]->predict(windows, quantile);
    }
    return mean;
}

// Nothing is compared before somebody has asked, since the horizon decides who is best.
bool Auto::comparison_due() const {
    const std::int64_t pause = std::min(comparison_.points, config_.history) / growth_part;
    return horizon_ > 0 && points() >= std::max(points_first, comparison_.points + pause);
}

bool Auto::study_due() const {
    return comparison_due() || std::any_of(mixed_.begin(), mixed_.end(), [](const auto& outlook) {
               return outlook && outlook->predictor().study_due();
           });
}

void Auto::study() {
    if (comparison_due()) compare();
    for (auto& outlook : mixed_) {
        if (outlook && outlook->predictor().study_due()) outlook->predictor().study();
    }
}

void Auto::compare() {
    const std::span<const double> values = history_.all();
    const std::int64_t size = std::ssize(values);
    std::int64_t first = std::max(size / 2, size - judged_most);
    for (const Candidate& candidate : candidates_) {
        if (candidate.points_least <= size * 3 / 4) first = std::max(first, candidate.points_least);
    }
    const std::int64_t stride = (size - first - 1) / steps_most + 1;
    const BacktestConfig config{
        .horizon = horizon_, .quantile = config_.quantile, .first = first, .stride = stride};

    comparison_ = {.points = points(), .horizon = horizon_, .evaluated = 0, .losses = {}};
    std::vector<std::optional<Outlook>> tested(candidates_.size());
    for (std::size_t i = 0; i < candidates_.size(); ++i) {
        double& loss = comparison_.losses.emplace_back(std::numeric_limits<double>::infinity());
        if (candidates_[i].points_least > first) continue;
        Backtest test{{values.begin(), values.end()}, candidates_[i].make, config};
        while (!test.done()) test.step();
        loss = test.score().pinball();
        comparison_.evaluated = test.score().evaluated;
        tested[i] = std::move(test.outlook());
    }
    shares_ = earned_shares();
    for (std::size_t i = 0; i < candidates_.size(); ++i) {
        if (shares_[i] == 0.0) {
            mixed_[i].reset();
        } else if (!mixed_[i] || mixed_[i]->errors_known(horizon_) < tested[i]->errors_known(horizon_)) {
            mixed_[i] = gone_on(i, *tested[i]);
        }
    }
    horizon_ = 0;
}

std::vector<double> Auto::earned_shares() const {
    const std::vector<double>& losses = comparison_.losses;
    const double least = *std::min_element(losses.begin(), losses.end());
    std::vector<double> shares(losses.size());
    if (!std::isfinite(least)) {
        shares.front() = 1.0;
        return shares;
    }
    for (std::size_t i = 0; i < losses.size(); ++i) {
        const double share = share_of(losses[i], least);
        if (share >= share_least) shares[i] = share;
    }
    const double sum = std::accumulate(shares.begin(), shares.end(), 0.0);
    for (double& share : shares) share /= sum;
    return shares;
}

// The tests ran with studies inside their forecasts; what was learnt moves to a candidate of our own kind.
Outlook Auto::gone_on(std::size_t candidate, Outlook& tested) const {
    StateWriter writer;
    writer(tested);
    const std::string state = writer.take();
    Outlook outlook{candidates_[candidate].make(studies_)};
    StateReader reader{state};
    reader(outlook);
    DYNAPLAN_ASSERT(reader.at_end());
    return outlook;
}

std::string Auto::reason() const {
    if (comparison_.points == 0)
        return candidates_.front().name + ": default until there is enough history to compare predictors";
    std::string who;
    std::string losses;
    for (std::size_t i = 0; i < candidates_.size(); ++i) {
        const std::string& name = candidates_[i].name;
        const double loss = comparison_.losses[i];
        if (shares_[i] > 0.0)
            who += (who.empty() ? "" : ", ") + name + ' ' + text_of(std::round(100.0 * shares_[i])) + " %";
        if (std::isfinite(loss)) losses += (losses.empty() ? "" : ", ") + name + ' ' + text_of(loss);
    }
    return who + ", weighted by loss at quantile " + text_of(config_.quantile) + ", " +
           pluralized(comparison_.horizon, "step") + " ahead, over " +
           pluralized(comparison_.evaluated, "forecast") + ": " + losses;
}

void Auto::archive_own(StateWriter& a) {
    a(history_, horizon_, comparison_, shares_);
    for (auto& outlook : mixed_) {
        if (outlook) a(*outlook);
    }
}

void Auto::archive_own(StateReader& a) {
    a(history_, horizon_, comparison_, shares_);
    if (shares_.size() != candidates_.size() ||
        (comparison_.points != 0 && comparison_.losses.size() != candidates_.size())) {
        a.fail();
        comparison_ = {};
        shares_.assign(candidates_.size(), 0.0);
        shares_.front() = 1.0;
    }
    for (std::size_t i = 0; i < candidates_.size(); ++i) {
        mixed_[i].reset();
        if (shares_[i] > 0.0) a(mixed_[i].emplace(candidates_[i].make(studies_)));
    }
}

}  // namespace dynaplan::forecast
