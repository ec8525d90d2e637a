// A planner that scales a simulated fleet for an hour writes its journal; the report is read out of it.
#include "report/journal_run.hpp"

#include <map>
#include <string>

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>

#include "report/page_data.hpp"
#include "report/run_lines.hpp"
#include "support/journal_source.hpp"
#include "support/sealed_journal.hpp"
#include "wire/journal/journal_writer.hpp"

namespace dynaplan::report::journal_run_test {

namespace {

using nlohmann::json;

constexpr std::int64_t unix_ms = 1'767'225'600'000;

struct Sample {
    plan::Planner planner;
    std::string segments[2];
    std::int64_t reports = 0;
    std::vector<DecisionId> published;
};

PlannerConfig sample_config() {
    // The engines report one pass of many, from which the default policy could not measure the load.
    PlannerConfig c = config_of(Preset::dynamo);
    c.optimization_target = OptimizationTarget::sla;
    c.enable_load_scaling = true;
    c.max_gpu_budget = 24;
    c.prefill_engine_num_gpu = c.decode_engine_num_gpu = 1;
    c.load_predictor = LoadPredictor::kalman;
    for (const Role role : all_roles) {
        c.capabilities[role].max_num_batched_tokens = 8192;
        c.capabilities[role].max_num_seqs = 256;
        c.capabilities[role].max_kv_tokens = 400'000;
    }
    return c;
}

// Two segments of half an hour; decisions are carried out at once.
const Sample& sample(const std::string& name = "<script>alert(1)</script>") {
    static const Sample made = [&name] {
        Sample s{plan::Planner{sample_config()}, {}, 0, {}};
        wire::JournalWriter writer;
        support::JournalSource::Options options;
        options.rate = 120.0;
        options.name = name;
        support::JournalSource fleet{options, {Replicas{2}, Replicas{2}}};
        for (std::uint64_t i = 0; i < 2; ++i) {
            std::string& out = s.segments[i];
            const double begin = 1800.0 * static_cast<double>(i);
            writer.append_header(
                out, {i, unix_ms + 1'800'000 * static_cast<std::int64_t>(i), "0.1.0",
                      R"({"mode":"disagg","preset":"dynaplan","ttft":500,"itl":50,"max_gpu_budget":24,)"
                      R"("prefill_engine_num_gpu":1,"decode_engine_num_gpu":1})"});
            writer.append_checkpoint(out, at_seconds(begin), s.planner.save(), "");
            for (double t = begin + 5.0; t <= begin + 1800.0; t += 5.0) {
                std::vector<Event> events = fleet.step(at_seconds(t));
                events.push_back({at_seconds(t), TickDue{}});
                for (std::size_t e = 0; e < events.size(); ++e) {
                    const Event event = events[e];
                    s.reports += std::holds_alternative<FpmArrived>(event.body) ? 1 : 0;
                    writer.append_event(out, event);
                    for (const Effect& effect : s.planner.step(event)) {
                        writer.append_effect(out, effect);
                        if (const auto* wanted = std::get_if<TrafficWanted>(&effect.body)) {
                            events.push_back({event.at, TrafficObserved{wanted->window,
                                                                        Reading<Traffic>::known(
                                                                            fleet.traffic(wanted->window))}});
                        }
                        const auto* scale = std::get_if<ScaleTo>(&effect.body);
                        if (scale == nullptr) continue;
                        fleet.apply(*scale);
                        const auto id = static_cast<DecisionId>(s.published.size());
                        s.published.push_back(id);
                        events.push_back({event.at, DecisionPublished{scale->proposal, id}});
                        events.push_back({event.at, DecisionOutcome{id, OutcomeKind::acknowledged}});
                    }
                }
            }
        }
        return s;
    }();
    return made;
}

void read_all(JournalRun& run, std::string_view segment, bool last) {
    REQUIRE(run.open(segment, last));
    JournalRun::Status status = JournalRun::Status::more;
    while (status == JournalRun::Status::more) status = run.read(1000);
    CHECK(status == JournalRun::Status::end);
}

RunPicture picture(const JournalRun& run) {
    return {*run.collector(), run.models(), run.program_version(), run.unix_offset(), run.notes()};
}

}  // namespace

TEST_CASE("journal run: two segments are one run, with everything that the planner said") {
    const Sample& s = sample();
    JournalRun run;
    read_all(run, s.segments[0], false);
    read_all(run, s.segments[1], true);
    REQUIRE(run.collector() != nullptr);
    const Collector& c = *run.collector();
    CHECK(run.notes().empty());
    CHECK(c.totals().reports == s.reports);
    CHECK(c.totals().ticks >= 719);
    REQUIRE(s.published.size() > 2);
    CHECK(c.decisions().published() == static_cast<std::int64_t>(s.published.size()));
    CHECK(c.decisions().entries().front().why.starts_with(R"({")"));
    CHECK(c.last() == at_seconds(3600.0));
    CHECK(run.unix_offset() == unix_ms / 1000.0);
    CHECK(date_text(c.last().time_since_epoch().count() + *run.unix_offset()) == "2026-01-01T01:00:00.000Z");
}

TEST_CASE("journal run: the models are those that the planner had at the end") {
    const Sample& s = sample();
    JournalRun run;
    read_all(run, s.segments[0], false);
    CHECK(run.models().empty());
    read_all(run, s.segments[1], true);
    const std::vector<ModelPicture> read = run.models();
    const std::vector<ModelPicture> had = picture_of(s.planner);
    REQUIRE(read.size() == 2);
    for (std::size_t i = 0; i < 2; ++i) {
        CHECK(read[i].fleet.accepted());
        CHECK(read[i].fleet.coefficient_0 == had[i].fleet.coefficient_0);
        CHECK(read[i].fleet.intercept == had[i].fleet.intercept);
        REQUIRE(read[i].engines.size() == had[i].engines.size());
        for (std::size_t e = 0; e < read[i].engines.size(); ++e)
            CHECK(read[i].engines[e].fit.coefficient_0 == had[i].engines[e].fit.coefficient_0);
        REQUIRE(read[i].samples.size() == had[i].samples.size());
        for (const ModelSample& shown : read[i].samples) CHECK(shown.predicted > Seconds{0.0});
    }
}

TEST_CASE("journal run: a target that was changed while running stays changed in the next segment") {
    JournalRun run;
    const auto segment = [](std::uint64_t number, const char* config, bool with_change) {
        wire::JournalWriter writer;
        std::string out;
        writer.append_header(out, {number, unix_ms, "0.1.0", config});
        if (with_change) writer.append_event(out, {at_seconds(5.0), ConfigChanged{{{"itl", 40.0}}}});
        return out;
    };
    const std::string first = segment(0, R"({"itl":50})", true);
    const std::string second = segment(1, R"({"itl":50})", false);
    const std::string restarted = segment(3, R"({"itl":30})", false);
    read_all(run, first, false);
    read_all(run, second, false);
    CHECK(run.collector()->settings().itl == Millis{40.0});
    read_all(run, restarted, true);
    CHECK(run.collector()->settings().itl == Millis{30.0});
}

TEST_CASE("journal run: what cannot be read is told, and the rest is shown") {
    const std::string& whole = sample().segments[0];
    JournalRun torn;
    read_all(torn, std::string_view{whole}.substr(0, whole.size() - 5), true);
    REQUIRE(torn.notes().size() == 1);
    CHECK(torn.notes().front().find("torn record") != std::string::npos);

    std::string damaged = whole;
    damaged[damaged.size() / 2] ^= 1;
    JournalRun run;
    REQUIRE(run.open(damaged, true));
    JournalRun::Status status = JournalRun::Status::more;
    while (status == JournalRun::Status::more) status = run.read(1000);
    CHECK(status == JournalRun::Status::damaged);
    CHECK(run.problem().find("offset") != std::string::npos);
    CHECK(run.collector()->totals().ticks > 100);

    // A state of another version costs the models alone.
    wire::JournalWriter writer;
    std::string other;
    writer.append_header(other, {0, unix_ms, "9.0.0", "{}"});
    writer.append_checkpoint(other, TimePoint{}, "from the future", "");
    JournalRun later;
    read_all(later, other, true);
    CHECK(later.models().empty());
    REQUIRE(later.notes().size() == 1);
    CHECK(later.notes().front().find("failed to load the performance models") != std::string::npos);
    CHECK(later.collector()->empty());
    const json empty = json::parse(page_data(picture(later)));
    CHECK(empty["totals"]["ticks"] == 0);
    CHECK(empty["lines"].empty());
}

TEST_CASE("journal run: whatever numbers and words stand in it, a page comes out") {
    // Some minutes, changed behind the checkpoint, with checksums that fit.
    const std::string_view some = std::string_view{sample().segments[0]}.substr(0, 120'000);
    auto reader = wire::JournalReader::open(some);
    REQUIRE(reader);
    Event event;
    std::size_t first = 0;
    for (auto item = reader->next(event); item && item->kind != wire::JournalItemKind::effect;
         item = reader->next(event)) {
        first = item->offset;
    }
    REQUIRE(first > 0);
    std::uint64_t seed = 20261217;
    const auto dice = [&seed](std::size_t sides) {
        seed = seed * 6'364'136'223'846'793'005U + 1'442'695'040'888'963'407U;
        return static_cast<std::size_t>(seed >> 33U) % sides;
    };
    constexpr std::string_view letters = "0123456789-.eE\"<{}[],:ntf \xff";
    int read = 0;
    for (int round = 0; round < 200; ++round) {
        std::string changed{some};
        for (std::size_t i = 0; i < 1 + dice(40); ++i)
            changed[first + dice(changed.size() - first)] = letters[dice(letters.size())];
        changed = support::sealed(changed);
        JournalRun run;
        REQUIRE(run.open(changed, true));
        JournalRun::Status status = JournalRun::Status::more;
        while (status == JournalRun::Status::more) status = run.read(1000);
        read += status == JournalRun::Status::end ? 1 : 0;
        const std::string page = page_data(picture(run));
        if (!json::accept(page)) FAIL(page.substr(0, 2000));
        CHECK(csv_tables(picture(run)).size() == 4);
    }
    CHECK(read > 10);
}

TEST_CASE("page data: lines, decisions and holds of the run, and the same bytes each time") {
    JournalRun run;
    read_all(run, sample().segments[0], true);
    const std::string text = page_data(picture(run));
    CHECK(text == page_data(picture(run)));
    const json page = json::parse(text);
    CHECK(page["run"]["mode"] == "disagg");
    CHECK(page["run"]["target_itl_ms"] == 50);
    CHECK(page["totals"]["published"].get<int>() > 0);
    for (const json& line : page["lines"]) {
        CAPTURE(line["name"]);
        CHECK(line["t"].size() == line["v"].size());
        CHECK(!line["t"].empty());
    }
    CHECK(page["decisions"][0]["why"].is_object());
    CHECK(page["engines"]["kv_tokens"]["decode"]["lines"].size() > 1);
    CHECK(page["engines"]["kv_tokens"].contains("prefill") == false);
    CHECK(!page["spans"].empty());
    CHECK(page["models"].size() == 2);
}

TEST_CASE("run lines: a spreadsheet takes no name for a formula, and quotes stay quotes") {
    Collector collector{RunSettings{}};
    for (const char* name : {"=HYPERLINK(1)", "a \"b\", c"}) {
        FpmArrived fpm{Role::decode, {}};
        fpm.fpm.worker_id = name;
        collector.take(Event{at_seconds(1.0), fpm});
    }
    const std::string text = csv_tables({collector, {}, "", std::nullopt, {}})[1].text;
    CHECK(text.find("\"'=HYPERLINK(1)\",0") != std::string::npos);
    CHECK(text.find(R"("a ""b"", c",0)") != std::string::npos);
    CHECK(text.find("1,,prompt_tokens") != std::string::npos);  // no date where none is known
}

TEST_CASE("run lines: each line is JSON, and each row of a table has its cells") {
    JournalRun run;
    read_all(run, sample().segments[0], true);
    const std::string text = json_lines(picture(run));
    std::map<std::string, int> kinds;
    for (std::size_t from = 0; from < text.size();) {
        const std::size_t to = text.find('\n', from);
        ++kinds[json::parse(text.substr(from, to - from))["kind"].get<std::string>()];
        from = to + 1;
    }
    CHECK(kinds["run"] == 1);
    CHECK(kinds["line"] > 15);
    CHECK(kinds["engine_line"] > 3);
    CHECK(kinds["decision"] > 0);
    CHECK(kinds["span"] > 3);

    const std::vector<Table> tables = csv_tables(picture(run));
    REQUIRE(tables.size() == 4);
    for (const Table& table : tables) {
        CAPTURE(table.name);
        const auto cells = [](std::string_view row) {
            bool quoted = false;
            std::size_t n = 1;
            for (const char c : row) {
                if (c == '"') quoted = !quoted;
                if (c == ',' && !quoted) ++n;
            }
            return n;
        };
        std::string_view rest = table.text;
        const std::size_t wanted = cells(rest.substr(0, rest.find("\r\n")));
        std::size_t rows = 0;
        for (; !rest.empty(); ++rows) {
            const std::size_t end = rest.find("\r\n");
            if (cells(rest.substr(0, end)) != wanted) FAIL(rest.substr(0, end));
            rest.remove_prefix(end + 2);
        }
        CHECK(rows > 1);
    }
}

}  // namespace dynaplan::report::journal_run_test
