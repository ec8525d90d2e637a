// What a batch request takes from each role. The pass-time model compares it with the recent requests,
// whose cost is measured.
#pragma once

#include <optional>
#include <span>

#include "plan/pipeline/measure/meter.hpp"

namespace dynaplan::plan::pipeline {

struct Pricing {
    std::span<const Role> roles;  // prefill first
    PerRole<const Meter*> meters;
    double tokens_per_pass = 1.0;
    double hit_rate = 0.0;
};

// What the decode engines did lately.
struct RecentPasses {
    double seconds = 0.0;  // of one pass
    double context = 0.0;  // KV tokens of one request
    template <class Archive>
    void archive(Archive& a) {
        a(seconds, context);
    }
};

// As in BatchReported.
struct RequestLengths {
    std::optional<double> isl{};
    std::optional<double> cached_isl{};
    std::optional<double> osl{};
    template <class Archive>
    void archive(Archive& a) {
        a(isl, cached_isl, osl);
    }
};

struct RequestPrice {
    // The load of keeping one such request in flight, while the decode engines have this share of their
    // limit.
    [[nodiscard]] double place(Role, double utilization) const;

    PerRole<double> work;         // engine-seconds
    PerRole<double> prompt_work;  // the part of that for its prompt
    double seconds = 0.0;         // that it lasts at the present speed,
    double decode_s = 0.0;        // and after its first token
    double prompt_s = 0.0;        // on an idle engine
    double tokens = 0.0;          // of output
    double input_tokens = 0.0;
    double idle_decode_s = 0.0;  // `decode_s` on an idle engine,
    double full_decode_s = 0.0;  // and on one at its limit
};

// Empty until every role has served requests, and without a role that decodes. A length that is not given is
// that of the recent requests.
[[nodiscard]] std::optional<RequestPrice> price_of(const RequestLengths&, const RecentPasses&,
                                                   const Pricing&);

}  // namespace dynaplan::plan::pipeline
