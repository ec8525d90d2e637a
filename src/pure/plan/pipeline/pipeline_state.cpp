// The pipeline between ticks: settings, prior knowledge, events, views of the models, and checkpoints.
#include "plan/pipeline/pipeline.hpp"
#include "profile/bootstrap.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// The longest measuring interval that is a whole number of load intervals, or divides one.
double step_of(const PlannerConfig& config) {
    const double interval = config.load_adjustment_interval.count();
    return interval / std::ceil(interval / max_step_s);
}

std::int64_t count_of(double value) {
    constexpr double largest = 1e18;
    return value > 0.0 ? std::llround(std::min(value, largest)) : 0;
}

}  // namespace

Pipeline::Pipeline(const PlannerConfig& config)
    : config_{config},
      roles_{roles_in(config.mode)},
      step_s_{step_of(config)},
      prefill_{config, Role::prefill, step_s_},
      decode_{config, Role::decode, step_s_},
      traffic_{config} {
    apply_targets();
}

void Pipeline::apply_targets() {
    if (Rules{config_.rules_left_out}.has(Rule::engine_accept_length))
        traffic_.set_engine_accept_length(decode_.meter.accept_length());
    const double correction = config_.no_correction ? 1.0 : traffic_.itl_correction();
    const Targets targets{Seconds{config_.ttft}.count(),
                          Seconds{config_.itl}.count() * traffic_.tokens_per_pass() / correction};
    for (const Role role : roles_) {
        scale_load(role, state(role).meter.set_targets(targets, allowed_misses(role, config_),
                                                       traffic_.hit_rate(), traffic_.tokens_per_pass()));
    }
}

void Pipeline::scale_load(Role role, double factor, bool by_batch_limit) {
    if (factor == 1.0) return;
    adapt({.role = role,
           .load_factor = factor,
           .by_batch_limit = by_batch_limit,
           .window_is_set = config_.scale_down_window > Seconds{0.0}});
}

void Pipeline::reconfigure(const PlannerConfig& config) {
    config_ = config;
    for (const Role role : roles_) state(role).mix.configure(config, role);
    apply_targets();
}

void Pipeline::set_capabilities(const PerRole<Capabilities>& capabilities) {
    capabilities_ = capabilities;
    traffic_.set_draft_tokens(capabilities.decode.speculative_nextn);
    for (const Role role : roles_) state(role).meter.set_card(capabilities[role]);
    apply_targets();
}

Result<void> Pipeline::use_profile(const std::optional<profile::PrefillSweep>& prefill,
                                   const std::optional<profile::DecodeSweep>& decode) {
    if (auto used = traffic_.use_profile(prefill, decode); !used) return used;
    const auto passes = profile::bootstrap_passes(config_.mode, prefill ? &*prefill : nullptr,
                                                  decode ? &*decode : nullptr, profile::AggBootstrap::both);
    for (const Role role : roles_) bootstrap(role, passes[role]);
    return {};
}

void Pipeline::observe_traffic(const Reading<Traffic>& reading, Seconds window) {
    traffic_.observe(reading, window, config_);
    apply_targets();
}

void Pipeline::observe_latency(const LatencyObserved& e, TimePoint now) {
    evidence_.take(e, now, config_);
    if (e.from_engines && evidence_.sees_first_tokens(now)) return;
    if (e.ttft) surveyed_.ttft_ms.add(*e.ttft);
    if (e.itl) surveyed_.itl_ms.add(*e.itl);
}

bool Pipeline::observe_unserved(const UnservedObserved& e, TimePoint now) {
    evidence_.take(e, now, config_.mode);
    // A role at zero has no FPM that could trigger a tick.
    return evidence_.unserved_at() == now && wake_.empty_at >= measured_at_;
}

void Pipeline::resume() {
    resumed_ = true;
    ordered_at_.reset();
    wake_.source_awaited_s = 0.0;
    for (const Role role : roles_) adapt({.role = role, .restarted = true});
}

// An operator takes load out of what the policy has learned. The fleet is still sized for that load while it
// lasts.
void Pipeline::forget_load(const LoadForgotten& order, TimePoint now) {
    if (!order.from || !order.until) {
        for (const Role role : roles_) adapt({.role = role, .forgets = true});
        return;
    }
    if (*order.from < measured_at_) {
        for (const Role role : roles_)
            adapt({.role = role, .forgets = true, .forgotten = Period{*order.from, *order.until}});
        leave_out_of_patterns(*order.from, std::min(*order.until, now), now);
    }
    if (*order.until <= now) return;
    if (left_out_ && left_out_->first < now) leave_out_of_patterns(left_out_->first, now, now);
    left_out_ = {*order.from, *order.until};
}

