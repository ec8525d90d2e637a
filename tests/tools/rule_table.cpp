// Prints what each rule of the default policy is worth: every load runs with all rules, and without each of
// them. A rule is judged by the mean of a class of loads.
#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <future>
#include <stdexcept>
#include <string>
#include <vector>

#include "plan/pipeline/measure/rules.hpp"
#include "tools/rule_loads.hpp"

namespace {

using dynaplan::plan::pipeline::rule_names;
using dynaplan::support::LoadClass;
using dynaplan::support::LoadScore;
using dynaplan::support::RuleLoad;

struct Options {
    std::vector<std::string> rules;  // these three: empty selects all
    std::vector<std::string> classes;
    std::vector<std::string> loads;
    std::size_t seeds = 5;
    std::size_t jobs = 1;
    bool all_classes = false;
    bool baseline = false;
};

// What the removal of a rule changes.
struct Change {
    double points = 0.0;  // of attainment
    double gpu_percent = 0.0;
    double reversals = 0.0;  // per hour

    // A rule pays at 1 or more. What its removal saves on one measure offsets the loss on the other.
    [[nodiscard]] double worth() const {
        constexpr double worthwhile_points = 0.3;
        constexpr double worthwhile_percent = 2.0;
        return gpu_percent / worthwhile_percent - points / worthwhile_points;
    }
};

Change mean_of(const std::vector<Change>& changes) {
    const auto count = static_cast<double>(changes.size());
    Change mean;
    for (const Change& change : changes) {
        mean.points += change.points / count;
        mean.gpu_percent += change.gpu_percent / count;
        mean.reversals += change.reversals / count;
    }
    return mean;
}

bool selected(const std::vector<std::string>& names, const std::string& name) {
    return names.empty() || std::ranges::find(names, name) != names.end();
}

void keep_selected(std::vector<LoadClass>& classes, const Options& options) {
    for (LoadClass& group : classes) {
        std::erase_if(group.loads, [&](const RuleLoad& load) {
            return !selected(options.classes, group.name) || !selected(options.loads, load.name);
        });
    }
    std::erase_if(classes, [](const LoadClass& group) { return group.loads.empty(); });
    if (classes.empty()) throw std::runtime_error{"no --load is in a --class; leave out one of the options"};
}

// The mean over the seeds of each load, class after class. The number of threads does not change it.
std::vector<LoadScore> run_all(const std::vector<LoadClass>& classes, std::uint64_t rules_left_out,
                               const Options& options) {
    std::vector<const RuleLoad*> loads;
    for (const LoadClass& group : classes) {
        for (const RuleLoad& load : group.loads) loads.push_back(&load);
    }
    std::vector<LoadScore> runs(loads.size() * options.seeds);
    std::atomic<std::size_t> next = 0;
    const auto work = [&] {
        for (std::size_t i = next++; i < runs.size(); i = next++)
            runs[i] = loads[i / options.seeds]->run(rules_left_out, 1 + i % options.seeds);
    };
    std::vector<std::future<void>> workers(options.jobs);
    for (std::future<void>& worker : workers) worker = std::async(std::launch::async, work);
    for (std::future<void>& worker : workers) worker.get();

    const auto seeds = static_cast<double>(options.seeds);
    std::vector<LoadScore> means(loads.size());
    for (std::size_t i = 0; i < runs.size(); ++i) {
        LoadScore& mean = means[i / options.seeds];
        mean.attainment += runs[i].attainment / seeds;
        mean.gpu_hours += runs[i].gpu_hours / seeds;
        mean.reversals += runs[i].reversals / seeds;
    }
    return means;
}

// Every load of a class weighs the same, whatever the size of its fleet.
std::vector<Change> changes_by_class(const std::vector<LoadClass>& classes,
                                     const std::vector<LoadScore>& with,
                                     const std::vector<LoadScore>& without) {
    std::vector<Change> means;
    means.reserve(classes.size());
    std::size_t i = 0;
    for (const LoadClass& group : classes) {
        std::vector<Change> changes(group.loads.size());
        for (Change& change : changes) {
            change = {without[i].attainment - with[i].attainment,
                      100.0 * (without[i].gpu_hours / with[i].gpu_hours - 1.0),
                      without[i].reversals - with[i].reversals};
            ++i;
        }
        means.push_back(mean_of(changes));
    }
    return means;
}

void print_baseline(const std::vector<LoadClass>& classes, const std::vector<LoadScore>& scores) {
    fmt::print("| Class | Load | Attainment | GPU-hours | Reversals per hour |\n|---|---|---|---|---|\n");
    auto score = scores.begin();
    for (const LoadClass& group : classes) {
        for (const RuleLoad& load : group.loads) {
            fmt::print("| {} | {} | {:.2f} | {:.2f} | {:.1f} |\n", group.name, load.name, score->attainment,
                       score->gpu_hours, score->reversals);
            ++score;
        }
    }
}

std::string cells_of(const Change& change) {
    return fmt::format("{:+.2f} | {:+.1f}% | {:+.1f} | {:.1f}", change.points, change.gpu_percent,
                       change.reversals, change.worth());
}

void print_every_class(const char* rule, const std::vector<LoadClass>& classes,
                       const std::vector<Change>& changes) {
    for (std::size_t i = 0; i < classes.size(); ++i)
        fmt::print("| `{}` | {} | {} |\n", rule, classes[i].name, cells_of(changes[i]));
    fmt::print("| `{}` | mean of all classes | {} |\n", rule, cells_of(mean_of(changes)));
}

void print_best_class(const char* rule, const std::vector<LoadClass>& classes,
                      const std::vector<Change>& changes) {
    const auto best = std::ranges::max_element(changes, {}, &Change::worth);
    const Change mean = mean_of(changes);
    fmt::print("| `{}` | {} | {} | {:+.2f}, {:+.1f}%, {:.1f} |\n", rule,
               classes[static_cast<std::size_t>(best - changes.begin())].name, cells_of(*best), mean.points,
               mean.gpu_percent, mean.worth());
}

void print_ablation(const std::vector<LoadClass>& classes, const std::vector<LoadScore>& with,
                    const Options& options) {
    fmt::print("| Without | Class | Attainment | GPU-hours | Reversals per hour | Worth |{}\n",
               options.all_classes ? "" : " Mean of all classes: attainment, GPU-hours, worth |");
    fmt::print("|---|---|---|---|---|---|{}\n", options.all_classes ? "" : "---|");
    const auto print_rule = options.all_classes ? print_every_class : print_best_class;
    for (std::size_t rule = 0; rule < rule_names.size(); ++rule) {
        if (!selected(options.rules, rule_names.at(rule))) continue;
        const std::vector<LoadScore> without = run_all(classes, std::uint64_t{1} << rule, options);
        print_rule(rule_names.at(rule), classes, changes_by_class(classes, with, without));
        std::fflush(stdout);
    }
}

void add_options(CLI::App& app, const std::vector<LoadClass>& classes, Options& options) {
    std::vector<std::string> class_names;
    std::vector<std::string> load_names;
    for (const LoadClass& group : classes) {
        class_names.push_back(group.name);
        for (const RuleLoad& load : group.loads) load_names.push_back(load.name);
    }
    CLI::Option* rules =
        app.add_option("--rule", options.rules, "Only these rules")
            ->check(CLI::IsMember(std::vector<std::string>{rule_names.begin(), rule_names.end()}));
    app.add_option("--class", options.classes, "Only these classes")->check(CLI::IsMember(class_names));
    app.add_option("--load", options.loads, "Only these loads")->check(CLI::IsMember(load_names));
    app.add_option("--seeds", options.seeds, "Runs of each load, 5 by default")->check(CLI::Range(1, 100));
    app.add_option("--jobs", options.jobs, "Threads, 1 by default")->check(CLI::Range(1, 256));
    CLI::Option* all_classes = app.add_flag("--all-classes", options.all_classes,
                                            "Print every class, not only the one where a rule is worth most");
    app.add_flag("--baseline", options.baseline, "Only print the results of each load with all rules")
        ->excludes(rules, all_classes);
    app.footer("Worth = GPU-hours added / 2% + attainment lost / 0.3 points. A rule pays at 1 or more.");
}

}  // namespace

int main(int argc, char** argv) try {
    std::vector<LoadClass> classes = dynaplan::support::load_classes();
    Options options;
    CLI::App app{"Leaves out each rule of the default policy, and prints the changes as a Markdown table"};
    add_options(app, classes, options);
    CLI11_PARSE(app, argc, argv);

    keep_selected(classes, options);
    const std::vector<LoadScore> with = run_all(classes, 0, options);
    if (options.baseline) {
        print_baseline(classes, with);
    } else {
        print_ablation(classes, with, options);
    }
    return 0;
} catch (const std::exception& error) {
    std::fprintf(stderr, "rule_table: %s\n", error.what());
    return 2;
}
