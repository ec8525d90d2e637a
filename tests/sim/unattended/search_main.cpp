// The command line of the search. The exit code is 1 if the worst case breaks its bound, and 2 for bad
// options.
#include <cstdint>
#include <ctime>
#include <exception>
#include <iostream>
#include <string>

#include <CLI/CLI.hpp>

#include "search.hpp"

using namespace dynaplan::unattended;

namespace {

double cpu_seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

std::string verdict(const Figure& figure) {
    const std::string ratio =
        figure.twin >= 0.01 ? sentence(", ", figure.value / figure.twin, " times the twin") : "";
    return sentence(figure.share_of_allowed(), " of the bound", ratio, " (", figure.describe(), ')');
}

std::string verdict(const Shortage& figure) {
    return sentence(figure.share_of_allowed(), " of the bound (", figure.describe(), ')');
}

int report(const SharedFinding& finding) {
    std::cout << "Worst: " << verdict(finding.figure) << "\n    " << describe(finding.found) << '\n';
    return finding.figure.share_of_allowed() <= 1.0 ? 0 : 1;
}

int report(const Finding& finding) {
    std::cout << "Worst: " << verdict(finding.figure) << "\n    " << finding.found.deployment().describe()
              << '\n';
    for (const Disturbance& d : finding.found.disturbances()) std::cout << "    " << d.describe() << '\n';
    return finding.figure.holds() ? 0 : 1;
}

int repeat(Goal goal, const RecurringCase& c, double every_s) {
    const Deployment deployment = c.deployment();
    const Run twin = run(deployment, {});
    const RecurringRules rules{c, twin};
    const Run disturbed = rules.run_case();
    print_timeline(std::cout, deployment, disturbed, twin, every_s);
    for (const std::string& rule : rules.broken(disturbed)) std::cout << "BROKE " << rule << '\n';
    return report({c, figure_for(goal, c, rules, disturbed)});
}

// Lets a search go on for `runs` cases, or without that number for `seconds`, and shows its progress.
auto progress_for(std::uint64_t runs, double seconds) {
    return [=, shown = 0.0](std::uint64_t tried, const auto& worst) mutable {
        const bool goes_on = runs > 0 ? tried < runs : cpu_seconds() < seconds;
        if (worst.figure.share_of_allowed() > shown || !goes_on) {
            shown = worst.figure.share_of_allowed();
            std::cout << sentence(tried, " cases, ", cpu_seconds(), " CPU-s: ", verdict(worst.figure)) << '\n'
                      << std::flush;
        }
        return goes_on;
    };
}

}  // namespace

int main(int argc, char** argv) try {
    Search search;
    std::string goal = "replicas";
    std::string text;
    double seconds = 60.0;
    double every_s = 300.0;
    std::uint64_t runs = 0;
    CLI::App app{
        "Varies recurring symptoms that replicas do not cure, or deployments on one budget, and prints the "
        "worst case for the default policy"};
    app.option_defaults()->always_capture_default();
    app.add_option("--goal", goal,
                   "The highest mean count, the most misses, or the longest wait for shared GPUs, as a share "
                   "of its bound")
        ->check(CLI::IsMember({"replicas", "misses", "shortage"}));
    auto* seed = app.add_option("--seed", search.seed, "The seed to begin with");
    auto* time = app.add_option("--seconds", seconds, "CPU time to search for")->check(CLI::Range(0.0, 1e6));
    auto* count = app.add_option("--runs", runs, "Cases to try, in place of a time")
                      ->check(CLI::Range(1, 100'000'000))
                      ->default_str("")
                      ->excludes(time);
    auto* loops = app.add_flag(
        "--restart-loops", search.restart_loops,
        "Restart the planner without its state every few minutes, and search for the highest peak");
    auto* one = app.add_option("--case", text, "Repeat this case with a timeline, and do not search")
                    ->excludes(seed, time, count, loops);
    app.add_option("--timeline", every_s, "Seconds between the lines of the timeline")
        ->check(CLI::Range(step_s, run_s))
        ->needs(one);
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        return app.exit(error) == 0 ? 0 : 2;
    }
    search.goal = goal == "misses" ? Goal::misses : Goal::replicas;
    if (search.restart_loops && goal != "replicas") {
        std::cerr
            << "unattended_search: only the count has a bound in a loop of restarts; use --goal replicas\n";
        return 2;
    }
    const bool shared = goal == "shortage";
    if (one->count() > 0 && shared) return report(shortage_of(SharedCase::parse(text), &std::cout, every_s));
    if (one->count() > 0) return repeat(search.goal, RecurringCase::parse(text), every_s);

    const auto conclude = [&](const auto& worst) {
        const int code = report(worst);
        std::cout << "Repeat: " << argv[0] << " --goal " << goal << " --case " << worst.found.text() << '\n';
        return code;
    };
    const auto goes_on = progress_for(runs, seconds);
    return shared ? conclude(search.worst_shared(goes_on)) : conclude(search.worst(goes_on));
} catch (const std::exception& error) {
    std::cerr << "unattended_search: " << error.what() << '\n';
    return 2;
}