void Pipeline::leave_out_of_patterns(TimePoint from, TimePoint until, TimePoint now) {
    // The patterns end with the last measuring interval.
    const TimePoint end = std::min(now, measured_at_.value_or(now));
    for (const Role role : roles_) state(role).demand.leave_out((end - from).count(), (end - until).count());
}

// The patterns take no load until the level has settled after the period. Then they bridge the gap.
void Pipeline::end_left_out_period(TimePoint now) {
    if (!left_out_ || now < left_out_->second + Seconds{level_window_s}) return;
    leave_out_of_patterns(left_out_->first, left_out_->second, now);
    left_out_.reset();
}

std::optional<Seconds> Pipeline::left_out_for(TimePoint now) const {
    if (!left_out_ || now < left_out_->first || now >= left_out_->second) return std::nullopt;
    return left_out_->second - now;
}

LoadMemory Pipeline::load_memory(TimePoint from, TimePoint until) const {
    return {Seconds{state(roles_.back()).tuner.record().known_s(seconds_of(from), seconds_of(until))},
            left_out_};
}

ModelSummary Pipeline::model_summary(Role role) const {
    const model::FleetPassModel& fleet = state(role).meter.model();
    const model::PassModel& typical = fleet.typical();
    ModelSummary summary{typical.size(), typical.ready(), typical.ready(), std::nullopt,
                         fleet.engines_untrusted()};
    if (!typical.ready()) return summary;
    double errors = 0.0;
    for (const model::PassSample& sample : typical.samples())
        errors += std::abs(fleet.predict(std::nullopt, sample.shape) / sample.seconds - 1.0);
    summary.residual = ratio(errors, static_cast<double>(typical.size()));
    return summary;
}

EngineSummary Pipeline::engine_summary(Role role, EngineIndex index) const {
    const model::FleetPassModel::Engine* engine = state(role).meter.model().find(index);
    if (engine == nullptr) return {};
    const model::PassModel& own = engine->model;
    return {own.size(), own.ready() ? own.drift() : engine->slowdown, own.trusted()};
}

std::vector<ForwardPass> Pipeline::samples(Role role) const {
    std::vector<ForwardPass> passes;
    for (const auto& [shape, seconds] : state(role).meter.model().typical().samples()) {
        ForwardPass& pass = passes.emplace_back();
        pass.wall_time = seconds;
        pass.scheduled.num_decode_requests = count_of(shape.batch);
        pass.scheduled.sum_decode_kv_tokens = count_of(shape.kv);
        if (!shape.has_prefill()) continue;
        // The fewest prompts, and their context, that give the same attention work.
        const double context = shape.attention / shape.tokens;
        const double prompts = std::max(1.0, std::ceil(ratio(shape.tokens / 2.0, context)));
        pass.scheduled.sum_prefill_tokens = count_of(shape.tokens);
        pass.scheduled.num_prefill_requests = count_of(prompts);
        pass.scheduled.sum_prefill_kv_tokens = count_of(prompts * context - shape.tokens / 2.0);
    }
    return passes;
}

std::optional<Seconds> Pipeline::predict(Role role, std::optional<EngineIndex> engine,
                                         const ScheduledRequests& scheduled) const {
    const Meter& meter = state(role).meter;
    const double seconds =
        meter.slowdown_of_pool(engine) * meter.model().predict(engine, model::PassShape::of(scheduled));
    return seconds > 0.0 ? std::optional{Seconds{seconds}} : std::nullopt;
}

void Pipeline::survey_engine(Role role, EngineIndex engine, EngineSurvey& survey) const {
    state(role).meter.survey(engine, survey);
    if (survey.capacity) survey.capacity->rps *= advice(role).request_scale;
}

void Pipeline::survey_targets(TargetSurvey& survey) const {
    survey.ttft = percentiles_of(surveyed_.ttft_ms);
    survey.itl = percentiles_of(surveyed_.itl_ms);
    // Passes of one size do not prove what an idle engine takes.
    const Meter& meter = state(Role::decode).meter;
    const bool unproved =
        meter.cost().itl_unreachable() && !meter.model().typical().for_decode().fixed_measured();
    survey.itl_guessed = has_decode(config_.mode) && (meter.cost().guessed || unproved);
    std::vector<SurveyedRole> roles;
    for (const Role role : roles_) {
        const std::optional<SurveyedDemand>& demand = surveyed_.demand[role];
        if (!demand) return;
        roles.push_back({role, &state(role).meter, *demand});
    }
    const double correction = config_.no_correction ? 1.0 : traffic_.itl_correction();
    add_target_options(roles, traffic_.tokens_per_pass() / correction, config_, survey);
}

void Pipeline::save(PolicySection section, StateWriter& out) { archive(section, out); }
void Pipeline::load(PolicySection section, StateReader& in) {
    archive(section, in);
    for (const Role role : roles_) state(role).meter.set_card(capabilities_[role]);
}

}  // namespace dynaplan::plan::pipeline
