// Which files a trace lies in, and what becomes of them.
#include "app/input/traffic_history.hpp"

#include <doctest/doctest.h>

#include <sys/stat.h>
#include <cmath>
#include <filesystem>
#include <string>
#include <vector>

#include "../config/config_test_files.hpp"
#include "app/input/trace_files.hpp"
#include "app/input/warm_up.hpp"
#include "wire/base/gzip.hpp"

namespace traffic_history_test {

using namespace dynaplan;
using namespace dynaplan::app;

namespace {

using Lines = std::vector<std::string>;
constexpr Seconds interval{180.0};

std::string mooncake(double at_s, int isl = 1000, int osl = 100) {
    return "{\"timestamp\": " + std::to_string(std::llround(at_s * 1000.0)) +
           ", \"input_length\": " + std::to_string(isl) + ", \"output_length\": " + std::to_string(osl) +
           "}\n";
}

std::string dynamo(double at_s) {
    return "{\"event\":{\"schema\":\"dynamo.request.trace.v1\",\"event_type\":\"request_end\",\"request\":{"
           "\"request_received_ms\":" +
           std::to_string(std::llround(1.7791e12 + at_s * 1000.0)) +
           ",\"output_tokens\":10,\"replay\":{\"input_length\":100}}}}\n";
}

// One request every ten seconds.
std::string steady(double from_s, double until_s, std::string (*line)(double)) {
    std::string text;
    for (double at = from_s; at < until_s; at += 10.0) text += line(at);
    return text;
}

std::vector<double> counts(const TraceResult<TrafficHistory>& history) {
    REQUIRE_MESSAGE(history, (history ? "" : history.error().message));
    std::vector<double> all;
    for (const Traffic& t : history->traffic.windows) all.push_back(t.num_req);
    return all;
}
using Counts = std::vector<double>;

std::string problem(const TraceResult<TrafficHistory>& history, const TestFolder& folder) {
    return history ? "none" : bare({history.error().message}, folder).front();
}

class Folder : public TestFolder {
public:
    void put(const std::string& name, std::string_view text) const {
        std::filesystem::create_directories((std::filesystem::path{path()} / name).parent_path());
        write(name, text);
    }
    [[nodiscard]] Lines found(const std::string& source) const {
        const auto files = find_trace_files(path() + "/" + source);
        return files ? names(*files) : bare({files.error().message}, *this);
    }
    [[nodiscard]] Lines names(const Lines& paths) const {
        Lines all;
        for (const std::string& p : paths) all.push_back(p.substr(path().size() + 1));
        return all;
    }
    [[nodiscard]] TraceResult<TrafficHistory> read(const std::string& source,
                                                   wire::WindowRules rules = {}) const {
        return read_traffic_history(path() + "/" + source, interval, rules);
    }
};

}  // namespace

TEST_CASE("trace files: a file, a folder with all below it, and globs that go through folders") {
    const Folder folder;
    for (const char* name :
         {"b.jsonl", "a.jsonl.gz", "table.csv", "day2/c.jsonl", "day2/deep/d.jsonl", ".x/h.jsonl"})
        folder.put(name, "x");
    CHECK(folder.found("table.csv") == Lines{"table.csv"});
    CHECK(folder.found("") == Lines{"a.jsonl.gz", "b.jsonl", "day2/c.jsonl", "day2/deep/d.jsonl"});
    CHECK(folder.found("day2") == Lines{"day2/c.jsonl", "day2/deep/d.jsonl"});
    CHECK(folder.found("*.csv") == Lines{"table.csv"});
    CHECK(folder.found("*/*.jsonl") == Lines{"day2/c.jsonl"});
    CHECK(folder.found("**/[cd].jsonl") == Lines{"day2/c.jsonl", "day2/deep/d.jsonl"});
    CHECK(folder.found("**/deep/*") == Lines{"day2/deep/d.jsonl"});
    CHECK(folder.found("day2/**") == Lines{"day2/c.jsonl", "day2/deep/d.jsonl"});
    CHECK(folder.found("**/?.jsonl") == Lines{"b.jsonl", "day2/c.jsonl", "day2/deep/d.jsonl"});
}

TEST_CASE("trace files: as Kubernetes mounts them, each counts once") {
    const Folder folder;
    folder.put("..2026_04_21/t.jsonl", "x");
    std::filesystem::create_directory_symlink("..2026_04_21", folder.path() + "/..data");
    std::filesystem::create_symlink("..data/t.jsonl", folder.path() + "/t.jsonl");
    CHECK(folder.found("**/*") == Lines{"t.jsonl"});
    std::filesystem::create_directory_symlink(".", folder.path() + "/loop");
    CHECK(folder.found("**/*") == Lines{"t.jsonl"});
    CHECK(folder.found("loop/*.jsonl") == Lines{"loop/t.jsonl"});
}

TEST_CASE("trace files: nothing found is an error, and so is a shard that is there twice") {
    const Folder folder;
    folder.put("day/table.csv", "x");
    CHECK(folder.found("none.jsonl") == Lines{"none.jsonl: No such file or directory"});
    CHECK(folder.found("*.jsonl") == Lines{"*.jsonl: no file matches"});
    CHECK(folder.found("nowhere/*.jsonl") == Lines{"nowhere/*.jsonl: no file matches"});
    CHECK(folder.found("day").front().starts_with("day: contains no *.jsonl or *.jsonl.gz files"));
    folder.put("day/t.jsonl", "x");
    folder.put("day/t.jsonl.gz", "x");
    const Lines twice{"day/t.jsonl: also exists as .gz and would be counted twice; remove one"};
    CHECK(folder.found("day") == twice);
    CHECK(folder.found("**/t.*") == twice);
    CHECK(folder.found("day/*.gz") == Lines{"day/t.jsonl.gz"});
}

TEST_CASE("traffic history: shards in any order are one trace, plain and compressed") {
    const Folder folder;
    folder.put("a.jsonl", steady(360, 540, [](double at) { return mooncake(at, 500, 50); }));
    folder.put("b.jsonl.gz", wire::gzip_member(steady(0, 180, [](double at) { return mooncake(at); })));
    folder.put("c.jsonl", "");
    const auto history = folder.read("");
    CHECK(counts(history) == Counts{18, 0, 18});
    CHECK(history->traffic.windows[0].isl == 1000.0);
    CHECK(history->traffic.windows[2].osl == 50.0);
    CHECK(bare(history->remarks(), folder) == Lines{"c.jsonl: is empty"});
    CHECK(bare({history->summary()}, folder) ==
          Lines{"3 windows of 180 s, 36 requests, from a.jsonl and 2 more files (Mooncake JSONL)"});
}

TEST_CASE("traffic history: dated traces begin with their earliest request, wherever it stands") {
    const Folder folder;
    folder.put("a.jsonl", steady(200, 740, dynamo));
    CHECK(counts(folder.read("a.jsonl")) == Counts{18, 18, 18});
    folder.put("b.jsonl", steady(20, 200, dynamo));
    CHECK(counts(folder.read("*.jsonl")) == Counts{18, 18, 18, 18});
}

TEST_CASE("traffic history: rows from a pipe may come in any order") {
    const Folder folder;
    const std::string pipe = folder.path() + "/pipe";
    const auto through_pipe = [&](const std::string& text) {
        REQUIRE(::mkfifo(pipe.c_str(), 0600) == 0);
        folder.put("text", text);
        // The shell opens the pipe for writing while we open it for reading.
        REQUIRE(std::system(("cat '" + folder.path() + "/text' > '" + pipe + "' &").c_str()) == 0);
        auto history = read_traffic_history(pipe, interval, {});
        std::filesystem::remove(pipe);
        return history;
    };
    CHECK(counts(through_pipe(steady(0, 360, dynamo))) == Counts{18, 18});
    CHECK(counts(through_pipe(steady(180, 360, dynamo) + steady(0, 180, dynamo))) == Counts{18, 18});
}

TEST_CASE("traffic history: invalid rows are an error unless they may be skipped") {
    const Folder folder;
    std::string text = steady(0, 180, [](double at) { return mooncake(at); });
    for (int i = 0; i < 7; ++i) text += "{\"timestamp\": 1, \"input_length\": -1, \"output_length\": 1}\n";
    folder.put("t.jsonl", text);
    CHECK(problem(folder.read("t.jsonl"), folder).starts_with("more than 1 % of 25 rows are unusable"));
    const auto history =
        read_traffic_history(folder.path() + "/t.jsonl", interval, {}, {.skip_bad_rows = true});
    CHECK(counts(history) == Counts{18});
    REQUIRE(history->remarks().size() == 1);
    CHECK(history->remarks().front().starts_with("skipped 7 invalid rows ("));
    CHECK(history->remarks().front().ends_with("t.jsonl:21: column \"input_length\": -1 is negative; ...)"));
}

TEST_CASE("traffic history: what cannot be used at all says why") {
    const Folder folder;
    folder.put("note.txt", "\nno trace\n");
    CHECK(problem(folder.read("note.txt"), folder).starts_with("note.txt:2: unrecognized trace format"));
    folder.put("a.jsonl", mooncake(0));
    folder.put("b.jsonl", dynamo(0));
    CHECK(problem(folder.read("*.jsonl"), folder)
              .starts_with("cannot mix formats: b.jsonl is Dynamo request trace, "));
    folder.put("header.csv", "time,requests,isl,osl\n0,0,0,0\n0,-1,2,3\n");
    CHECK(problem(folder.read("header.csv"), folder)
              .starts_with("header.csv: contains no valid requests; skipped 1 invalid row ("));
    folder.put("1.csv", "time,requests,isl,osl\n0,1,2,3\n");
    folder.put("2.csv", "time,requests,isl,osl\n2026-04-21 08:00:00,1,2,3\n");
    CHECK(problem(folder.read("[12].csv"), folder).starts_with("cannot mix dates and relative times"));
}

TEST_CASE("traffic history: a table of means has no distribution of lengths") {
    const Folder folder;
    folder.put("means.csv", "time,requests,isl,osl\n0,180,1000,100\n180,2,2000,200\n");
    const auto means = folder.read("means.csv");
    CHECK(counts(means) == Counts{180, 2});
}

TEST_CASE("warm-up: the preset says what becomes of gaps, of the end, and of a trace that is not there") {
    const Folder folder;
    // A request a second for two windows, a pause, and the beginning of another window.
    std::string text;
    for (int at = 0; at < 960; ++at) {
        if (at < 360 || at >= 720) text += mooncake(at);
    }
    folder.put("t.jsonl", text);
    AppConfig config;
    config.metrics.warmup_trace = folder.path() + "/t.jsonl";
    const auto windows = [&](Preset preset) {
        config.planner = config_of(preset);
        config.planner.optimization_target = OptimizationTarget::sla;
        const auto warm_up = read_warm_up(config);
        REQUIRE(warm_up);
        Counts all;
        for (const Traffic& t : warm_up->windows) all.push_back(t.num_req);
        return all;
    };
    CHECK(windows(Preset::dynaplan) == Counts{180, 180, 0, 0, 180});
    CHECK(windows(Preset::dynamo) == Counts{180, 180, 180, 60});

    config.metrics.warmup_trace = folder.path() + "/none.jsonl";
    CHECK(windows(Preset::dynamo) == Counts{});
    CHECK(read_warm_up(config)->warnings.size() == 1);
    config.planner = config_of(Preset::dynaplan);
    const auto refused = read_warm_up(config);
    REQUIRE(!refused);
    CHECK(bare({refused.error().message}, folder) ==
          Lines{"load_predictor_warmup_trace: none.jsonl: No such file or directory"});
    config.planner.optimization_target = OptimizationTarget::throughput;
    CHECK(read_warm_up(config)->windows.empty());
    config.metrics.warmup_trace = "";
    config.planner.optimization_target = OptimizationTarget::sla;
    CHECK(read_warm_up(config)->windows.empty());
}

}  // namespace traffic_history_test
