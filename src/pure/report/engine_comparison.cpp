#include "report/engine_comparison.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <numeric>
#include <span>
#include <utility>

namespace dynaplan::report {

namespace {

using model::PassSample;
using model::PassShape;

constexpr std::size_t confirming_passes = 5;  // their median ignores a stall or two
constexpr double confirming_factor = 1.15;    // between the model and those passes
constexpr double refuting_factor = 2.0;       // likewise
constexpr double neighbor_factor = 2.0;       // passes of a more distant size confirm nothing
constexpr double same_batch_factor = 1.1;     // covers the rounding of the usual batch
constexpr double reach_factor = 2.0;  // times the spread of the measured batches; beyond it lies a guess

bool is_within(double ratio, double factor) { return ratio <= factor && ratio * factor >= 1.0; }

double batch_of(Role phase, const PassShape& shape) {
    return phase == Role::prefill ? shape.tokens : shape.batch;
}

// The lower one of an even number.
double lower_median(std::vector<double> values) {
    const auto middle = values.begin() + (std::ssize(values) - 1) / 2;
    std::ranges::nth_element(values, middle);
    return *middle;
}

double with_two_digits(double value) {
    constexpr double base = 10.0;
    const double unit = std::pow(base, std::max(0.0, std::floor(std::log10(value)) - 1.0));
    return std::max(1.0, std::round(value / unit) * unit);
}

// Powers of two stay the same from one look to the next. The usual batch is the best measured.
std::vector<double> batches_to_show(Role phase, double usual, double largest) {
    constexpr double smallest_prompt_share = 0.125;
    const double top = std::exp2(std::floor(std::log2(std::max(1.0, largest))));
    const double smallest = phase == Role::prefill ? smallest_prompt_share * top : 1.0;
    std::vector<double> batches{smallest, top / 2.0 / 2.0, top / 2.0, top, 2.0 * top, usual};
    for (double& batch : batches) batch = std::max(1.0, batch);
    std::ranges::sort(batches);
    batches.erase(std::unique(batches.begin(), batches.end()), batches.end());
    return batches;
}

// Decodes are shown without prompts where such passes are seen, which the means of a scrape do not allow.
bool shows_prompts(Role phase, std::span<const SurveyedEngine> surveys) {
    const auto decodes_alone = [](const SurveyedEngine& survey) {
        return std::ranges::any_of(survey.passes, [](const PassSample& p) { return !p.shape.has_prefill(); });
    };
    if (phase == Role::prefill) return true;
    if (std::ranges::none_of(surveys, decodes_alone)) return true;
    std::int64_t surplus = 0;  // of means with prompts
    for (const SurveyedEngine& survey : surveys) {
        if (!survey.averaged) continue;
        for (const PassSample& pass : survey.passes) surplus += pass.shape.has_prefill() ? 1 : -1;
    }
    return surplus > 0;
}

bool is_on_scale(Role phase, bool with_prompts, const PassSample& pass) {
    return batch_of(phase, pass.shape) > 0.0 && pass.shape.has_prefill() == with_prompts;
}

// Everything but the batch is as in the mean pass of all engines.
PassScale scale_of(Role phase, std::span<const SurveyedEngine> surveys) {
    const bool with_prompts = shows_prompts(phase, surveys);
    PassShape sum;
    std::vector<double> batches;
    for (const SurveyedEngine& survey : surveys) {
        for (const PassSample& pass : survey.passes) {
            if (!is_on_scale(phase, with_prompts, pass)) continue;
            const PassShape& s = pass.shape;
            sum = {sum.tokens + s.tokens, sum.attention + s.attention, sum.batch + s.batch, sum.kv + s.kv};
            batches.push_back(batch_of(phase, s));
        }
    }
    PassScale scale;
    scale.phase = phase;
    if (batches.empty()) return scale;
    if (phase == Role::prefill) {
        const auto passes = static_cast<double>(batches.size());
        scale.per_unit = {1.0, sum.attention / sum.tokens};
        scale.beside = {0.0, 0.0, sum.batch / passes, sum.kv / passes};
    } else {
        scale.per_unit = {sum.tokens / sum.batch, sum.attention / sum.batch, 1.0, sum.kv / sum.batch};
    }
    const double largest = std::ranges::max(batches);
    scale.usual_batch = with_two_digits(lower_median(std::move(batches)));
    scale.batches = batches_to_show(phase, scale.usual_batch, largest);
    return scale;
}

// One engine's pass time along a scale.
class PassCurve {
public:
    PassCurve(const SurveyedEngine& survey, const PassScale& scale) : survey_{&survey}, scale_{&scale} {
        for (const PassSample& pass : survey.passes) {
            if (!is_on_scale(scale.phase, scale.per_unit.has_prefill(), pass)) continue;
            passes_.push_back({batch_of(scale.phase, pass.shape), &pass});
        }
        std::ranges::stable_sort(passes_, {}, &Placed::batch);
    }

