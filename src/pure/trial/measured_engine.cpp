#include "trial/measured_engine.hpp"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "model/curve_prior.hpp"
#include "profile/decode_interpolator.hpp"

namespace dynaplan::trial {

namespace {

// Batches that double, from a single request to the largest that was measured.
sim::DecodeTable table_of(const profile::DecodeInterpolator& measured, Seconds base) {
    const profile::DecodeSweep& sweep = measured.sweep();
    const auto [shortest, longest] =
        std::ranges::minmax_element(sweep.points, {}, &profile::DecodePoint::context_length);
    const double context_least = std::max(shortest->context_length, 1.0);
    const double context_most = std::max(longest->context_length, context_least + 1.0);
    double requests_most = 1.0;
    for (const profile::DecodePoint& p : sweep.points) {
        if (p.context_length > 0.0)
            requests_most = std::max(requests_most, p.kv_usage * sweep.max_kv_tokens / p.context_length);
    }
    constexpr int contexts = 12;
    sim::DecodeTable table;
    for (double requests = 1.0; requests < 2.0 * requests_most; requests *= 2.0) {
        const double most = std::min(context_most, sweep.max_kv_tokens / requests);
        if (most <= context_least) break;
        sim::DecodeTable::Row row{requests, {}};
        for (int i = 0; i < contexts; ++i) {
            const double context = context_least + (most - context_least) * i / (contexts - 1);
            const Seconds itl = measured.at(requests, context).itl;
            row.over_kv.points.push_back({requests * context, std::max(itl - base, Seconds{0.0})});
        }
        table.rows.push_back(std::move(row));
    }
    return table;
}

}  // namespace

Result<sim::PassTime> pass_time_of(const profile::PrefillSweep& prefill, const profile::DecodeSweep& decode) {
    sim::PassTime time;
    Seconds base{std::numeric_limits<double>::infinity()};
    for (const profile::PrefillPoint& p : prefill.points) base = std::min(base, Seconds{p.ttft});
    for (const profile::DecodePoint& p : decode.points) base = std::min(base, Seconds{p.itl});
    if (prefill.points.empty() && decode.points.empty()) return time;
    time.affine.base = base;
    for (const profile::PrefillPoint& p : prefill.points)
        time.prefill.points.push_back({p.isl, Seconds{p.ttft} - base});
    if (!decode.points.empty()) {
        auto measured = profile::DecodeInterpolator::make(decode);
        if (!measured) return tl::unexpected{measured.error()};
        time.decode = table_of(*measured, base);
    }
    return time;
}

sim::PassTime typical_pass_time(Seconds single) {
    constexpr double some_tokens = 1e6;
    const sim::AffineTime usual;
    const double factor = single / usual.base;
    sim::PassTime time{{single, factor * usual.per_prefill_token, Seconds{0.0}, Seconds{0.0}}, {}, {}};
    double requests = 1.0;
    Seconds added{0.0};
    const auto add_row = [&] {
        time.decode.rows.push_back(
            {requests, {{{0.0, added}, {some_tokens, added + some_tokens * factor * usual.per_kv_token}}}});
    };
    add_row();
    for (const model::CurvePrior::Normal& cost : model::measured_prior.doubling_cost) {
        requests *= 2.0;
        added += std::exp(cost.mean) * single;
        add_row();
    }
    return time;
}

}  // namespace dynaplan::trial
