#include "estimate/history_load.hpp"

#include <algorithm>
#include <cmath>
#include <functional>

#include "estimate/history_passes.hpp"
#include "plan/pipeline/demand/headroom.hpp"

namespace dynaplan::estimate {

namespace {

using plan::pipeline::Cost;
using plan::pipeline::ratio;
using plan::pipeline::Work;

// The counters do not show the passes of an engine that is often idle. So all work runs in passes of the
// usual size, and takes the time of the fit.
class PassPricer {
public:
    PassPricer(const model::PassModel& model, const std::vector<StepWork>& steps) : model_{model} {
        double weight = 0.0;
        for (const StepWork& s : steps) {
            if (!s.is_steady || s.pass.seconds <= 0.0) continue;
            weight += s.weight();
            usual_.batch = std::lerp(usual_.batch, s.pass.shape.batch, s.weight() / weight);
            usual_.tokens = std::lerp(usual_.tokens, s.pass.shape.tokens, s.weight() / weight);
        }
    }

    [[nodiscard]] Work timed(Work w) const {
        w.reports = w.passes = std::max(ratio(w.decodes, usual_.batch), ratio(w.tokens, usual_.tokens));
        if (w.passes <= 0.0) return w;
        const model::PassShape shape{w.tokens / w.passes, w.attention / w.passes, w.decodes / w.passes,
                                     w.kv / w.passes};
        const model::PassFit& fit =
            model_.with_prefill().ready() ? model_.with_prefill() : model_.without_prefill();
        w.busy = w.modelled = w.predicted = w.passes * fit(shape);
        return w;
    }

private:
    const model::PassModel& model_;
    model::PassShape usual_;
};

// Compares days, or the quarters of a shorter period.
double speed_spread_of(const model::PassModel& model, const std::vector<StepWork>& steps, double step_s) {
    constexpr double day_s = 86'400.0;
    constexpr double least_parts = 4.0;
    constexpr double least_share = 0.25;  // of the mean work of a part; less is too little to judge
    const auto parts =
        static_cast<std::size_t>(std::max(least_parts, static_cast<double>(steps.size()) * step_s / day_s));
    std::vector<double> weights(parts);
    std::vector<double> slowdowns(parts);
    double whole = 0.0;
    for (std::size_t i = 0; i < steps.size(); ++i) {
        const StepWork& s = steps[i];
        if (!s.is_steady || s.pass.seconds <= 0.0 || !model.fit_for(s.pass.shape).ready()) continue;
        whole += s.weight();
        weights[i * parts / steps.size()] += s.weight();
        slowdowns[i * parts / steps.size()] +=
            s.weight() * s.pass.seconds / model.fit_for(s.pass.shape)(s.pass.shape);
    }
    double fastest = 1.0;
    double slowest = 1.0;
    for (std::size_t part = 0; part < parts; ++part) {
        if (weights[part] <= least_share * whole / static_cast<double>(parts)) continue;
        fastest = std::min(fastest, slowdowns[part] / weights[part]);
        slowest = std::max(slowest, slowdowns[part] / weights[part]);
    }
    return slowest / fastest;
}

Cost cost_of(const model::PassModel& model, const std::vector<StepWork>& steps, const Work& mix,
             plan::EngineKind kind, const RoleTargets& targets) {
    constexpr double no_target_s = 1e3;
    Cost cost;
    cost.kind = kind;
    cost.averaged = true;
    cost.limits = limits_of(steps);
    const plan::pipeline::Targets within{targets.ttft.value_or(no_target_s),
                                         targets.itl.value_or(no_target_s)};
    constexpr double many_passes = 1000.0;
    const auto curve = model::CurveEstimator::of(model.samples(), many_passes);
    cost.update(model, curve, mix, within, 0.0);
    // The size of the fleet matters to how often prompts follow each other on one engine.
    double seconds = 0.0;
    for (const StepWork& s : steps) seconds += s.engines > 0.0 ? 1.0 : 0.0;
    constexpr double most_engines = 1000.0;
    const double engines = std::min(most_engines, std::ceil(cost.load(mix) / seconds) + 1.0);
    cost.update(model, curve, mix, within, 0.0,
                std::vector(static_cast<std::size_t>(engines), plan::pipeline::EngineTraits{cost.limits}));
    return cost;
}

// The loads that a replica has had without a queue, highest first.
std::vector<double> carried_loads(const engines::RoleHistory& role, const std::vector<double>& load) {
    std::vector<double> values;
    for (std::size_t i = 0; i < load.size(); ++i) {
        if (role.steps[i].replicas > 0.0 && load[i] > 0.0 && !is_overloaded(role, i))
            values.push_back(load[i] / role.steps[i].replicas);
    }
    std::ranges::sort(values, std::greater{});
    return values;
}

// The highest load that a replica has carried for some time.
double highest_carried(const engines::RoleHistory& role, const std::vector<double>& load) {
    constexpr std::size_t most_left_out = 30;
    constexpr std::size_t one_in = 50;
    const std::vector<double> values = carried_loads(role, load);
    return values.empty() ? 1.0 : values[std::min(most_left_out, values.size() / one_in)];
}

// The load of a replica whose requests rarely meet. They are then as fast as on an engine that is nearly
// idle.
double load_without_batches(const engines::RoleHistory& role, const std::vector<double>& load) {
    constexpr double busy_share = 0.5;
    double sum = 0.0;
    double in_flight = 0.0;
    for (std::size_t i = 0; i < load.size(); ++i) {
        sum += load[i] * static_cast<double>(role.replica_ranks);
        in_flight += role.steps[i].decoding + role.steps[i].prefilling;
    }
    return ratio(busy_share * sum, in_flight);
}

// Requests count when they are served. Those in a queue arrived earlier.
void add_queues(const std::vector<StepWork>& steps, double step_s, std::vector<double>& load) {
    for (std::size_t i = 1; i < steps.size(); ++i) {
        const double served = steps[i].work.requests;
        const double growth = (steps[i].waiting - steps[i - 1].waiting) / step_s;
        if (steps[i - 1].engines > 0.0) load[i] *= std::clamp(ratio(served + growth, served, 1.0), 0.0, 4.0);
    }
}

}  // namespace

bool is_overloaded(const engines::RoleHistory& role, std::size_t step) {
    constexpr double long_queue = 5.0;  // requests for each engine
    const engines::EngineStep& s = role.steps[step];
    return s.replicas > 0.0 && s.waiting >= long_queue * s.replicas * static_cast<double>(role.replica_ranks);
}

std::vector<double> HistoryLoad::headroom(double slo_attainment) const {
    PlannerConfig config;
    config.slo_attainment = slo_attainment;
    const plan::pipeline::Capacity capacity = plan::pipeline::initial_capacity(cost, std::nullopt, config);
    std::vector<double> all(load.size());
    std::ranges::transform(load, all.begin(), [&](double replicas) {
        const double engines = replicas * ranks;
        return ratio(capacity.engines_for(engines) - engines, std::sqrt(engines * ranks));
    });
    return all;
}

double HistoryLoad::lowest_limit(const engines::RoleHistory& role, double slo_attainment) const {
    const std::vector<double> spare = headroom(slo_attainment);
    std::vector<double> with_peaks(load.size());
    for (std::size_t i = 0; i < load.size(); ++i) {
        // Solves `usable + spare * sqrt(usable) = replicas`.
        const double replicas = role.steps[i].replicas;
        const double root = (std::sqrt(spare[i] * spare[i] + 4.0 * replicas) - spare[i]) / 2.0;
        with_peaks[i] = load[i] * ratio(replicas, root * root, 1.0);
    }
    return std::max(carried, highest_carried(role, with_peaks));
}

HistoryLoad load_of(const engines::RoleHistory& role, double step_s, plan::EngineKind kind,
                    const RoleTargets& targets) {
    constexpr double most_extrapolation = 2.0;  // times what a replica has carried
    const std::vector<StepWork> steps = work_of(role, kind);
    const auto [model, shows_growth] = fit_passes(steps, targets.usual_ttft);
    HistoryLoad found{.load = std::vector<double>(steps.size()),
                      .ranks = static_cast<double>(role.replica_ranks)};
    const bool prefills_only = kind == plan::EngineKind::prefill;
    const bool is_timed = model.ready() && (prefills_only || targets.itl);
    if (is_timed) {
        const PassPricer pricer{model, steps};
        Work mix;
        for (const StepWork& s : steps) mix.add(s.work);
        mix = pricer.timed(mix);
        found.cost = cost_of(model, steps, mix, kind, targets);
        found.saturation = ratio(found.cost.load(mix), found.cost.throughput_load(mix), 1.0);
        found.speed_spread = speed_spread_of(model, steps, step_s);
        std::ranges::transform(steps, found.load.begin(), [&](const StepWork& s) {
            return found.cost.load(pricer.timed(s.work)) / found.ranks;
        });
    } else {
        std::ranges::transform(steps, found.load.begin(), &StepWork::tokens);
    }
    found.carried = std::max(highest_carried(role, found.load), load_without_batches(role, found.load));
    const double least_carried = is_timed && (prefills_only || shows_growth) ? 1.0 / most_extrapolation : 1.0;
    found.is_bound = !is_timed || found.carried < least_carried;
    if (found.is_bound) {
        for (double& load : found.load) load *= least_carried / found.carried;
        found.carried = least_carried;
        // The bound leaves out the short peaks, but a replica has served those too.
        if (const std::vector<double> peaks = carried_loads(role, found.load); !peaks.empty())
            found.saturation = std::max(found.saturation, peaks.front());
    }
    add_queues(steps, step_s, found.load);
    return found;
}

}  // namespace dynaplan::estimate
