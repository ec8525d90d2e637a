#include "forecast/base/predictor.hpp"

#include <cmath>

#include "core/assert.hpp"

namespace dynaplan::forecast {

void Predictor::add(double value) {
    if (std::isnan(value)) value = 0.0;
    if (bounded()) {
        if (std::isinf(value)) return;
        if (value < 0.0) value = 0.0;
    }
    if (value != 0.0) seen_nonzero_ = true;
    if (!seen_nonzero_) return;
    ++points_;
    last_ = value;
    take(value);
}

Result<double> Predictor::predict(std::int64_t windows) {
    DYNAPLAN_ASSERT(windows >= 1);
    if (points_ == 0) return 0.0;
    if (studies_ == Studies::when_asked && study_due()) study();
    auto value = forecast(windows);
    if (!value || !bounded()) return value;
    if (!std::isfinite(*value)) return failure("forecast: the result is not finite");
    if (*value < 0.0) return 0.0;
    return value;
}

}  // namespace dynaplan::forecast
