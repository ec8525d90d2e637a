// Views of the classic policy's models, and its checkpoint sections.
#include <cmath>

#include "plan/classic/rules.hpp"
#include "plan/engine_survey.hpp"

namespace dynaplan::plan {

ModelSummary Rules::model_summary(Role role) const {
    const model::EngineModel& fleet = models_[role].fleet();
    return {fleet.num_observations(), fleet.sufficient(), fleet.fit().accepted(),
            fleet.regression().residual(), models_[role].engines_untrusted()};
}

EngineSummary Rules::engine_summary(Role role, EngineIndex engine) const {
    const model::RoleModel& models = models_[role];
    return {models.num_observations(engine), models.pass_time_factor(engine), models.trusted(engine)};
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

std::optional<Seconds> Rules::predict(Role role, std::optional<EngineIndex> engine,
                                      const ScheduledRequests& scheduled) const {
    const model::RoleModel& models = models_[role];
    const model::Fit& fit = engine ? models.fit(*engine) : models.fleet().fit();
    if (!fit.accepted()) return std::nullopt;
    ForwardPass pass;
    pass.scheduled = scheduled;
    return Seconds{models.fleet().predict(fit, pass)};
}

void Rules::survey_engine(Role role, EngineIndex engine, EngineSurvey& survey) const {
    const model::EngineModel* own = models_[role].own_model(engine);
    if (own == nullptr) return;
    const double context = models_[role].last_context(engine);
    own->regression().store().each_by_bucket([&](std::uint32_t, const model::SampleStore::Sample& sample) {
        const auto first = static_cast<double>(sample.x[0]);
        const auto kv = static_cast<double>(sample.x[1]);
        // Samples of aggregated engines do not record the batch size.
        const double batch = context > 0.0 ? std::round(kv / context) : 0.0;
        survey.passes.push_back({own->kind() == model::ModelKind::decode
                                     ? model::PassShape{0.0, 0.0, first, kv}
                                     : model::PassShape{first, 0.0, batch, kv},
                                 sample.wall});
    });
    survey.pass_time = [fit = models_[role].fit(engine), kind = own->kind()](const model::PassShape& shape) {
        const double first = kind == model::ModelKind::decode ? shape.batch : shape.tokens;
        return fit.accepted() ? std::optional{Seconds{fit(first, shape.kv)}} : std::nullopt;
    };
}

template <class Archive>
void Rules::archive_section(PolicySection section, Archive& a) {
    switch (section) {
        case PolicySection::models: return a(models_.prefill, models_.decode);
        case PolicySection::forecasts: return a(throughput_);
        case PolicySection::policy:
            return a(ready_, expected_, capabilities_, floors_, floor_known_, floor_in_force_, ranks_,
                     next_load_, next_throughput_, ttft_audit_, itl_audit_);
    }
}

void Rules::save(PolicySection section, StateWriter& out) { archive_section(section, out); }
void Rules::load(PolicySection section, StateReader& in) { archive_section(section, in); }

}  // namespace dynaplan::plan
