// A robust regression of pass time for one kind of pass.
//
// The terms are a constant, the batch size and the KV tokens. Without prefill, the first requests of a batch
// may cost more than later ones, as they do when each activates further experts. With prefill, the terms also
// include the prompt tokens, the attention work, a step where the pass outgrows the captured CUDA graphs, and
// two knees. Errors are relative and no coefficient is negative. Large errors get less weight, so stalls do
// not bend the fit.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "core/fpm.hpp"

namespace dynaplan::model {

struct PassShape {
    double tokens = 0.0;     // prompt tokens computed
    double attention = 0.0;  // prompt tokens times the mean context that each attends to
    double batch = 0.0;      // decode requests
    double kv = 0.0;         // KV tokens of the decode requests

    [[nodiscard]] static PassShape of(const ScheduledRequests& s) {
        const auto tokens = static_cast<double>(s.sum_prefill_tokens);
        const auto prompts = static_cast<double>(std::max<std::int64_t>(s.num_prefill_requests, 1));
        return {tokens, tokens * (static_cast<double>(s.sum_prefill_kv_tokens) + tokens / 2.0) / prompts,
                static_cast<double>(s.num_decode_requests), static_cast<double>(s.sum_decode_kv_tokens)};
    }
    [[nodiscard]] bool has_prefill() const { return tokens > 0.0; }
    [[nodiscard]] bool empty() const { return tokens + batch + kv <= 0.0; }
    template <class Archive>
    void archive(Archive& a) {
        a(tokens, attention, batch, kv);
    }
};

struct PassSample {
    PassShape shape;
    double seconds = 0.0;  // 0 marks an unused slot
    template <class Archive>
    void archive(Archive& a) {
        a(shape, seconds);
    }
};

class PassFit {
public:
    static constexpr std::size_t common_terms = 3;
    static constexpr std::array<double, 2> bend_batches{8.0, 32.0};
    using Bends = std::array<double, bend_batches.size()>;
    static constexpr std::size_t prefill_terms = 8;
    using Terms = std::array<double, prefill_terms>;

    // Fits the used slots, which must all be of one kind. Does not allocate.
    [[nodiscard]] static PassFit of(std::span<const PassSample>);

    [[nodiscard]] static Terms terms(const PassShape& s) {
        constexpr double graph_tokens = 512.0;
        constexpr double first_knee = 2048.0;
        constexpr double second_knee = 4096.0;
        return {1.0,
                s.batch,
                s.kv,
                s.tokens,
                s.attention,
                s.tokens + s.batch > graph_tokens ? 1.0 : 0.0,
                std::max(0.0, s.tokens - first_knee),
                std::max(0.0, s.tokens - second_knee)};
    }

    [[nodiscard]] bool ready() const { return ready_; }
    // Seconds that every pass takes, whatever it holds.
    [[nodiscard]] double fixed() const { return coefficients_[0]; }
    // Further seconds for each request up to the batch sizes in `bend_batches`.
    [[nodiscard]] const Bends& bends() const { return bends_; }
    // False if the samples are too alike to tell the fixed cost from the rest.
    [[nodiscard]] bool fixed_measured() const { return fixed_measured_; }
    // Predicted seconds; always positive.
    [[nodiscard]] double operator()(const PassShape& s) const {
        constexpr double shortest = 1e-6;
        double seconds = coefficients_[0] + coefficients_[1] * s.batch + coefficients_[2] * s.kv;
        if (s.has_prefill()) {
            const Terms x = terms(s);
            for (std::size_t i = common_terms; i < prefill_terms; ++i) seconds += coefficients_[i] * x[i];
        }
        seconds +=
            bends_[0] * std::min(s.batch, bend_batches[0]) + bends_[1] * std::min(s.batch, bend_batches[1]);
        return std::max(shortest, seconds);
    }

    template <class Archive>
    void archive(Archive& a) {
        a(coefficients_, ready_, fixed_measured_);
        a.added(bends_);
    }

private:
    Terms coefficients_{};
    Bends bends_{};
    bool ready_ = false;
    bool fixed_measured_ = false;
};

}  // namespace dynaplan::model
