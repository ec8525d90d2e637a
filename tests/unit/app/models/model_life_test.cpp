#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <random>
#include <set>

#include "unit/app/models/fake_platform.hpp"

namespace dynaplan::app::model_life_test {
namespace {

using Steps = std::vector<ModelStep>;

std::string listed_model(const std::string& name, const std::string& workload, int minimum = 1) {
    return R"({"name": ")" + name + R"(", "kubernetes.decode_workload": "deploy/)" + workload +
           R"(", "min_endpoint": )" + std::to_string(minimum) + '}';
}

std::string file_with(const std::string& entries, int budget = 8) {
    return R"("mode": "agg", "max_gpu_budget": )" + std::to_string(budget) + R"(, "deployments": [)" +
           entries + "],";
}

auto failing(ModelStep step, const std::string& name) {
    return [step, name](ModelStep now, const ModelVersion& version) -> std::optional<std::string> {
        if (now != step || name_of(version.loaded) != name) return std::nullopt;
        return "500";
    };
}

TEST_CASE("models: one is checked, started, updated, restarted, removed, and forgotten after a day") {
    FakePlatform platform;
    platform.label("chat");
    platform.read();
    CHECK(platform.state("chat") == "starting");
    CHECK(platform.table.seated().size() == 1);
    while (platform.step("chat")) {
    }
    CHECK(platform.steps["chat"] == Steps{ModelStep::check, ModelStep::start});
    CHECK_FALSE(platform.record("chat").verdict.is_final);  // until its annotations are stored
    const auto steps_after = [&](const char* name, const char* value) {
        platform.steps.clear();
        platform.workloads[0].annotations[name] = value;
        platform.read();
        while (platform.step("chat")) {
        }
        return platform.steps["chat"];
    };
    CHECK(steps_after("dynaplan/itl", "30ms") == Steps{ModelStep::update});
    CHECK(steps_after("dynaplan/port", "9000") == Steps{ModelStep::check, ModelStep::stop, ModelStep::start});
    CHECK_FALSE(platform.record("chat").scaling_stopped);
    platform.workloads.clear();
    platform.settle();
    platform.wait(80'000);
    platform.restart();
    platform.settle();
    CHECK(platform.state("chat") == "removed");
    CHECK((platform.record("chat").scaling_stopped && platform.table.seated().empty()));
    platform.wait(6'400);
    CHECK(platform.names().empty());
}

TEST_CASE("models: a file that has lost a limit waits, if a lower one would take its place") {
    const auto file = [](const std::string& top, const std::string& own = "") {
        return top + R"("mode": "agg", "deployments": [{)" + own +
               R"("name": "chat", "kubernetes.decode_workload": "deploy/chat"}],)";
    };
    const auto waits = [](const std::string& before, const std::string& after) {
        FakePlatform platform{before, ""};
        platform.configure(after, "");
        platform.settle();
        platform.wait(590);
        const bool waited = !platform.table.file_is_in_force();
        platform.wait(20);
        CHECK(platform.table.file_is_in_force());
        return waited;
    };
    const std::string budget = R"("max_gpu_budget": 32,)";
    CHECK(waits(file(budget), file("")));
    CHECK_FALSE(waits(file(budget), file(R"("max_gpu_budget": 8,)")));
    CHECK_FALSE(waits(file(R"("max_gpu_budget": 4,)"), file("")));
    const std::string most = R"("max_endpoint": 2,)";
    CHECK(waits(file(most, R"("max_endpoint": 6,)"), file(most)));
    CHECK_FALSE(waits(file(most), file("")));
    CHECK(waits(file(R"("gpu_budgets": {"*": 2, "H100": 6},)"), file(R"("gpu_budgets": {"*": 2},)")));
}

TEST_CASE("models: a change over HTTP gives way only to an edit that has its field or conflicts with it") {
    const PlannerConfig before;
    PlannerConfig in_force = before;
    in_force.max_gpu_budget = 24;
    in_force.min_endpoint = 5;
    in_force.itl = Millis{30.0};
    PlannerConfig edited = before;
    edited.itl = Millis{40.0};
    edited.max_endpoint = 3;
    const PlannerConfig kept = with_changes_kept(before, in_force, edited);
    CHECK(kept.max_gpu_budget == 24);
    CHECK(kept.min_endpoint == before.min_endpoint);
    CHECK((kept.itl == edited.itl && kept.max_endpoint == edited.max_endpoint));
}

TEST_CASE("models: one that cannot start is retried alone, ever later, and outside the budget") {
    for (const ModelStep step : {ModelStep::check, ModelStep::start}) {
        FakePlatform platform;
        platform.label("chat");
        platform.label("code");
        platform.fails = failing(step, "code");
        platform.settle();
        CHECK(platform.state("chat") == "scaling");
        platform.check_told("code", "Refused", "will retry: 500");
        std::vector<double> attempts;
        for (int second = 1; second <= 200; ++second) {
            platform.now += Seconds{1.0};
            if (is_due(platform.record("code"), platform.now)) attempts.push_back(second);
            while (platform.step("code")) CHECK(platform.table.seated().size() == 1);
            CHECK(platform.state("code") == "failed");
        }
        CHECK(attempts == std::vector<double>{1, 3, 7, 15, 31, 63, 123, 183});
        platform.fails = failing(step, "");
        platform.workloads[1].annotations["dynaplan/itl"] = "30ms";  // an edit does not wait
        platform.settle();
        CHECK(platform.state("code") == "scaling");
    }
}

TEST_CASE("models: an update that fails is reported and retried") {
    FakePlatform platform{file_with(listed_model("a", "a")), ""};
    platform.configure(file_with(listed_model("a", "a", 12), 16), "");
    platform.fails = [](ModelStep, const ModelVersion& version) -> std::optional<std::string> {
        return version.loaded.config.planner.minimum(Role::decode) > Replicas{1} ? std::optional{"no room"}
                                                                                 : std::nullopt;
    };
    platform.settle();
    CHECK(platform.table.budget().most_gpus == 16);
    CHECK(platform.table.config_problem("") == "refused a: no room");
    CHECK_FALSE(platform.table.file_is_in_force());
    platform.fails = failing(ModelStep::none, "");
    platform.wait(1);
    CHECK(platform.config("a").planner.minimum(Role::decode) == Replicas{12});
    CHECK(platform.table.file_is_in_force());
}

TEST_CASE("models: two entries swap their workloads, also if one check fails at first") {
    FakePlatform platform{file_with(listed_model("a", "x") + ',' + listed_model("b", "y")), ""};
    platform.configure(file_with(listed_model("a", "y") + ',' + listed_model("b", "x")), "");
    platform.read();
    platform.fails = failing(ModelStep::check, "a");
    platform.step("a");
    platform.fails = failing(ModelStep::none, "");
    platform.wait(1);
    CHECK(platform.config("a").kubernetes.workloads.decode == "deploy/y");
    CHECK(platform.config("b").kubernetes.workloads.decode == "deploy/x");
}

TEST_CASE("models: an entry takes over the workload of a labelled model at once") {
    FakePlatform platform;
    platform.label("chat");
    platform.settle();
    platform.configure(file_with(listed_model("own", "chat")));
    platform.read();
    for (const char* name : {"own", "own", "chat", "own"}) platform.step(name);
    CHECK(platform.state("own") == "scaling");
    CHECK_FALSE(platform.record("chat").scaling_stopped);
}

TEST_CASE("models: the state follows a change over HTTP, which needs no alert") {
    FakePlatform platform{file_with(listed_model("a", "a")), ""};
    ModelRecord& record = platform.record("a");
    PlannerConfig planner = platform.config("a").planner;
    CHECK_FALSE(note_in_force(record, planner));
    planner.advisory = true;
    CHECK(note_in_force(record, planner));
    conclude(record, platform.now);
    CHECK((record.state == ModelState::advising && !record.scaling_stopped));
}

TEST_CASE("models: the GPUs that a check finds count against the budget") {
    FakePlatform platform{file_with(listed_model("a", "a")), ""};
    platform.gpus = {{"decode", 4}};
    platform.configure(file_with(listed_model("a", "a") + ',' + listed_model("b", "b", 2)), "");
    platform.settle();
    CHECK(platform.state("b") == "refused");
    CHECK(platform.table.refused_entries().at("b").ends_with("1 (a) + 8 (b) = 9 GPUs, budget 8"));
}

TEST_CASE("models: another autoscaler stops the scaling even while nothing else can be applied") {
    FakePlatform platform;
    platform.label("chat");
    platform.settle();
    platform.configure(R"("scrape.interval_s": 2,)");
    platform.fails = failing(ModelStep::check, "chat");
    platform.workloads[0].autoscaler = "HorizontalPodAutoscaler chat";
    platform.settle();
    CHECK((platform.state("chat") == "failed" && platform.record("chat").scaling_stopped));
}

TEST_CASE("models: after a restart with other settings, each model that has left is named") {
    FakePlatform platform{file_with(listed_model("old", "x") + ',' + listed_model("renamed", "y")),
                          R"(["a", "b"])"};
    platform.label("chat", {}, "a");
    platform.label("code", {{"advisory", "true"}}, "a");
    platform.label("chat", {}, "b");
    platform.settle();
    platform.configure(file_with(listed_model("new", "y")), R"(["b"])");
    platform.workloads.erase(platform.workloads.begin(), platform.workloads.begin() + 2);
    platform.restart();
    platform.settle();
    platform.check_told("a_chat", "", "discover_namespaces no longer has its namespace, a");
    platform.check_told("old", "", "no longer lists it");
    platform.check_told("renamed", "", "now belongs to the model new");
    std::vector<std::string> stopped = platform.names();
    std::erase_if(stopped, [&](const std::string& name) { return !platform.record(name).scaling_stopped; });
    CHECK(stopped == std::vector<std::string>{"a_chat", "old"});
}

// Operators act while steps are half done and fail at random.
class RandomOperators {
public:
    explicit RandomOperators(unsigned seed) : random_{seed} { platform.settle(); }

    void act() {
        const std::string name = any({"a", "b", "c"});
        const auto found = std::ranges::find(platform.workloads, name, &wire::ManagedWorkload::name);
        const std::size_t action = below(5);
        if (action == 0) {
            const std::string entries =
                listed_model("own", any({"own", "a"}), 1 + static_cast<int>(below(2)));
            platform.configure(file_with(entries, 8 << below(2)) + any({"", R"("scrape.interval_s": 2,)"}));
        } else if (found == platform.workloads.end()) {
            platform.label(name);
        } else if (action == 1) {
            platform.workloads.erase(found);
        } else if (action == 2) {
            found->autoscaler = any({"", "HorizontalPodAutoscaler " + name});
        } else {
            const std::string field = any({"itl", "port", "model"});
            found->annotations["dynaplan/" + field] =
                field == "model" ? any({"", name + '2'}) : any({"20", "9000", "wrong"});
        }
        if (below(10) == 0) platform.restart();
    }
    void run_steps() {
        platform.fails = [this](ModelStep, const ModelVersion&) -> std::optional<std::string> {
            return below(3) == 0 ? std::optional{"500"} : std::nullopt;
        };
        platform.read();
        for (std::size_t left = below(12); left > 0 && !platform.names().empty(); --left) {
            platform.now += Seconds{1.0};
            platform.step(any(platform.names()));
            check_places();
        }
    }
    void check_places() {
        std::set<std::string> taken;
        for (const auto& [name, record] : platform.table.records()) {
            if (!record.running) continue;
            for (const ExclusivePlace& place : record.running->places) CHECK(taken.insert(place.key).second);
            if (record.state == ModelState::scaling) once_scaled.insert(name);
        }
    }

    FakePlatform platform{file_with(listed_model("own", "own"))};
    std::set<std::string> once_scaled;

private:
    std::size_t below(std::size_t n) { return random_() % n; }
    std::string any(const std::vector<std::string>& choices) { return choices[below(choices.size())]; }

    std::mt19937 random_;
};

TEST_CASE("models: once the failures end, each has its newest settings or says why not") {
    const unsigned seeds = std::getenv("DYNAPLAN_LONG") != nullptr ? 1000 : 20;
    for (unsigned seed = 0; seed < seeds; ++seed) {
        CAPTURE(seed);
        RandomOperators operators{seed};
        FakePlatform& platform = operators.platform;
        for (int action = 0; action < 20; ++action) {
            operators.act();
            operators.run_steps();
        }
        platform.fails = failing(ModelStep::none, "");
        platform.table.reapply_all();
        for (int waits = 0; waits < 2; ++waits) platform.wait(60);
        operators.check_places();
        for (const std::string& name : operators.once_scaled)
            CHECK_FALSE(platform.record(name).verdict.message.empty());
        for (const auto& entry : platform.table.records()) {
            const ModelRecord& record = entry.second;
            CAPTURE(record.verdict.message);
            CHECK((record.verdict.is_final && record.state != ModelState::starting));
            if (record.newest.version) CHECK(record.running == record.newest.version);
            if (!record.newest.version) CHECK((record.removal || !record.refusal.empty()));
        }
    }
}

}  // namespace
}  // namespace dynaplan::app::model_life_test