    [[nodiscard]] bool known() const { return passes_.size() >= confirming_passes; }
    // The next three need known().
    [[nodiscard]] double smallest() const { return passes_.front().batch; }
    [[nodiscard]] double largest() const { return passes_.back().batch; }
    [[nodiscard]] double median() const { return passes_[passes_.size() / 2].batch; }

    // A model can be older than the passes, or unable to follow their curve, so the nearest ones check it.
    [[nodiscard]] std::optional<Figure> seconds_at(double batch) const {
        const std::optional<Seconds> time = modelled_at(batch);
        if (!time) return std::nullopt;
        const auto count = static_cast<std::ptrdiff_t>(confirming_passes);
        const auto next = std::ranges::lower_bound(passes_, batch, {}, &Placed::batch) - passes_.begin();
        const auto first = std::clamp<std::ptrdiff_t>(next - count / 2, 0, std::ssize(passes_) - count);
        std::vector<double> factors;
        bool has_neighbor = false;
        for (const Placed& near : std::span{passes_.begin() + first, confirming_passes}) {
            factors.push_back(survey_->pass_time(near.pass->shape).value_or(Seconds{0.0}).count() /
                              near.pass->seconds);
            has_neighbor = has_neighbor || is_within(near.batch / batch, neighbor_factor);
        }
        const double factor = lower_median(std::move(factors));
        if (!is_within(factor, refuting_factor)) return std::nullopt;
        return Figure{time->count(), covers(batch) && has_neighbor && is_within(factor, confirming_factor)};
    }

    void add_chart(PassTimes& out) const {
        for (const Placed& one : passes_) out.passes.push_back({one.batch, one.pass->seconds});
        if (!known()) return;
        constexpr int steps = 48;
        const double end = std::max(largest(), scale_->batches.back());
        std::vector<double> batches{smallest(), largest()};
        for (int i = 0; i <= steps; ++i)
            batches.push_back(std::lerp(1.0, end, static_cast<double>(i) / steps));
        std::ranges::sort(batches);
        for (const double batch : batches) {
            const auto time = modelled_at(batch);
            if (!time) continue;
            out.curve.push_back({batch, time->count()});
            if (const auto range = range_of(scale_->shape(batch))) {
                out.fastest.push_back({batch, time->count() * range->fast / range->likely});
                out.slowest.push_back({batch, time->count() * range->slow / range->likely});
            }
        }
    }

private:
    struct Placed {
        double batch = 0.0;
        const PassSample* pass = nullptr;
    };

    [[nodiscard]] bool covers(double batch) const {
        return batch * same_batch_factor >= smallest() && batch <= same_batch_factor * largest();
    }
    [[nodiscard]] std::optional<Seconds> modelled_at(double batch) const {
        if (!known()) return std::nullopt;
        const double reach = reach_factor * (largest() - smallest());
        if (!covers(batch) && (batch < smallest() - reach || batch > largest() + reach)) return std::nullopt;
        return survey_->pass_time(scale_->shape(batch));
    }
    [[nodiscard]] std::optional<model::TimeRange<double>> range_of(const PassShape& shape) const {
        return scale_->phase == Role::decode ? survey_->pass_range(shape) : std::nullopt;
    }

