#include "model/role_model.hpp"

namespace dynaplan::model {

bool RoleModel::observe(EngineIndex engine, const ForwardPass& pass) {
    bool outlier = false;
    if (settings_.warmup_outlier > 0.0) {
        const std::size_t i = number_of(engine);
        if (i >= passes_.size()) passes_.resize(i + 1);
        outlier = pass.wall_time > 0.0 && passes_[i]++ < warmup_passes && fleet_.fit().accepted() &&
                  pass.wall_time > settings_.warmup_outlier * fleet_.predict(pass);
    }
    fleet_.observe(pass, outlier);
    return !outlier;
}

void RoleModel::forget(EngineIndex engine) {
    if (number_of(engine) < passes_.size()) passes_[number_of(engine)] = 0;
}

}  // namespace dynaplan::model
