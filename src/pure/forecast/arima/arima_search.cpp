#include "forecast/arima/arima_search.hpp"

#include <algorithm>
#include <vector>

namespace dynaplan::forecast {
namespace {

constexpr double infinity = std::numeric_limits<double>::infinity();
constexpr std::int32_t differences_max = 2;
constexpr std::size_t fits_max = 100;

// The walk over p, q and the constant for a series whose d is settled.
class Walk {
public:
    Walk(const ArimaSeries& series, std::size_t stored, bool constant_allowed, const ArimaRules& rules)
        : rules_{rules},
          values_{series.values().size()},
          constant_allowed_{constant_allowed},
          order_max_{static_cast<std::int32_t>(std::min(arma_order_max, stored / 3))},
          first_{std::min(order_max_, stored < 10 ? 1 : 2)},
          fitter_{series, rules.root_modulus_least} {}

    std::optional<ArmaFit> run() {
        const bool c = constant_allowed_;
        for (const ArmaOrder& order :
             {ArmaOrder{first_, first_, c}, {0, 0, c}, {1, 0, c}, {0, 1, c}, {0, 0, false}}) {
            look_at(order);
        }
        while (best_ && move()) {
        }
        if (!best_) return std::nullopt;
        // The one that stays deserves more starts: a higher peak of the same order is a better model.
        const auto again = fitter_.fit(best_->order, &*best_, starts_many);
        return again && again->log_likelihood > best_->log_likelihood ? again : best_;
    }

private:
    // True when it is the best so far.
    bool look_at(const ArmaOrder& order) {
        const auto [least, most] = std::minmax(order.ar, order.ma);
        if (least < 0 || most > order_max_ || order.ar + order.ma > rules_.terms_max) return false;
        if (order.constant && !constant_allowed_) return false;
        if (seen_.size() == fits_max || std::find(seen_.begin(), seen_.end(), order) != seen_.end())
            return false;
        seen_.push_back(order);
        const auto fit = fitter_.fit(order, best_ ? &*best_ : nullptr, starts_few);
        if (!fit) return false;
        const double criterion = criterion_of(rules_.criterion, order, fit->log_likelihood, values_);
        if (!(criterion < criterion_)) return false;
        best_ = fit;
        criterion_ = criterion;
        return true;
    }

    // To a better neighbour; false when there is none.
    bool move() {
        const auto [p, q, c] = best_->order;
        const std::initializer_list<ArmaOrder> around{{p - 1, q, c},     {p, q - 1, c},     {p + 1, q, c},
                                                      {p, q + 1, c},     {p - 1, q - 1, c}, {p - 1, q + 1, c},
                                                      {p + 1, q - 1, c}, {p + 1, q + 1, c}, {p, q, !c}};
        bool moved = false;
        for (const ArmaOrder& order : around) {
            if (!look_at(order)) continue;
            moved = true;
            if (rules_.move == ArimaMove::first_better) break;
        }
        return moved;
    }

    ArimaRules rules_;
    std::size_t values_;
    bool constant_allowed_;
    std::int32_t order_max_;
    std::int32_t first_;
    ArmaFitter fitter_;
    std::vector<ArmaOrder> seen_;
    std::optional<ArmaFit> best_;
    double criterion_ = infinity;
};

// Every difference is the same: the model is that number, and no likelihood is needed.
ArimaModel straight_line(const ArimaSeries& series, const Differencing& how, bool constant_allowed) {
    ArimaModel model{how, {}, -infinity};
    model.fit.order.constant = constant_allowed;
    model.fit.mean = constant_allowed ? series.outside(series.values().front()) : 0.0;
    model.fit.log_likelihood = infinity;
    return model;
}

}  // namespace

ArimaRules rules_of(ArimaSearch search) {
    if (search == ArimaSearch::strict) return {};
    return {.kpss_lags = KpssLags::fourth_root,
            .criterion = ArimaCriterion::aic,
            .move = ArimaMove::first_better,
            .terms_max = 2 * arma_order_max,
            .root_modulus_least = 1.0 / 0.99};
}

double criterion_of(ArimaCriterion criterion, const ArmaOrder& order, double log_likelihood,
                    std::size_t values) {
    const double k = order.ar + order.ma + (order.constant ? 2 : 1);
    const double aic = 2.0 * k - 2.0 * log_likelihood;
    if (criterion == ArimaCriterion::aic) return aic;
    const double left = static_cast<double>(values) - k - 1.0;
    return left > 0.0 ? aic + 2.0 * k * (k + 1.0) / left : infinity;
}

void follow(ArimaModel& model, const ArimaSeries& series, ArimaCriterion criterion, std::int64_t added) {
    constexpr std::int64_t steps_least = 5;
    ArmaFit& fit = model.fit;
    if (series.constant()) {
        if (fit.order.constant) fit.mean = series.outside(series.values().front());
        fit.deviation = 0.0;
        fit.log_likelihood = infinity;
    } else {
        refit(fit, series, static_cast<std::size_t>(std::max(steps_least, added / 10)));
    }
    model.criterion = criterion_of(criterion, fit.order, fit.log_likelihood, series.values().size());
}

bool possible(const ArimaModel& model, std::size_t stored) {
    const std::int32_t d = model.differencing.d;
    const auto& [ar, ma, constant] = model.fit.order;
    constexpr auto most = static_cast<std::int32_t>(arma_order_max);
    return d >= 0 && d <= differences_max && ar >= 0 && ar <= most && ma >= 0 && ma <= most &&
           static_cast<std::size_t>(d) < stored;
}

std::optional<ArimaModel> search_orders(std::span<const double> history, Differencing how,
                                        const ArimaRules& rules) {
    for (how.d = 0;; ++how.d) {
        const ArimaSeries series{history, how};
        const std::size_t values = series.values().size();
        // Twice differenced in all, a constant would be a trend that grows with time.
        const bool constant_allowed = how.d < 2;
        if (series.constant()) return straight_line(series, how, constant_allowed);
        if (how.d < differences_max &&
            kpss_statistic(series.values(), kpss_lags(rules.kpss_lags, values)) > kpss_critical) {
            continue;
        }
        const auto fit = Walk{series, history.size(), constant_allowed, rules}.run();
        if (!fit) return std::nullopt;
        return ArimaModel{how, *fit, criterion_of(rules.criterion, fit->order, fit->log_likelihood, values)};
    }
}

std::optional<ArimaModel> choose_model(std::span<const double> history, bool log1p, const ArimaRules& rules) {
    const auto model = search_orders(history, {.log1p = log1p}, rules);
    if (log1p || (model && model->fit.order.ar + model->fit.order.ma > 0)) return model;
    const auto logarithmic = search_orders(history, {.log1p = true}, rules);
    return logarithmic ? logarithmic : model;
}

}  // namespace dynaplan::forecast
