#include "model/pass_model.hpp"

#include <cmath>

namespace dynaplan::model {

namespace {

constexpr std::int64_t warmup_passes = 30;
constexpr std::int64_t typical_store_factor =
    4;  // the role's model keeps this many times an engine's samples
constexpr std::uint64_t engine_refit_every = 48;  // passes; the role's model answers until the first fit
// A mature model samples 1 pass in this many. A fit with prefill costs more.
constexpr std::uint64_t sparsest_decode = 6;
constexpr std::uint64_t sparsest_prefill = 16;
constexpr std::uint64_t settled_passes = 1000;
constexpr double ratio_smoothing = 1.0 / 32.0;  // per pass

// A moving average that one stall moves by a few percent at most.
void follow(double& average, double ratio) {
    average += ratio_smoothing * (std::min(ratio, 2.0 * average) - average);
}

// Selects `wanted` of every `among` passes. The golden-ratio sequence does not lock on to a periodic
// workload.
bool selected(std::uint64_t pass, std::uint64_t wanted, std::uint64_t among) {
    constexpr std::uint64_t golden = 0x9e3779b97f4a7c15U;
    constexpr unsigned half = 32;
    return (((pass * golden) >> half) * among) >> half < wanted;
}

PassModelSettings enlarged(PassModelSettings settings) {
    settings.samples *= typical_store_factor;
    return settings;
}

}  // namespace

PassModel::PassModel(const PassModelSettings& settings, std::uint64_t refit_every)
    : min_observations_{static_cast<std::uint64_t>(settings.min_observations)},
      refit_every_{refit_every},
      error_max_{settings.error_max},
      decode_{settings},
      prefill_{settings} {}

bool PassModel::observe(const PassSample& sample) {
    Kind& kind = sample.shape.has_prefill() ? prefill_ : decode_;
    ++passes_;
    ++kind.seen;
    if (kind.fit.ready()) audit(kind, sample);
    const std::uint64_t capacity = kind.store.slots().size();
    const std::uint64_t sparsest = sample.shape.has_prefill() ? sparsest_prefill : sparsest_decode;
    const std::uint64_t maturity = std::min(kind.seen / 4, sparsest * capacity);
    if (selected(kind.seen, capacity, maturity)) kind.store.add(sample);
    return passes_ - kind.fitted_at >= refit_every_ + maturity && refit(kind);
}

// A scraped engine has passes without prefill only while it is almost idle or admits nothing. Tiny or equal
// batches cannot tell the fixed cost from the work, so they do not speak for the busy time that follows.
bool PassModel::only_from_quiet_times() const {
    constexpr std::uint64_t stale_after = 16;  // times the samples; a fit in use is renewed sooner
    constexpr double tiny_batch = 4.0;
    const std::span<const PassSample> samples = decode_.store.slots();
    return prefill_.fit.ready() && passes_ - decode_.fitted_at > stale_after * samples.size() &&
           (!decode_.fit.fixed_measured() ||
            std::ranges::all_of(samples, [](const PassSample& s) { return s.shape.batch <= tiny_batch; }));
}

void PassModel::audit(Kind& kind, const PassSample& sample) {
    follow(drift_, sample.seconds / kind.fit(sample.shape));
    const double allowed = trusted_ ? error_max_ : error_max_ / 2.0;
    const bool within = error_max_ <= 0.0 || std::abs(drift_ - 1.0) <= allowed;
    if (trusted_ && !within) {
        // A settled fit that is wrong where it has samples means that the engine changed, and they are void.
        // A faster engine decodes as many tokens per second as before, but in smaller passes.
        const double rate = sample.shape.batch / sample.seconds;
        const auto similar = [&](const PassSample& s) {
            return s.seconds > 0.0 &&
                   (std::abs(kind.fit(s.shape) / kind.fit(sample.shape) - 1.0) < error_max_ ||
                    (drift_ < 1.0 && std::abs(s.shape.batch / s.seconds - rate) < rate * error_max_ / 2.0));
        };
        const auto capacity = std::ssize(kind.store.slots());
        const bool changed =
            kind.seen > settled_passes && 4 * std::ranges::count_if(kind.store.slots(), similar) > capacity;
        if (changed) drop_samples();
        for (Kind* each : {&decode_, &prefill_})
            each->seen = std::min(each->seen, static_cast<std::uint64_t>(capacity));
    }
    trusted_ = within;
}

void PassModel::drop_samples() {
    for (Kind* kind : {&decode_, &prefill_}) {
        kind->store.clear();
        kind->speed.reset();
        kind->refilling = kind->fit.ready();
        kind->seen = std::min<std::uint64_t>(kind->seen, kind->store.slots().size());
    }
}

void PassModel::elapse(double seconds) {
    for (Kind* kind : {&decode_, &prefill_}) {
        if (!kind->speed && kind->seen > settled_passes && error_max_ > 0.0) kind->speed.emplace();
        if (kind->speed && kind->speed->follow(seconds, kind->store, kind->fit)) refit(*kind);
    }
}

bool PassModel::refit(Kind& kind) {
    if (passes_ < min_observations_) return false;
    if (kind.refilling && 4 * kind.store.size() < std::ssize(kind.store.slots())) return false;
    kind.refilling = false;
    kind.fitted_at = passes_;
    kind.fit = PassFit::of(kind.store.slots());
    return true;
}

void PassModel::refit() {
    refit(decode_);
    refit(prefill_);
}

std::vector<PassSample> PassModel::samples() const {
    std::vector<PassSample> used;
    for (const Kind* kind : {&decode_, &prefill_}) {
        for (const PassSample& sample : kind->store.slots()) {
            if (sample.seconds > 0.0) used.push_back(sample);
        }
    }
    return used;
}

FleetPassModel::Engine::Engine(const PassModelSettings& settings) : model{settings, engine_refit_every} {}

FleetPassModel::FleetPassModel(const PassModelSettings& settings)
    : settings_{settings}, typical_{enlarged(settings), 1} {}

void FleetPassModel::bootstrap(std::span<const ForwardPass> passes) {
    for (const ForwardPass& pass : passes) {
        const PassShape shape = PassShape::of(pass.scheduled);
        if (pass.wall_time > 0.0 && !shape.empty()) typical_.observe({shape, pass.wall_time});
    }
    typical_.refit();
}

FleetPassModel::Observed FleetPassModel::observe(EngineIndex index, const PassSample& sample, double slower) {
    const std::size_t i = number_of(index);
    if (i >= engines_.size()) engines_.resize(i + 1);
    // The first engines of a role have nothing to be compared with.
    if (!engines_[i]) engines_[i].emplace(settings_).warmup_left = typical_.ready() ? warmup_passes : 0;
    Engine& engine = *engines_[i];
    Observed seen{predict(std::nullopt, sample.shape), predict(index, sample.shape)};
    if (engine.warmup_left > 0) {
        --engine.warmup_left;
        const double longest = settings_.warmup_outlier * seen.typical;
        seen.outlier = longest > 0.0 && sample.seconds > longest;
        if (seen.outlier) return seen;
    }
    if (seen.typical > 0.0) follow(engine.slowdown, sample.seconds / seen.typical);
    untrusted_ -= engine.model.trusted() ? 0 : 1;
    engine.model.observe(sample);
    untrusted_ += engine.model.trusted() ? 0 : 1;
    seen.refitted = typical_.observe({sample.shape, sample.seconds / slower});
    return seen;
}

void FleetPassModel::forget(EngineIndex index) {
    const Engine* engine = find(index);
    if (engine == nullptr) return;
    untrusted_ -= engine->model.trusted() ? 0 : 1;
    engines_[number_of(index)].reset();
}

double FleetPassModel::predict(std::optional<EngineIndex> index, const PassShape& shape) const {
    if (const Engine* engine = index ? find(*index) : nullptr) {
        const PassFit& own = engine->model.fit_for(shape);
        if (own.ready()) return own(shape) * (engine->model.trusted() ? 1.0 : engine->model.drift());
    }
    const PassFit& fit = typical_.fit_for(shape);
    return fit.ready() ? fit(shape) : 0.0;
}

}  // namespace dynaplan::model
