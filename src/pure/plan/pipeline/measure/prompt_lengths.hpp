// Estimates how the computed tokens of prompts are distributed. No decision depends on it.
//
// A report gives only the sum of the prompts that share a pass or a scrape. Whatever that sum has beyond
// usual prompts is attributed to one of them.
#pragma once

#include <algorithm>
#include <cmath>
#include <utility>

#include "plan/fleet/dialect.hpp"
#include "plan/pipeline/measure/recent_values.hpp"

namespace dynaplan::plan::pipeline {

// The prompts of one engine that are not counted yet, because more of their tokens may follow.
struct OpenPrompts {
    double tokens = 0.0;
    double prompts = 0.0;
    template <class Archive>
    void archive(Archive& a) {
        a(tokens, prompts);
    }
};

class PromptLengths {
public:
    void observe(const PassFacts& facts, OpenPrompts& open) {
        constexpr double most_open = 8.0;  // a busy engine continues a prompt in every pass
        if (!facts.shape.has_prefill()) return;
        if (!facts.averaged && facts.started > 0.0 && (!facts.continued || open.prompts >= most_open))
            close(open);
        const double passes = facts.averaged ? facts.weight : 1.0;
        open.tokens += passes * facts.shape.tokens;
        open.prompts += passes * facts.started / facts.sequences;
        if (facts.averaged) close(open);
    }
    void age(double seconds) { tokens_.age(seconds); }
    [[nodiscard]] const RecentValues& tokens() const { return tokens_; }

    template <class Archive>
    void archive(Archive& a) {
        a(tokens_, log_usual_, sums_);
    }

private:
    void close(OpenPrompts& open) {
        constexpr double remembered_sums = 50.0;
        if (std::round(open.prompts) < 1.0) return;
        const auto [tokens, prompts] = std::exchange(open, {});
        const double mean = std::max(1.0, tokens / prompts);
        sums_ = std::min(sums_ + 1.0, remembered_sums);
        log_usual_ += (std::log(mean) - log_usual_) / sums_;
        const double usual = std::min(mean, std::exp(log_usual_));
        tokens_.add(usual, prompts - 1.0);
        tokens_.add(tokens - (prompts - 1.0) * usual, 1.0);
    }

    RecentValues tokens_;
    double log_usual_ = 0.0;  // a geometric mean, which a few long prompts hardly move
    double sums_ = 0.0;       // behind that mean
};

}  // namespace dynaplan::plan::pipeline
