// What the meter knows about single engines, for people to see.
#include "plan/pipeline/measure/meter.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// The same passes, as long as this model expects them to be.
Work as_run_by(const model::PassModel& own, Work work) {
    const double with_prompts = work.prompt_passes + work.mixed_passes;
    const double batch = ratio(work.decodes, work.passes - work.prompt_passes);
    const double kv = batch * ratio(work.kv, work.decodes);
    work.busy = (work.passes - with_prompts) * own.for_decode()({0.0, 0.0, batch, kv});
    if (with_prompts > 0.0) {
        const double mixed = work.mixed_passes / with_prompts;
        work.busy +=
            with_prompts * own.with_prefill()({work.tokens / with_prompts, work.attention / with_prompts,
                                               mixed * batch, mixed * kv});
    }
    work.modelled = work.predicted = work.taught = work.expected = work.busy;
    return work;
}

}  // namespace

void Meter::survey(EngineIndex index, EngineSurvey& out) const {
    if (number_of(index) >= engines_.size()) return;
    const Engine& e = engines_[number_of(index)];
    out.pool = e.pool;
    out.averaged = cost_.averaged;
    const auto* modelled = model_.find(index);
    if (modelled == nullptr) return;
    const model::PassModel& own = modelled->model;
    const double of_pool = pools_.slowdown(e.pool);
    const double factor = of_pool * (own.trusted() ? 1.0 : own.drift());
    out.passes = own.samples();
    for (model::PassSample& pass : out.passes) pass.seconds *= of_pool;
    out.pass_time = [with = own.with_prefill(), without = own.without_prefill(),
                     factor](const model::PassShape& shape) {
        const model::PassFit& fit = shape.has_prefill() ? with : without;
        return fit.ready() ? std::optional{Seconds{factor * fit(shape)}} : std::nullopt;
    };
    constexpr double passes_per_sample = 25.0;
    // After the role's speed has changed, the samples are of two speeds.
    constexpr double renewed_s = 3600.0;
    const double pace = ratio(e.modelled, typical_, 1.0);
    const bool is_typical = e.slowdown == 1.0 && std::max(pace, 1.0 / pace) < same_load_factor;
    const bool as_role = curve_.seconds_at_this_speed() < renewed_s && is_typical;
    const auto curve = as_role ? curve_ : model::CurveEstimator::of(own.samples(), passes_per_sample);
    const double slower = as_role ? of_pool : factor;
    out.pass_range = [curve,
                      slower](const model::PassShape& shape) -> std::optional<model::TimeRange<double>> {
        if (!curve.ready() || shape.batch <= 0.0) return std::nullopt;
        const model::TimeRange<double> time = curve.seconds(shape);
        return model::TimeRange<double>{slower * time.fast, slower * time.likely, slower * time.slow};
    };
    if (e.working) out.capacity = capacity_of(e, own, curve, slower, as_role ? mix_ : as_run_by(own, mix_));
}

// The role's model would not do: it takes the larger batches of a slow engine for the cause of its long
// passes.
std::optional<EngineCapacity> Meter::capacity_of(const Engine& e, const model::PassModel& own,
                                                 const model::CurveEstimator& curve, double factor,
                                                 const Work& mix) const {
    const bool lacks_prompts = cost_.kind != EngineKind::decode && !own.with_prefill().ready();
    if (!cost_.known || lacks_prompts || !counts_requests()) return std::nullopt;
    Cost cost = cost_;
    const EngineLimits limits = e.batch.limits(known_limits(e));
    cost.limits.sequences = cliff_.limit(limits.sequences);
    cost.limits.kv_tokens = limits.kv_tokens;
    cost.pace = cost.slowdown = factor;
    cost.share = 1.0;
    cost.planned = cost.configured;
    cost.update(own, curve, mix, cost_.configured, hit_rate_);
    if (!cost.known) return std::nullopt;
    if (cost.itl_unreachable()) return EngineCapacity{.bottleneck = Bottleneck::itl};
    if (cost.ttft_unreachable()) return EngineCapacity{.bottleneck = Bottleneck::ttft};
    return EngineCapacity{ratio(1.0, cost.per_request), cost.bottleneck, cost.batch, cost.least_capacity,
                          cost.most_capacity};
}

}  // namespace dynaplan::plan::pipeline
