// Prints the tables of docs/benchmarks/decision-quality.md: what one engine carries by the mean and by a
// percentile, and what requests meet at either rate, simulated. The engine is a made-up one;
// docs/benchmarks/decision-quality.md says which.
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "model/percentile_capacity.hpp"
#include "support/length_queues.hpp"

namespace {

using namespace dynaplan;
using model::Capacity;
using model::LengthDistribution;
using support::spread_lengths;

constexpr double isl = 3000.0;
constexpr double osl = 300.0;
constexpr double percentile = 95.0;
constexpr std::int64_t requests = 200'000;
constexpr std::uint64_t seed = 1;
constexpr double never = 60'000.0;  // ms: the queue grows as long as requests come

model::Fit line(double per_0, double per_1, double intercept) {
    model::Fit fit;
    fit.state = model::FitState::accepted;
    fit.coefficient_0 = per_0;
    fit.coefficient_1 = per_1;
    fit.intercept = intercept;
    return fit;
}

std::string latency(double ms) {
    if (ms > never) return "grows without end";
    const bool seconds = ms >= 10'000.0;
    char text[32];
    std::snprintf(text, sizeof text, seconds ? "%.0f s" : "%.0f ms", seconds ? ms / 1000.0 : ms);
    return text;
}

void print_row(const std::string& name, double by_mean, const std::string& at_mean, double by_percentile,
               const std::string& at_percentile) {
    std::printf("| %s | %.1f/s | %s | %.1f/s | %s |\n", name.c_str(), by_mean, at_mean.c_str(), by_percentile,
                at_percentile.c_str());
}

const std::vector<std::pair<std::string, LengthDistribution>>& shapes() {
    static const std::vector<std::pair<std::string, LengthDistribution>> all{
        {"all alike", LengthDistribution::fixed(isl)},
        {"exponential", spread_lengths(isl, 1.0)},
        {"a long tail, as in conversations", spread_lengths(isl, 1.25)},
        {"four in five short, one long",
         LengthDistribution::from_lengths(std::vector<std::int64_t>{600, 600, 600, 600, 12'600})},
    };
    return all;
}

void print_prefill(double target_ms) {
    const model::Fit fit = line(2.9e-5, 0.0, 0.006);
    const model::PrefillLoad load{isl, 0.0, 8192, Millis{target_ms}};
    const support::PrefillRun run{fit, 8192.0, 0.0};
    std::printf(
        "| prompts | by the mean | 95th percentile of TTFT there | by the percentile | TTFT there |\n");
    std::printf("|---|---|---|---|---|\n");
    for (const auto& [name, lengths] : shapes()) {
        const auto drawn = support::draw_requests(lengths, {}, requests, seed);
        const auto ttft = [&](double rps) {
            return latency(support::simulated_ttft_ms(run, drawn, rps, percentile));
        };
        const double mean = model::prefill_capacity(fit, load).rps;
        const double spread = model::prefill_capacity(fit, load, lengths, percentile).rps;
        print_row(name, mean, ttft(mean), spread, ttft(spread));
    }
}

void print_decode(double target_ms) {
    const model::Fit fit = line(2e-5, 1e-7, 0.006);
    const model::DecodeLoad load{isl + osl / 2.0, osl, 400'000, 256, 0, Millis{target_ms}};
    const support::DecodeRun run{fit, 400'000.0, 256.0};
    std::printf(
        "| prompts | by the mean | ITL there, requests that wait | by the percentile | ITL there, requests "
        "that wait |\n");
    std::printf("|---|---|---|---|---|\n");
    for (const auto& [name, lengths] : shapes()) {
        const LengthDistribution answers = spread_lengths(osl, 1.0);
        const auto drawn = support::draw_requests(lengths, answers, requests / 4, seed);
        const auto itl = [&](double rps) {
            const support::DecodeOutcome o = support::simulate_decode(run, drawn, rps, percentile);
            return latency(o.itl_ms) + ", " + std::to_string(std::lround(100.0 * o.waited_share)) + " %";
        };
        const double mean = model::decode_capacity(fit, load).rps;
        const double spread = model::decode_capacity(fit, load, lengths, answers, percentile).rps;
        print_row(name, mean, itl(mean), spread, itl(spread));
    }
}

}  // namespace

int main() {
    std::printf("Prefill, TTFT of 1,000 ms\n\n");
    print_prefill(1000.0);
    std::printf("\nDecode, ITL of 30 ms\n\n");
    print_decode(30.0);
    return 0;
}
