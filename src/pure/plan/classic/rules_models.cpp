// Views of the classic policy's models, and its checkpoint sections.
#include "plan/classic/rules.hpp"

namespace dynaplan::plan {

ModelSummary Rules::model_summary(Role role) const {
    const model::EngineModel& fleet = models_[role].fleet();
    return {fleet.num_observations(), fleet.sufficient(), fleet.fit().accepted(),
            fleet.regression().residual()};
}

std::vector<ForwardPass> Rules::samples(Role role) const {
    // Samples of aggregated engines do not record the batch size, so it is derived from a typical context.
    constexpr std::int64_t typical_context = 2048;
    const model::EngineModel& fleet = models_[role].fleet();
    std::vector<ForwardPass> passes;
    fleet.regression().store().each_by_bucket([&](std::uint32_t, const model::SampleStore::Sample& sample) {
        ForwardPass& pass = passes.emplace_back();
        ScheduledRequests& s = pass.scheduled;
        pass.wall_time = sample.wall;
        if (fleet.kind() != model::ModelKind::prefill) s.sum_decode_kv_tokens = sample.x[1];
        if (fleet.kind() == model::ModelKind::decode) {
            s.num_decode_requests = sample.x[0];
            return;
        }
        s.sum_prefill_tokens = sample.x[0];
        s.num_prefill_requests = sample.x[0] > 0 ? 1 : 0;
        s.num_decode_requests = s.sum_decode_kv_tokens > 0 ? 1 + s.sum_decode_kv_tokens / typical_context : 0;
    });
    return passes;
}

std::optional<Seconds> Rules::predict(Role role, std::optional<EngineIndex>,
                                      const ScheduledRequests& scheduled) const {
    const model::EngineModel& fleet = models_[role].fleet();
    if (!fleet.fit().accepted()) return std::nullopt;
    ForwardPass pass;
    pass.scheduled = scheduled;
    return Seconds{fleet.predict(pass)};
}

template <class Archive>
void Rules::archive_section(PolicySection section, Archive& a) {
    switch (section) {
        case PolicySection::models: return a(models_.prefill, models_.decode);
        case PolicySection::forecasts: return a(throughput_);
        case PolicySection::policy:
            return a(ready_, expected_, capabilities_, floors_, floor_known_,
                     Dropped<PerRole<std::optional<Replicas>>>{}, Dropped<PerRole<double>>{}, next_load_,
                     next_throughput_, ttft_audit_, itl_audit_);
    }
}

void Rules::save(PolicySection section, StateWriter& out) { archive_section(section, out); }
void Rules::load(PolicySection section, StateReader& in) { archive_section(section, in); }

void Rules::read_models_version_2(StateReader& in, bool timed_averages) {
    struct StoredRole {
        model::RoleModel& models;
        bool timed_averages;
        void archive(StateReader& from) { models.read_version_2(from, timed_averages); }
    };
    in(StoredRole{models_.prefill, timed_averages}, StoredRole{models_.decode, timed_averages});
}

}  // namespace dynaplan::plan
