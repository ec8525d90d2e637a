// The model of one role, which all of its engines teach. `warmup_outlier` sets aside passes of a new engine
// that take far longer than the model expects.
#pragma once

#include <cstdint>
#include <vector>

#include "core/archive.hpp"
#include "core/engine.hpp"
#include "core/fpm.hpp"
#include "model/engine_model.hpp"

namespace dynaplan::model {

struct RoleModelSettings {
    ModelSettings model;
    double warmup_outlier = 3.0;  // times the prediction; 0 = off
};

class RoleModel {
public:
    static constexpr std::int64_t warmup_passes = 30;  // of an engine, within which a pass may be an outlier

    explicit RoleModel(const RoleModelSettings& settings) : settings_{settings}, fleet_{settings.model} {}

    // Benchmark samples, before anything else.
    void bootstrap(const ForwardPass& pass) { fleet_.observe(pass); }
    // False: the pass was set aside as a warm-up outlier.
    bool observe(EngineIndex, const ForwardPass&);
    // The engine is gone. The index may be used again.
    void forget(EngineIndex);

    [[nodiscard]] const EngineModel& fleet() const { return fleet_; }

    template <class Archive>
    void archive(Archive& a) {
        a(fleet_, passes_);
    }
    // Reads the fields that state version 9 and versions 1 and 2 of the models section have.
    // `timed_averages`: their writer averaged over a time window. Such averages start empty.
    void read_version_2(StateReader&, bool timed_averages);

private:
    RoleModelSettings settings_;
    EngineModel fleet_;
    std::vector<std::int64_t> passes_;  // by engine index; counted only with warmup_outlier
};

}  // namespace dynaplan::model
