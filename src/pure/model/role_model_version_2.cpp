// Reads a role's models as state version 9 and versions 1 and 2 of the models section stored them. Those also
// have timed averages, and a model of each engine.
#include <array>
#include <optional>
#include <utility>

#include "core/units.hpp"
#include "model/role_model.hpp"

namespace dynaplan::model {

namespace {

struct StoredTimedAverage {
    std::pair<double, std::int64_t> all;  // sum and count
    std::int64_t slice = 0;
    std::array<std::pair<double, std::int64_t>, 12> slices;
    void archive(StateReader& in) { in(all, slice, slices); }
};

struct StoredAudit {
    std::array<double, 3> sums{};
    std::int64_t passes = 0;
    bool trusted = false;
    void archive(StateReader& in) { in(sums, passes, trusted); }
};

struct StoredModel {
    EngineModel& model;
    bool timed_averages;
    void archive(StateReader& in) { model.read_version_2(in, timed_averages); }
};

struct StoredEngine {
    StoredModel model;
    std::int64_t& passes;
    void archive(StateReader& in) { in(model, Dropped<StoredAudit>{}, passes, Dropped<TimePoint>{}); }
};

}  // namespace

void EngineModel::read_version_2(StateReader& in, bool timed_averages) {
    in(regression_);
    for (CountedAverage* average : {&isl_, &num_prefill_, &decode_len_, &num_decode_, &prefill_tokens_}) {
        if (timed_averages) {
            in(Dropped<StoredTimedAverage>{});
        } else {
            in(*average);
        }
    }
    in(Dropped<StoredTimedAverage>{}, Dropped<std::optional<TimePoint>>{}, max_observed_kv_);
}

void RoleModel::read_version_2(StateReader& in, bool timed_averages) {
    std::uint64_t engines = 0;
    in(StoredModel{fleet_, timed_averages}, Dropped<std::int64_t>{}, engines);
    if (!in.holds(engines)) return;
    passes_.assign(static_cast<std::size_t>(engines), 0);
    EngineModel ignored{settings_.model};
    for (std::int64_t& passes : passes_) {
        bool present = false;
        in(present);
        if (present) in(StoredEngine{{ignored, timed_averages}, passes});
        if (!in.ok()) return;
    }
}

}  // namespace dynaplan::model
