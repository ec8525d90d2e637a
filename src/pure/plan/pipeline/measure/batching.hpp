// The time that some work takes if an engine divides it into any number of passes.
#pragma once

#include "model/pass_curve.hpp"
#include "plan/pipeline/measure/work.hpp"

namespace dynaplan::plan::pipeline {

struct Batching {
    model::PassCurve by_batch;  // without any tokens
    double decodes = 0.0;
    double kv = 0.0;
    double tokens_s = 0.0;   // is the same in any batch,
    double prompts_s = 0.0;  // and this part of it is for prompts

    // By a learned curve, at the speed that the work has shown.
    [[nodiscard]] static Batching by(const model::PassTimes&, const Work&, bool own_prompt_passes);
    // Each pass has this cost, and the rest of the measured time is work.
    [[nodiscard]] static Batching with_fixed_cost(const Work&, double seconds);

    // In so many passes, or in more if that is faster.
    [[nodiscard]] double seconds(double passes) const;
    // The fewest passes that take at most `longest` seconds each. Prompts count `more_prompts` times more.
    [[nodiscard]] double passes_within(double longest, double more_prompts) const;
};

}  // namespace dynaplan::plan::pipeline
