#include "data/measured_engines.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <stdexcept>

#include "data/data_files.hpp"

namespace dynaplan::data {

namespace {

constexpr const char* sweeps_file = "engine/e2e_silicon/silicon_sample_h200_b200_b300.csv";

struct SweepPoint {
    double batch = 0.0;
    double ttft_s = 0.0;
    double itl_s = 0.0;
};

struct Sweep {
    MeasuredEngine engine;
    std::map<double, SweepPoint> points;
};

std::map<std::string, Sweep> read_sweeps() {
    const auto rows = rows_of(sweeps_file);
    std::map<std::string, Sweep> sweeps;
    for (std::size_t i = 1; i < rows.size(); ++i) {
        const auto cell = [&](const char* column) {
            const auto at = static_cast<std::size_t>(std::ranges::find(rows[0], column) - rows[0].begin());
            return at < rows[i].size() ? rows[i][at] : std::string{};
        };
        if (cell("mode") != "agg" || cell("attention_dp_size") != "1" || cell("silicon_ttft_ms").empty())
            continue;
        std::string name = cell("model_path");
        for (const char* column :
             {"system", "backend", "backend_version", "precision", "tp_size", "moe_ep_size", "isl", "osl"})
            name += " " + cell(column);
        Sweep& sweep = sweeps[name];
        sweep.engine = {cell("model_path"), name, {}, std::stod(cell("isl")), std::stod(cell("osl"))};
        const double batch = std::stod(cell("batch_size"));
        sweep.points[batch] = {batch, std::stod(cell("silicon_ttft_ms")) / 1e3,
                               std::stod(cell("silicon_tpot_ms")) / 1e3};
    }
    return sweeps;
}

// A measured ITL includes the prompts of other requests, whose share the sweep does not tell. A prompt is
// assumed to take half of the shortest TTFT, and at most two thirds of the flattest slope.
std::optional<MeasuredEngine> engine_of(const Sweep& sweep) {
    constexpr std::size_t fewest_points = 5;
    constexpr double longest_output = 1024.0;  // longer ones take minutes to fill a batch
    MeasuredEngine engine = sweep.engine;
    std::vector<SweepPoint> points;
    for (const auto& [batch, point] : sweep.points) points.push_back(point);
    if (points.size() < fewest_points || engine.output_tokens > longest_output) return std::nullopt;
    double prompt_s = points.front().ttft_s / 2.0;
    for (std::size_t i = 1; i < points.size(); ++i) {
        const SweepPoint& low = points[i - 1];
        const SweepPoint& high = points[i];
        if (high.itl_s <= low.itl_s || high.batch / high.itl_s <= low.batch / low.itl_s) return std::nullopt;
        const double slope = (high.itl_s - low.itl_s) / (high.batch - low.batch);
        prompt_s = std::min(prompt_s, 2.0 / 3.0 * slope * engine.output_tokens);
    }
    sim::EngineConfig& config = engine.config;
    config.pass_time.affine = {Seconds{0.0}, Seconds{prompt_s / engine.prompt_tokens}};
    for (const SweepPoint& point : points) {
        const Seconds decode{point.itl_s - point.batch * prompt_s / engine.output_tokens};
        config.pass_time.decode.rows.push_back({point.batch, {{{0.0, decode}}}});
    }
    // A pass without decodes still reads the model's weights.
    config.pass_time.affine.base = config.pass_time.decode.at(0.0, 0.0);
    if (config.pass_time.affine.base <= Seconds{0.0}) return std::nullopt;
    for (sim::DecodeTable::Row& row : config.pass_time.decode.rows)
        row.over_kv.points.front().y -= config.pass_time.affine.base;
    config.max_num_seqs = std::llround(4.0 * points.back().batch);
    config.max_num_batched_tokens = 16'384;
    config.max_kv_tokens = config.max_num_seqs * config.context_length;
    const SweepPoint& limit = points[points.size() - 2];
    engine.itl = Seconds{limit.itl_s};
    engine.requests_per_s = limit.batch / limit.itl_s / engine.output_tokens;
    return engine;
}

}  // namespace

std::vector<MeasuredEngine> measured_engines() {
    std::vector<MeasuredEngine> engines;
    for (const auto& [name, sweep] : read_sweeps()) {
        if (const auto engine = engine_of(sweep)) engines.push_back(*engine);
    }
    if (engines.empty()) throw std::runtime_error{std::string{sweeps_file} + " has no usable sweep"};
    return engines;
}

}  // namespace dynaplan::data
