// What is known of the passes of a role's engines: a regression and the moving averages beside it.
//
// A report with wall_time 0 is no sample; it only enters the averages (core semantics 4.2, 4.3). The model
// does not know which engine it belongs to, nor what is queued now: that is handed in where an estimate is
// asked for.
#pragma once

#include <cstdint>

#include "core/archive.hpp"
#include "core/fpm.hpp"
#include "model/average.hpp"
#include "model/regression.hpp"

namespace dynaplan::model {

struct PassAverages {
    double num_decode = 0.0;      // decode, agg: requests per pass
    double decode_len = 0.0;      // decode, agg: KV tokens per request
    double prefill_tokens = 0.0;  // agg: prompt tokens per pass
};

class EngineModel {
public:
    explicit EngineModel(const ModelSettings&);

    // Averages, and a sample if the pass has a wall time and is not to be set aside.
    void observe(const ForwardPass&, bool set_aside = false);
    // What the accepted fit expects of such a pass, seconds.
    [[nodiscard]] double predict(const ForwardPass&) const;

    [[nodiscard]] ModelKind kind() const { return kind_; }
    [[nodiscard]] std::int64_t num_observations() const { return regression_.size(); }
    [[nodiscard]] bool sufficient() const { return regression_.sufficient(); }
    [[nodiscard]] const Fit& fit() const { return regression_.fit(); }
    [[nodiscard]] const Regression& regression() const { return regression_; }

    // prefill, agg: tokens of one request's share of a pass (a chunk, not a prompt), and requests per pass
    [[nodiscard]] double avg_isl() const { return isl_.value(); }
    [[nodiscard]] double avg_num_prefill() const { return num_prefill_.value(); }
    [[nodiscard]] PassAverages averages() const {
        return {num_decode_.value(), decode_len_.value(), prefill_tokens_.value()};
    }
    // decode: largest sum of KV tokens seen
    [[nodiscard]] std::int64_t max_observed_kv() const { return max_observed_kv_; }

    template <class Archive>
    void archive(Archive& a) {
        a(regression_, isl_, num_prefill_, decode_len_, num_decode_, prefill_tokens_, max_observed_kv_);
    }
    // See RoleModel::read_version_2.
    void read_version_2(StateReader&, bool timed_averages);

private:
    ModelKind kind_;
    Regression regression_;
    CountedAverage isl_, num_prefill_, decode_len_, num_decode_, prefill_tokens_;
    std::int64_t max_observed_kv_ = 0;
};

}  // namespace dynaplan::model
