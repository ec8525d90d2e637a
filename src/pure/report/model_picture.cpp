#include "report/model_picture.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace dynaplan::report {

namespace {

using model::ModelKind;

ModelKind kind_of(Mode mode, Role role) {
    if (mode == Mode::agg) return ModelKind::agg;
    return role == Role::prefill ? ModelKind::prefill : ModelKind::decode;
}

// The work of a pass that a picture shows on its first axis. The second axis is decode KV tokens.
std::int64_t ScheduledRequests::*first_axis(ModelKind kind) {
    return kind == ModelKind::decode ? &ScheduledRequests::num_decode_requests
                                     : &ScheduledRequests::sum_prefill_tokens;
}

// The plane through the predictions for `base` and for twice its work on each axis. It equals the model if
// the model is linear.
model::Fit linearize(const plan::ScalingPolicy& policy, const ModelPicture& picture,
                     std::optional<EngineIndex> engine, const ScheduledRequests& base) {
    model::Fit fit;
    const std::optional<Seconds> at_base = policy.predict(picture.role, engine, base);
    if (!at_base) {
        if (policy.model_summary(picture.role).sufficient) fit.state = model::FitState::rejected;
        return fit;
    }
    fit.state = model::FitState::accepted;
    fit.intercept = at_base->count();
    const auto slope = [&](std::int64_t ScheduledRequests::*axis) {
        if (base.*axis <= 0 || base.*axis > INT64_MAX / 2) return 0.0;
        ScheduledRequests doubled = base;
        doubled.*axis *= 2;
        const Seconds added = policy.predict(picture.role, engine, doubled).value_or(*at_base) - *at_base;
        fit.intercept -= added.count();
        return added.count() / static_cast<double>(base.*axis);
    };
    fit.coefficient_0 = slope(first_axis(picture.kind));
    fit.coefficient_1 = slope(&ScheduledRequests::sum_decode_kv_tokens);
    if (const auto empty = policy.predict(picture.role, engine, {})) fit.floor = empty->count();
    return fit;
}

// Half of the largest sample on each axis, so that linearize() stays within the sampled range.
ScheduledRequests middle_of(const ModelPicture& picture) {
    ScheduledRequests middle;
    middle.num_prefill_requests = picture.kind == ModelKind::decode ? 0 : 1;
    middle.num_decode_requests = picture.kind == ModelKind::prefill ? 0 : 1;
    std::int64_t& first = middle.*first_axis(picture.kind);
    for (const ModelSample& sample : picture.samples) {
        first = std::max(first, sample.x[0] / 2);
        middle.sum_decode_kv_tokens = std::max(middle.sum_decode_kv_tokens, sample.x[1] / 2);
    }
    return middle;
}

}  // namespace

std::vector<ModelPicture> picture_of(const plan::Planner& planner) {
    std::vector<ModelPicture> pictures;
    const plan::ScalingPolicy& policy = planner.policy();
    for (const Role role : all_roles) {
        if (!has_role(planner.config().mode, role)) continue;
        ModelPicture picture;
        picture.role = role;
        picture.kind = kind_of(planner.config().mode, role);
        for (const ForwardPass& pass : policy.samples(role)) {
            const ScheduledRequests& work = pass.scheduled;
            picture.samples.push_back({{work.*first_axis(picture.kind), work.sum_decode_kv_tokens},
                                       pass.wall_time,
                                       policy.predict(role, std::nullopt, work)});
        }
        if (picture.samples.empty()) continue;
        const ScheduledRequests middle = middle_of(picture);
        picture.fleet = linearize(policy, picture, std::nullopt, middle);
        const auto reported = planner.engines().reported(role);
        for (std::size_t i = 0; i < reported.size(); ++i) {
            const EngineIndex engine = reported[i].engine;
            const std::int64_t samples = policy.engine_summary(role, engine).samples;
            if (samples < planner.config().load_min_observations) continue;
            if (picture.engines.size() >= ModelPicture::engines_most) {
                ++picture.engines_left_out;
                continue;
            }
            picture.engines.push_back(
                {planner.engines().key_of(role, i), samples, linearize(policy, picture, engine, middle)});
        }
        pictures.push_back(std::move(picture));
    }
    return pictures;
}

}  // namespace dynaplan::report
