// `dynaplan profile show|query`: what a profiling sweep says.
#include <CLI/CLI.hpp>

#include <memory>
#include <string>
#include <utility>

#include "app/cli/commands.hpp"
#include "app/cli/profile/command_profile_query.hpp"
#include "core/config.hpp"

namespace dynaplan::app {

namespace {

struct Arguments {
    std::string where;
    bool json = false;
    double isl = 0.0;
    double osl = 0.0;
    double ttft_ms = PlannerConfig{}.ttft.count();
    double itl_ms = PlannerConfig{}.itl.count();
    std::int64_t prefill_gpus = 1;
    std::int64_t decode_gpus = 1;
    std::optional<double> rate;
    std::string preset = "dynaplan";

    [[nodiscard]] ProfileQuery query() const {
        ProfileQuery q{isl, osl, Millis{ttft_ms}, Millis{itl_ms}, {Gpus{prefill_gpus}, Gpus{decode_gpus}},
                       rate};
        if (preset == "dynamo") q.best_load = profile::BestLoad::highest_usage;
        return q;
    }
};

// What can be answered is answered, what cannot be read is said: exit code 1 then.
int run(const Arguments& a, const auto& write) {
    ReadyProfile ready{load_profile(a.where), {}, {}};
    LoadedProfile& loaded = ready.loaded;
    if (loaded.prefill.sweep) ready.prefill.emplace(*loaded.prefill.sweep);
    if (loaded.decode.sweep) {
        auto made = profile::DecodeInterpolator::make(*loaded.decode.sweep);
        if (made) {
            ready.decode.emplace(std::move(*made));
        } else {
            loaded.problems.push_back(loaded.decode.file + ": " + made.error().message);
        }
    }
    if (ready.prefill || ready.decode) {
        std::string json;
        ProfileOutput out{{}, wire::JsonWriter{json}};
        out.json.begin_object();
        write(out, ready);
        for (const auto& [name, lines] :
             {std::pair{"notes", &loaded.notes}, {"problems", &loaded.problems}}) {
            out.json.key(name).begin_array();
            for (const std::string& line : *lines) out.json.value(line);
            out.json.end_array();
        }
        out.json.end_object();
        print_output(a.json ? json + '\n' : out.text);
    }
    tell_lines("warning: ", loaded.notes);
    tell_lines("", loaded.problems);
    return loaded.problems.empty() ? 0 : 1;
}

void add_where(CLI::App& command, Arguments& a) {
    command
        .add_option("DIR", a.where, "Profile directory (profile_results_dir) or pre-swept configuration name")
        ->required();
    command.add_flag("--json", a.json, "Print JSON");
}

void add_show(CLI::App& profile, int& exit_code) {
    CLI::App* show = profile.add_subcommand("show", "Print the measured latency and throughput by load");
    const auto a = std::make_shared<Arguments>();
    add_where(*show, *a);
    show->callback([a, &exit_code] { exit_code = run(*a, show_profile); });
}

void add_query(CLI::App& profile, int& exit_code) {
    CLI::App* query =
        profile.add_subcommand("query", "Estimate latency, throughput and replicas for a workload");
    const auto a = std::make_shared<Arguments>();
    add_where(*query, *a);
    const CLI::Range tokens{1.0, 1e9};
    const CLI::Range positive{1e-6, 1e9};
    const CLI::Range gpus{std::int64_t{1}, std::int64_t{100'000}};
    const auto add = [query](const char* name, auto& value, const char* type, const CLI::Range& range,
                             const char* help) {
        return query->add_option(name, value, help)->check(range)->type_name(type);
    };
    add("--isl", a->isl, "N", tokens, "Input length in tokens")->required();
    add("--osl", a->osl, "N", tokens, "Output length in tokens")->required();
    add("--ttft", a->ttft_ms, "MS", positive, "TTFT target")->capture_default_str();
    add("--itl", a->itl_ms, "MS", positive, "ITL target")->capture_default_str();
    add("--rate", a->rate, "R", positive, "Requests per second");
    add("--prefill-gpus", a->prefill_gpus, "N", gpus, "GPUs per prefill replica")->capture_default_str();
    add("--decode-gpus", a->decode_gpus, "N", gpus, "GPUs per decode replica")->capture_default_str();
    query->add_option("--preset", a->preset, "Rule for choosing the load of a decode engine")
        ->check(CLI::IsMember({"dynaplan", "dynamo"}))
        ->capture_default_str();
    query->callback([a, &exit_code] {
        exit_code =
            run(*a, [&](ProfileOutput& out, const ReadyProfile& p) { query_profile(out, p, a->query()); });
    });
}

}  // namespace

void add_profile_command(CLI::App& app, int& exit_code) {
    CLI::App* profile = app.add_subcommand("profile", "Inspect an engine's profiling results");
    profile->require_subcommand(1);
    profile->footer(
        "Reads the output of Dynamo's profiler: NPZ files, their JSON form, or pre-swept results.\n"
        "Exit codes: 0 done, 1 read error, 2 invalid usage.\n"
        "Examples:\n"
        "  dynaplan profile show profiling_results\n"
        "  dynaplan profile query profiling_results --isl 3000 --osl 300 --itl 20 --rate 30\n"
        "  dynaplan profile show use-pre-swept-results:h200_sxm:nvidia/Llama-3.1-8B-Instruct-FP8:vllm");
    add_show(*profile, exit_code);
    add_query(*profile, exit_code);
}

}  // namespace dynaplan::app
