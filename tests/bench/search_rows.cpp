// Capacity searches and the Kalman predictor under preset dynamo.
#include <cmath>
#include <memory>

#include "bench/row.hpp"
#include "bench/samples.hpp"
#include "core/assert.hpp"
#include "forecast/base/predictor.hpp"
#include "model/capacity.hpp"
#include "model/engine_model.hpp"
#include "model/percentile_capacity.hpp"

namespace dynaplan::bench {

namespace {

constexpr std::uint64_t search_seed = 5;
constexpr std::int64_t window = 64;

std::shared_ptr<model::EngineModel> filled_model(model::ModelKind kind) {
    Draws u{search_seed};
    auto m = std::make_shared<model::EngineModel>(model_settings(kind, Preset::dynamo));
    for (const ForwardPass& p : passes_of(kind, u, window)) m->observe(p, TimePoint{});
    DYNAPLAN_ASSERT(m->fit().accepted());
    return m;
}

model::AggLoad agg_load(const model::EngineModel& m) {
    model::AggLoad load;
    load.isl = 2000.0;
    load.osl = 200.0;
    load.kv_hit_rate = 0.2;
    load.avg_isl = m.avg_isl(TimePoint{});
    load.max_num_batched_tokens = 8192;
    load.max_kv_tokens = 1'200'000;
    load.max_num_seqs = 512;
    load.ttft_target = load.itl_target = Millis{1e6};
    return load;
}

void add_agg(std::vector<Row>& rows, std::string name, std::optional<double> reference,
             std::optional<double> target) {
    rows.push_back({std::move(name), Unit::time, reference, target, [=](bool quick) -> std::function<Pass()> {
                        const auto m = filled_model(model::ModelKind::agg);
                        const model::AggLoad load = agg_load(*m);
                        const std::int64_t n = quick ? 10 : 2'000;
                        return [=] {
                            return counted_pass(n, [&] {
                                for (std::int64_t i = 0; i < n; ++i)
                                    keep(model::agg_capacity(m->fit(), load));
                            });
                        };
                    }});
}

// Lengths of 64 pieces, as many as a distribution has: a long tail, the 99th percentile ten times the median.
model::LengthDistribution many_lengths() {
    Draws u{search_seed};
    std::vector<std::int64_t> lengths;
    for (int i = 0; i < 5'000; ++i)
        lengths.push_back(static_cast<std::int64_t>(1'800.0 * std::pow(-std::log2(1.0 - u.next()), 1.25)));
    const auto made = model::LengthDistribution::from_lengths(lengths);
    DYNAPLAN_ASSERT(made.pieces().size() > 48);
    return made;
}

void add_percentile(std::vector<Row>& rows) {
    constexpr double percentile = 95.0;
    constexpr double target = 50e-6;
    rows.push_back({"prefill capacity at the 95th percentile of TTFT", Unit::time, std::nullopt, target,
                    [](bool quick) -> std::function<Pass()> {
                        const auto m = filled_model(model::ModelKind::prefill);
                        const model::PrefillLoad load{3000.0, 0.2, 8192, Millis{800.0}};
                        const std::int64_t n = quick ? 10 : 1'000;
                        return [=, lengths = many_lengths()] {
                            return counted_pass(n, [&] {
                                for (std::int64_t i = 0; i < n; ++i)
                                    keep(model::prefill_capacity(m->fit(), load, lengths, percentile));
                            });
                        };
                    }});
    rows.push_back(
        {"decode capacity at the 95th percentile of ITL", Unit::time, std::nullopt, target,
         [](bool quick) -> std::function<Pass()> {
             const auto m = filled_model(model::ModelKind::decode);
             const model::DecodeLoad load{2100.0, 200.0, 1'200'000, 512, m->max_observed_kv(), Millis{30.0}};
             const std::int64_t n = quick ? 10 : 1'000;
             return [=, lengths = many_lengths()] {
                 return counted_pass(n, [&] {
                     for (std::int64_t i = 0; i < n; ++i)
                         keep(model::decode_capacity(m->fit(), load, lengths, lengths, percentile));
                 });
             };
         }});
}

}  // namespace

void add_search_rows(std::vector<Row>& rows) {
    add_agg(rows, "agg capacity search, bisected (what the planner uses)", 21.26e-3, 10e-6);
    rows.push_back({"decode capacity search", Unit::time, 0.199e-3, std::nullopt,
                    [](bool quick) -> std::function<Pass()> {
                        const auto m = filled_model(model::ModelKind::decode);
                        const model::DecodeLoad load{2100.0,      200.0, 1'200'000, 512, m->max_observed_kv(),
                                                     Millis{12.0}};
                        const std::int64_t n = quick ? 1'000 : 100'000;
                        return [=] {
                            return counted_pass(n, [&] {
                                for (std::int64_t i = 0; i < n; ++i)
                                    keep(model::decode_capacity(m->fit(), load));
                            });
                        };
                    }});
    add_percentile(rows);
    rows.push_back(
        {"kalman add + forecast", Unit::rate, 1.0 / 51'944, std::nullopt, [](bool) -> std::function<Pass()> {
             constexpr std::int64_t n = 20'000;
             Draws u{3};
             std::vector<double> values;
             for (std::int64_t i = 0; i < n; ++i) values.push_back(100.0 + 50.0 * u.next());
             return [values] {
                 const auto predictor = forecast::make_predictor(tick_config(Preset::dynamo));
                 return counted_pass(n, [&] {
                     for (const double value : values) {
                         predictor->add(value);
                         keep(predictor->predict());
                     }
                 });
             };
         }});
}

}  // namespace dynaplan::bench
