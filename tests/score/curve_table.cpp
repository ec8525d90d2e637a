// Prints a table of docs/benchmarks/decision-quality.md: the stated capacity of engines that follow real
// GPUs, over the true one.
#include <algorithm>
#include <cstdio>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "score/curve_loads.hpp"
#include "support/scraping_planner.hpp"

namespace {

using namespace dynaplan;

// Over the true capacity.
struct Stated {
    double least = 0.0;
    double likely = 0.0;
    double most = 0.0;
};

// Keeps the newest capacity that a planner has stated.
template <class Planner>
struct Listener {
    std::vector<Effect> step(const Event& event) {
        const auto& effects = planner.step(event);
        for (const Effect& effect : effects) {
            const auto* report = std::get_if<DiagnosticsReport>(&effect.body);
            if (report == nullptr || !report->why.role.decode) continue;
            const RoleWhy& why = *report->why.role.decode;
            if (!why.engine_rps || !why.stages) continue;
            const CapacityResult& capacity = why.stages->capacity;
            stated = {capacity.rps_min.value_or(*why.engine_rps) / truth, *why.engine_rps / truth,
                      capacity.rps_max.value_or(*why.engine_rps) / truth};
        }
        return {effects.begin(), effects.end()};
    }
    Planner& planner;
    double truth = 0.0;
    Stated stated{};
};

Stated stated_for(const data::MeasuredEngine& engine, double load, bool scraped) {
    trial::Setup setup = score::on_measured_engine(engine, {"", load, load, 1}, Mode::agg);
    setup.planner.advisory = true;
    const auto listen_to = [&](auto planner) {
        Listener<decltype(planner)> listener{planner, engine.requests_per_s};
        sim::Fleet fleet{setup.fleet, 1};
        trial::ClosedLoop{listener, fleet, {}}.run_until(setup.fleet.start + Seconds{900.0});
        return listener.stated;
    };
    return scraped ? listen_to(support::ScrapingPlanner{setup, support::PageStyle::vllm})
                   : listen_to(plan::Planner{setup.planner});
}

void print_row(const std::vector<data::MeasuredEngine>& engines, double load, bool scraped) {
    std::vector<Stated> all(engines.size());
    std::ranges::transform(engines, all.begin(),
                           [&](const auto& engine) { return stated_for(engine, load, scraped); });
    const auto quantile = [&](double share, const auto& figure) {
        std::vector<double> values(all.size());
        std::ranges::transform(all, values.begin(), figure);
        std::ranges::sort(values);
        return values[static_cast<std::size_t>(share * static_cast<double>(values.size()))];
    };
    const auto held =
        std::ranges::count_if(all, [](const Stated& s) { return s.least <= 1.0 && 1.0 <= s.most; });
    fmt::print("| {} | {:g}% | {:.2f} | {:.2f} to {:.2f} | {:.2f} to {:.2f} | {:.0f}% |\n",
               scraped ? "vLLM pages" : "FPMs", 100.0 * load, quantile(0.5, &Stated::likely),
               quantile(0.1, &Stated::likely), quantile(0.9, &Stated::likely),
               quantile(0.5, [](const Stated& s) { return s.likely > 0.0 ? s.least / s.likely : 0.0; }),
               quantile(0.5, [](const Stated& s) { return s.likely > 0.0 ? s.most / s.likely : 0.0; }),
               100.0 * static_cast<double>(held) / static_cast<double>(all.size()));
}

}  // namespace

int main(int argc, char** argv) try {
    std::string wanted;
    CLI::App app{"Compares the stated capacity with the true one"};
    app.add_option("--model", wanted, "Only the models that have this text in their name");
    CLI11_PARSE(app, argc, argv);
    std::vector<data::MeasuredEngine> engines = data::measured_engines();
    std::erase_if(engines,
                  [&](const auto& engine) { return engine.model.find(wanted) == std::string::npos; });
    if (engines.empty()) throw std::runtime_error{"no model has " + wanted + " in its name"};
    fmt::print("{} engines\n\n", engines.size());
    fmt::print(
        "| Source | Load | Median | 8 of 10 engines | Stated range, over the estimate | It holds the truth "
        "|\n");
    fmt::print("|---|---|---|---|---|---|\n");
    for (const bool scraped : {false, true}) {
        for (const double load : {0.02, 0.1, 0.3, 0.6}) print_row(engines, load, scraped);
    }
    return 0;
} catch (const std::exception& error) {
    std::fprintf(stderr, "curve_table: %s\n", error.what());
    return 2;
}
