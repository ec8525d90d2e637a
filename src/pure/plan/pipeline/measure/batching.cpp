#include "plan/pipeline/measure/batching.hpp"

namespace dynaplan::plan::pipeline {

namespace {

// By how much the prompts took longer than the curve says. Their time is far less exact than that of the
// rest, so they get most of a small difference.
double prompts_excess(double excess_s, double prompts_s, double all_s) {
    constexpr double prompts_error = 0.2;
    constexpr double other_error = 0.02;
    const double own = prompts_error * prompts_s;
    const double share = ratio(own * own, own * own + other_error * all_s * other_error * all_s);
    return std::clamp(share * excess_s, -2.0 * own, 2.0 * own);
}

}  // namespace

Batching Batching::by(const model::PassTimes& times, const Work& w, bool own_prompt_passes) {
    Batching run{times.by_batch, w.decodes + w.cut};
    run.kv = w.kv * ratio(run.decodes, w.decodes, 1.0);
    const double expected_s = w.busy * ratio(w.expected, w.taught, 1.0);
    const double prompts_s = times.prompt_token * w.tokens;
    const double excess_s = prompts_excess(w.busy - expected_s, prompts_s, expected_s);
    const double speed = ratio(w.busy, expected_s + excess_s, 1.0);
    for (double& seconds : run.by_batch.seconds) seconds *= speed;
    run.prompts_s = speed * (prompts_s + excess_s);
    if (own_prompt_passes) run.prompts_s += w.prompt_passes * run.by_batch.seconds.front();
    run.tokens_s = run.prompts_s + speed * times.context_token * run.kv;
    return run;
}

Batching Batching::with_fixed_cost(const Work& w, double seconds) {
    Batching run{{}, w.decodes, w.kv, std::max(0.0, w.busy - seconds * w.passes)};
    run.by_batch.seconds.fill(seconds);
    return run;
}

double Batching::seconds(double passes) const {
    const double largest = ratio(decodes, passes);
    double least = passes * by_batch.at(largest);
    double batch = 1.0;
    for (const double pass_s : by_batch.seconds) {
        if (batch < largest) least = std::min(least, decodes / batch * pass_s);
        batch *= 2.0;
    }
    return tokens_s + least;
}

double Batching::passes_within(double longest, double more_prompts) const {
    constexpr double least_room = 0.04;  // of a pass; a target that is barely within reach has a finite price
    const double work_s = tokens_s + more_prompts * prompts_s;
    model::PassCurve whole = by_batch;
    double added_s = ratio(work_s, decodes, HUGE_VAL);
    for (double& pass_s : whole.seconds) {
        pass_s += added_s;
        added_s *= 2.0;
    }
    const double batch = whole.seconds.front() <= longest ? whole.batch_within(longest, HUGE_VAL) : 0.0;
    if (batch > 0.0) return batch < model::PassCurve::largest_batch ? decodes / batch : 0.0;
    // The engine must be idle at times.
    return std::max(decodes, work_s / std::max(longest - by_batch.seconds.front(), least_room * longest));
}

}  // namespace dynaplan::plan::pipeline
