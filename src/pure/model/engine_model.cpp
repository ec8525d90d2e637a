#include "model/engine_model.hpp"

#include <algorithm>

namespace dynaplan::model {

namespace {

// Averages that a kind of model does not keep get no room.
CountedAverage average_for(const ModelSettings& s, bool kept) { return CountedAverage{kept ? s.window : 1}; }

double ratio(std::int64_t a, std::int64_t b) { return static_cast<double>(a) / static_cast<double>(b); }

struct Features {
    std::int64_t x0;
    std::int64_t x1;
};

Features features(ModelKind kind, const ScheduledRequests& s) {
    switch (kind) {
        case ModelKind::prefill: return {s.sum_prefill_tokens, 0};
        case ModelKind::decode: return {s.num_decode_requests, s.sum_decode_kv_tokens};
        case ModelKind::agg: return {s.sum_prefill_tokens, s.sum_decode_kv_tokens};
    }
    return {0, 0};
}

}  // namespace

EngineModel::EngineModel(const ModelSettings& s)
    : kind_{s.kind},
      regression_{s},
      isl_{average_for(s, s.kind != ModelKind::decode)},
      num_prefill_{average_for(s, s.kind != ModelKind::decode)},
      decode_len_{average_for(s, s.kind != ModelKind::prefill)},
      num_decode_{average_for(s, s.kind != ModelKind::prefill)},
      prefill_tokens_{average_for(s, s.kind == ModelKind::agg)} {}

void EngineModel::observe(const ForwardPass& pass, bool set_aside) {
    const ScheduledRequests& s = pass.scheduled;
    if (kind_ != ModelKind::decode) {
        if (s.num_prefill_requests > 0) isl_.add(ratio(s.sum_prefill_tokens, s.num_prefill_requests));
        num_prefill_.add(static_cast<double>(s.num_prefill_requests));
    }
    if (kind_ != ModelKind::prefill) {
        if (s.num_decode_requests > 0) decode_len_.add(ratio(s.sum_decode_kv_tokens, s.num_decode_requests));
        num_decode_.add(static_cast<double>(s.num_decode_requests));
        max_observed_kv_ = std::max(max_observed_kv_, s.sum_decode_kv_tokens);
    }
    if (kind_ == ModelKind::agg) prefill_tokens_.add(static_cast<double>(s.sum_prefill_tokens));

    if (pass.wall_time == 0.0 || set_aside) return;
    const Features x = features(kind_, s);
    regression_.add(x.x0, x.x1, pass.wall_time);
}

double EngineModel::predict(const ForwardPass& pass) const {
    const Features x = features(kind_, pass.scheduled);
    return fit()(static_cast<double>(x.x0), static_cast<double>(x.x1));
}

}  // namespace dynaplan::model