    const SurveyedEngine* survey_;
    const PassScale* scale_;
    std::vector<Placed> passes_;  // by batch
};

// The engine with the median time at the usual batch; of two, the faster.
const PassCurve* median_curve(std::span<const PassCurve> curves, std::span<const ComparedEngine> engines,
                              double usual_batch) {
    std::vector<std::pair<double, std::size_t>> times;
    for (std::size_t i = 0; i < curves.size(); ++i) {
        const auto time = engines[i].silent ? std::nullopt : curves[i].seconds_at(usual_batch);
        if (time) times.emplace_back(time->value, i);
    }
    if (times.empty()) return nullptr;
    std::ranges::sort(times);
    return &curves[times[(times.size() - 1) / 2].second];
}

// A slow engine runs larger batches than the others, so the two are compared where their batches meet.
std::optional<Figure> speed_beside(const PassCurve& own, const PassCurve& median) {
    if (!own.known()) return std::nullopt;
    const auto [from, to] =
        std::minmax({std::max(own.smallest(), median.smallest()), std::min(own.largest(), median.largest())});
    const double between = std::clamp(std::midpoint(own.median(), median.median()), from, to);
    for (const double batch : {between, from, to}) {
        const std::optional<Figure> time = own.seconds_at(batch);
        const std::optional<Figure> other = median.seconds_at(batch);
        if (time && other) return Figure{other->value / time->value, time->measured && other->measured};
    }
    return std::nullopt;
}

void add_speeds(std::span<const PassCurve> curves, double usual_batch, std::span<ComparedEngine> engines) {
    const PassCurve* median = median_curve(curves, engines, usual_batch);
    if (median == nullptr) return;
    for (std::size_t i = 0; i < curves.size(); ++i) {
        if (!engines[i].silent) engines[i].speed = speed_beside(curves[i], *median);
    }
    const auto has_speed = [](const ComparedEngine& engine) { return engine.speed.has_value(); };
    if (std::ranges::count_if(engines, has_speed) == 1)
        std::ranges::find_if(engines, has_speed)->speed.reset();
}

ComparedEngine without_times(const SurveyedEngine& survey) {
    ComparedEngine engine;
    engine.key = survey.key;
    engine.pool = survey.pool_name;
    engine.silent = survey.silent;
    if (!survey.capacity) return engine;
    const auto was_as_full = [&survey](const PassSample& pass) {
        return same_batch_factor * pass.shape.batch >= survey.capacity->batch;
    };
    const bool measured = survey.capacity->rps > 0.0 && std::ranges::any_of(survey.passes, was_as_full);
    engine.capacity_rps = Figure{survey.capacity->rps, measured};
    if (const plan::EngineCapacity& own = *survey.capacity; own.least < own.most)
        engine.capacity_range = {own.least * own.rps, own.most * own.rps};
    engine.bottleneck = survey.capacity->bottleneck;
    return engine;
}

// The tracker's count begins anew after a restart, while the passes are stored.
PassTimes times_of(const PassCurve& curve, const PassScale& scale, std::int64_t largest_tracked) {
    constexpr double largest_count = 1e18;
    PassTimes times;
    const double largest_kept = curve.known() ? std::min(curve.largest(), largest_count) : 0.0;
    const std::int64_t largest = std::max<std::int64_t>(largest_tracked, std::llround(largest_kept));
    if (largest > 0) times.largest_batch = largest;
    for (const double batch : scale.batches) times.seconds.push_back(curve.seconds_at(batch));
    return times;
}

std::vector<std::size_t> slowest_first(std::span<const ComparedEngine> engines) {
    std::vector<std::size_t> order(engines.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::stable_sort(order, {}, [engines](std::size_t i) {
        return std::pair{engines[i].speed.value_or(Figure{HUGE_VAL}).value, engines[i].silent};
    });
    return order;
}

// Evenly spread over the engines of known speed, if there are enough of them.
std::vector<std::size_t> charted_of(std::vector<std::size_t> order, std::span<const ComparedEngine> engines) {
    const auto ranked = static_cast<std::size_t>(std::ranges::count_if(
        engines, [](const ComparedEngine& engine) { return engine.speed.has_value(); }));
    for (std::size_t i = 0; ranked > most_charted_engines && i < most_charted_engines; ++i)
        order[i] = order[i * (ranked - 1) / (most_charted_engines - 1)];
    order.resize(std::min(order.size(), most_charted_engines));
    return order;
}

}  // namespace

PassShape PassScale::shape(double batch) const {
    return {beside.tokens + batch * per_unit.tokens, beside.attention + batch * per_unit.attention,
            beside.batch + batch * per_unit.batch, beside.kv + batch * per_unit.kv};
}

EngineComparison compare_engines(const RoleSurvey& survey, bool charts) {
    const std::span<const SurveyedEngine> surveys = survey.engines;
    std::vector<ComparedEngine> engines;
    std::ranges::transform(surveys, std::back_inserter(engines), without_times);
    EngineComparison out;
    out.averaged = std::ranges::any_of(surveys, &SurveyedEngine::averaged);
    out.scales.push_back(scale_of(survey.role, surveys));
    // A mean pass does not tell the time of its prompts from that of its decodes.
    if (survey.aggregated && !out.averaged) out.scales.push_back(scale_of(Role::prefill, surveys));

    std::vector<std::vector<PassCurve>> curves;  // by scale and engine
    for (const PassScale& scale : out.scales) {
        std::vector<PassCurve>& on_scale = curves.emplace_back();
        for (std::size_t i = 0; i < engines.size(); ++i) {
            const std::int64_t largest = surveys[i].largest_batch[scale.phase];
            engines[i].times.push_back(times_of(on_scale.emplace_back(surveys[i], scale), scale, largest));
        }
    }
    for (ComparedEngine& engine : engines) {
        const auto is_measured = [](const std::optional<Figure>& time) { return time && time->measured; };
        if (engine.capacity_rps && std::ranges::none_of(engine.times.front().seconds, is_measured))
            engine.capacity_rps->measured = false;
    }
    add_speeds(curves.front(), out.scales.front().usual_batch, engines);
    const std::vector<std::size_t> order = slowest_first(engines);
    for (const std::size_t i : charts ? charted_of(order, engines) : std::vector<std::size_t>{}) {
        for (std::size_t s = 0; s < curves.size(); ++s) curves[s][i].add_chart(engines[i].times[s]);
    }
    for (const std::size_t i : order) out.engines.push_back(std::move(engines[i]));
    return out;
}

}  // namespace dynaplan::report
