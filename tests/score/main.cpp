// Runs the loads of the scoreboard, and prints one line for each run. tools/score stores and compares these
// lines.
#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <future>
#include <iostream>
#include <numeric>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "data/data_files.hpp"
#include "plan/pipeline/measure/rules.hpp"
#include "score/load.hpp"

namespace {

using namespace dynaplan::score;
using dynaplan::plan::pipeline::rule_names;

struct Options {
    std::vector<std::string> classes;  // these two: empty selects all
    std::vector<std::string> loads;
    std::vector<std::string> without;
    std::uint64_t seeds = 0;  // 0: each load's own
    std::size_t jobs = 1;
    bool first_seed = false;
    bool list = false;
    bool rules = false;
    bool identities = false;
    bool hpa = false;
    double timeline_s = 0.0;
};

struct Chosen {
    std::string group;
    Load load;
};

bool selected(const std::vector<std::string>& names, const std::string& name) {
    return names.empty() || std::ranges::find(names, name) != names.end();
}

bool is_available(const LoadClass& group) { return !group.needs_data || !dynaplan::data::folder().empty(); }

std::vector<Chosen> choose(const Options& options) {
    std::vector<Chosen> chosen;
    for (const LoadClass& group : load_classes()) {
        if (!selected(options.classes, group.name)) continue;
        if (!is_available(group))
            throw std::runtime_error{"class " + group.name +
                                     " needs the public data sets; set DYNAPLAN_DATA to their folder"};
        for (Load& load : group.loads()) {
            if (!selected(options.loads, load.name)) continue;
            if (options.seeds > 0) {
                load.seeds.resize(options.seeds);
                std::iota(load.seeds.begin(), load.seeds.end(), 1);
            }
            if (options.first_seed) load.seeds.resize(1);
            chosen.push_back({group.name, std::move(load)});
        }
    }
    for (const std::string& name : options.loads) {
        if (std::ranges::none_of(chosen, [&](const Chosen& one) { return one.load.name == name; }))
            throw std::runtime_error{"no selected class has the load " + name +
                                     "; --identities lists the loads"};
    }
    return chosen;
}

std::uint64_t rule_bits(const std::vector<std::string>& names) {
    std::uint64_t bits = 0;
    for (std::size_t rule = 0; rule < rule_names.size(); ++rule) {
        if (std::ranges::count(names, rule_names.at(rule)) > 0) bits |= std::uint64_t{1} << rule;
    }
    return bits;
}

std::string line_of(const Chosen& chosen, std::uint64_t seed, RunResult result,
                    const std::string& suffix = "") {
    std::ranges::replace(result.violation, '\n', ' ');
    const std::optional<Figures>& f = result.figures;
    return fmt::format("{}\t{}\t{}\t{}\t{}\t{}\n", chosen.group, chosen.load.name + suffix, seed,
                       f ? fmt::format("{:.3f}\t{:.3f}\t{:.3f}", f->attainment, f->cost, f->starts) : "\t\t",
                       result.broken_bound, result.violation);
}

// An alternative's load is named LOAD:ALTERNATIVE.
std::string baseline_lines(const Chosen& chosen) {
    const Load& load = chosen.load;
    std::string lines;
    auto next_seed = load.seeds.begin();
    for (const Figures& figures : load.tuned_hpa(load.seeds))
        lines += line_of(chosen, *next_seed++, {figures});
    if (!load.run_alternatives) return lines;
    for (const std::uint64_t seed : load.seeds) {
        auto name = load.alternatives.begin();
        for (const Figures& figures : load.run_alternatives(seed))
            lines += line_of(chosen, seed, {figures}, ":" + *name++);
    }
    return lines;
}

using Job = std::function<std::string()>;

std::vector<Job> jobs_of(const std::vector<Chosen>& all, const Options& options) {
    std::vector<Job> jobs;
    for (const Chosen& chosen : all) {
        const Load& load = chosen.load;
        if (options.identities) {
            jobs.emplace_back([&] {
                return fmt::format("{}\t{}\t{}\t{}\t{}\t{}\t{}\n", chosen.group, load.name,
                                   digest_of(load.identity()), load.tuned_hpa ? "hpa" : "bounds",
                                   fmt::join(load.seeds, ","), load.checked ? "checked" : "unchecked",
                                   fmt::join(load.alternatives, ","));
            });
        } else if (options.hpa) {
            if (!load.tuned_hpa) continue;
            jobs.emplace_back([&] { return baseline_lines(chosen); });
        } else {
            for (const std::uint64_t seed : load.seeds) {
                jobs.emplace_back([&, seed, rules = rule_bits(options.without)] {
                    return line_of(chosen, seed, load.run(seed, rules));
                });
            }
        }
    }
    return jobs;
}

// Prints each job's lines as it ends. The number of threads changes only their order.
void run_all(const std::vector<Job>& jobs, std::size_t threads) {
    std::atomic<std::size_t> next = 0;
    const auto work = [&] {
        for (std::size_t i = next++; i < jobs.size(); i = next++) {
            std::fputs(jobs[i]().c_str(), stdout);
            std::fflush(stdout);
        }
    };
    std::vector<std::future<void>> workers(threads);
    for (std::future<void>& worker : workers) worker = std::async(std::launch::async, work);
    for (std::future<void>& worker : workers) worker.get();
}

void print_timelines(const std::vector<Chosen>& all, double every_s) {
    for (const Chosen& chosen : all) {
        if (!chosen.load.print_timeline)
            throw std::runtime_error{"load " + chosen.load.name +
                                     " has no timeline; choose a day of the fluid fleet with --load"};
        std::cout << chosen.load.name << ", seed " << chosen.load.seeds.front() << '\n';
        chosen.load.print_timeline(std::cout, chosen.load.seeds.front(), every_s);
    }
}

void add_options(CLI::App& app, Options& options) {
    std::vector<std::string> class_names(load_classes().size());
    std::ranges::transform(load_classes(), class_names.begin(), &LoadClass::name);
    app.add_option("--class", options.classes, "Only these classes")->check(CLI::IsMember(class_names));
    app.add_option("--load", options.loads, "Only these loads");
    app.add_option("--seeds", options.seeds, "Run the seeds from 1 to this")->check(CLI::Range(1, 100'000));
    app.add_flag("--first-seed", options.first_seed, "Run only the first seed of each load");
    app.add_option("--jobs", options.jobs, "Threads, 1 by default")->check(CLI::Range(1, 256));
    CLI::App& mode = *app.add_option_group("Modes")->require_option(0, 1);
    mode.add_option("--without", options.without, "Leave out these rules")
        ->check(CLI::IsMember(std::vector<std::string>{rule_names.begin(), rule_names.end()}));
    mode.add_flag("--list", options.list, "Print each class, and whether it can run");
    mode.add_flag("--rules", options.rules, "Print each rule that can be left out");
    mode.add_flag(
        "--identities", options.identities,
        "Print each load's digest, how it is judged, its seeds, whether checks run it, and its alternatives");
    mode.add_flag("--hpa", options.hpa, "Run the tuned HPA and the alternatives instead of the policy");
    mode.add_option("--timeline", options.timeline_s, "Print the policy's state at this interval in seconds")
        ->check(CLI::Range(5.0, 86'400.0));
    app.footer(
        "A run's line has: class, load, seed, attainment, cost, starts, broken bound, violated invariant.");
}

}  // namespace

int main(int argc, char** argv) try {
    Options options;
    CLI::App app{"Runs the default policy on the loads of the scoreboard"};
    add_options(app, options);
    CLI11_PARSE(app, argc, argv);

    if (options.list) {
        for (const LoadClass& group : load_classes())
            fmt::print("{}\t{}\n", group.name, is_available(group) ? "available" : "no data");
    } else if (options.rules) {
        fmt::print("{}\n", fmt::join(rule_names, "\n"));
    } else if (const std::vector<Chosen> chosen = choose(options); options.timeline_s > 0.0) {
        print_timelines(chosen, options.timeline_s);
    } else {
        run_all(jobs_of(chosen, options), options.jobs);
    }
    return 0;
} catch (const std::exception& error) {
    std::fprintf(stderr, "score_runs: %s\n", error.what());
    return 2;
}
