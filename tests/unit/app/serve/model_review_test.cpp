#include "app/serve/model_review.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <iterator>

#include "app/serve/deployment_changes.hpp"
#include "wire/kube/pause_annotations.hpp"

namespace dynaplan::app {
namespace {

using Annotations = std::map<std::string, std::string>;

// A process that discovers models in a cluster that accepts every entry.
struct FakePlatform {
    explicit FakePlatform(const std::string& settings = "") { configure(settings); }

    void configure(const std::string& settings) {
        input.request.config =
            "{" + settings + R"("environment": "kubernetes", "kubernetes.discover_namespaces": ["*"]})";
        const LoadedDeployments file = load_deployments(input.request);
        REQUIRE_MESSAGE(file.ok(), (file.ok() ? "" : file.problems.front()));
        input.defaults = file.defaults.value();
        input.listed = file.list;
        input.home = "home";
        input.check = [](LoadedConfig&) { return true; };
    }
    wire::ManagedWorkload& label(const std::string& name, const Annotations& own = {},
                                 const std::string& name_space = "home") {
        wire::ManagedWorkload workload{"Deployment", name_space, name, name_space + name,
                                       std::to_string(10'000 + input.workloads.size())};
        workload.has_engine = true;
        workload.annotations = {{"dynaplan/ttft", "0.8s"}, {"dynaplan/itl", "40ms"}};
        for (const auto& [field, value] : own) workload.annotations["dynaplan/" + field] = value;
        return input.workloads.emplace_back(workload);
    }
    void review() {
        outcome = models.review(input);
        input.running.clear();
        std::ranges::copy_if(outcome.list, std::back_inserter(input.running), is_discovered);
    }
    void restart() {
        models =
            ModelReview{wire::parse_accepted_workloads(wire::accepted_workloads_json(models.accepted()))};
        input.running.clear();
    }
    [[nodiscard]] bool runs(const std::string& name) const {
        return find_deployment(outcome.list, name) != nullptr;
    }
    const AppConfig& config(const std::string& name) {
        REQUIRE_MESSAGE(runs(name), outcome.verdicts[name].message);
        return find_deployment(outcome.list, name)->config;
    }
    void check_told(const std::string& name, const std::string& reason, const std::string& words) {
        const ModelVerdict& verdict = outcome.verdicts[name];
        CHECK(verdict.reason == reason);
        CHECK_MESSAGE(verdict.message.find(words) != std::string::npos, verdict.message);
    }

    ModelReview models;
    ModelReview::Input input{};
    ModelReview::Outcome outcome;
};

TEST_CASE("labels: annotations override the defaults, and the token stays with the platform") {
    FakePlatform platform{R"("price": 2, "slo_attainment": 95, "scrape.token_file": "secret",)"};
    platform.label("llama-3.1",
                   {{"price", "3"},
                    {"min_endpoint", "20"},
                    {"max_endpoint", "30"},
                    {"advisory", "true"},
                    {"port", "9000"},
                    {"schedules", "[{name: day, cron: 0 9 * * *, duration_s: 600, min_endpoint: 25}]"}});
    platform.review();
    const AppConfig& config = platform.config("llama-3.1");
    CHECK(config.planner.ttft == Millis{800.0});
    CHECK(config.planner.slo_attainment == 95.0);
    CHECK(config.planner.minimum(Role::decode) == Replicas{20});
    CHECK(config.price.replica == 3.0);
    CHECK(config.schedules.size() == 1);
    CHECK(config.scrape.targets.at(0).port == "9000");
    CHECK_FALSE(config.scrape.token_file);
    platform.check_told("llama-3.1", "Advising", "ttft 800 ms, itl 40 ms");
}

TEST_CASE("labels: the team is told of a setting that has no effect") {
    FakePlatform platform;
    platform.label("chat", {{"min_endpoint", "0"}});
    platform.review();
    platform.check_told("chat", "Accepted", "1 replica stays");
}

TEST_CASE("labels: a model cannot take the name of another model's files") {
    FakePlatform platform;
    platform.label("chat");
    platform.label("chat.ledger");
    platform.review();
    CHECK(platform.runs("chat"));
    platform.check_told("chat.ledger", "Refused", "cannot end in .ledger");
}

TEST_CASE("labels: no annotation is taken for a misspelt pause") {
    for (const AnnotationRow& row : annotation_rows()) CHECK(wire::misspelt_pause_names({row.name}).empty());
}

TEST_CASE("labels: a model scales only with an engine, both targets and no other autoscaler") {
    FakePlatform platform;
    platform.label("web").has_engine = false;
    platform.label("half").annotations.erase("dynaplan/itl");
    platform.label("keda", {{"advisory", "false"}}).autoscaler = "ScaledObject keda";
    platform.review();
    platform.check_told("web", "NoEngine", "does not scale");
    platform.check_told("half", "Measuring", "set dynaplan/itl.");
    platform.check_told("keda", "Advising", "ScaledObject keda");
    for (const char* name : {"web", "half", "keda"}) CHECK(platform.config(name).planner.advisory);
    platform.configure(R"("itl": 50,)");
    platform.review();
    CHECK_FALSE(platform.config("half").planner.advisory);
}

TEST_CASE("labels: workloads join as roles and pools, but not across namespaces") {
    FakePlatform platform;
    platform.label("p", {{"model", "big"}, {"role", "prefill"}, {"min_endpoint", "3"}, {"price", "5"}}).kind =
        "LeaderWorkerSet";
    platform.label("d", {{"model", "big"}, {"role", "decode"}, {"price", "2"}}).kind = "StatefulSet";
    platform.label("code", {{"pool", "main"}, {"price", "4"}});
    platform.label("spot", {{"model", "code"}, {"pool", "spot"}, {"price", "1"}, {"max_replicas", "2"}});
    platform.label("code", {{"pool", "far"}}, "other");
    platform.review();
    CHECK(platform.config("big").planner.minimum(Role::prefill) == Replicas{3});
    CHECK(platform.config("big").planner.minimum(Role::decode) == Replicas{1});
    CHECK(platform.config("big").price.of(Role::prefill) == 5.0);
    CHECK(platform.config("other_code").pools.size() == 1);
    platform.label("stray", {{"model", "code"}});
    platform.input.workloads.erase(platform.input.workloads.begin());
    platform.review();
    CHECK(platform.config("code").pools.size() == 2);
    platform.check_told("code", "Refused", "give each its own");
    CHECK_FALSE(platform.runs("big"));  // it must not go on scaling the workload that lost its label
}

TEST_CASE("labels: a wrong annotation keeps the last accepted ones, also after a restart") {
    const std::vector<std::array<std::string, 3>> cases{
        {"dynaplan/tfft", "1s", "did you mean dynaplan/ttft?"},
        {"dynaplan.io/ttft", "1s", "did you mean dynaplan/ttft?"},
        {"dynaplan/ttft", "0.5", "means 0.5 ms"},
        {"dynaplan/ttft", "500m", "means minutes"},
        {"dynaplan/itl", "50s", "with its unit"},
        {"dynaplan/ttft", "5kg", "dynaplan/ttft: "},
        {"dynaplan/slo_attainment", "0.99", "99?"},
        {"dynaplan/weight", "9", "only the planner's"},
        {"dynaplan/max_gpu_budget", "99", "only the planner's"},
        {"dynaplan/journal.dir", "elsewhere", "only the planner's"},
        {"dynaplan/model", "../<b>", "must be a name"},
        {"dynaplan/max_endpoint", "0", "max_endpoint"},
        {"dynaplan/max_replicas", "2", "use dynaplan/max_endpoint"},
        {"dynaplan/schedules", "[{", "dynaplan/schedules: "},
        {"dynaplan/role", "decode", "both a prefill and a decode"},
        {"dynaplan/min_endpoint", "9", "budget"}};
    for (const auto& one : cases) {
        CAPTURE(one[0]);
        FakePlatform platform{R"("max_gpu_budget": 8,)"};
        platform.label("chat");
        platform.label("code");
        platform.review();
        platform.input.workloads[0].annotations[one[0]] = one[1];
        platform.review();
        platform.check_told("chat", "Refused", one[2]);
        platform.restart();
        platform.input.workloads[0].autoscaler = "HorizontalPodAutoscaler chat";
        platform.review();
        CHECK(platform.config("chat").planner.ttft == Millis{800.0});
        CHECK(platform.config("chat").planner.advisory);
        platform.check_told("code", "Accepted", "scales the model code");
    }
}

TEST_CASE("labels: a minimum that a rollback removes stays through later updates, until it is set again") {
    FakePlatform platform;
    wire::ManagedWorkload& chat = platform.label("chat", {{"min_endpoint", "4"}});
    platform.review();
    chat.annotations.erase("dynaplan/min_endpoint");
    for (const char* edited : {"", "later"}) {
        chat.template_digest += "changed";
        chat.template_edited = edited;
        platform.restart();
        platform.review();
        platform.check_told("chat", "Accepted", "min_endpoint 4");
        CHECK(platform.config("chat").planner.minimum(Role::decode) == Replicas{4});
    }
    chat.annotations["dynaplan/min_endpoint"] = "2";
    platform.review();
    platform.check_told("chat", "Accepted", "min_endpoint 2");
}

TEST_CASE("labels: the file wins") {
    FakePlatform platform{
        R"("deployments": [{"name": "own", "mode": "agg", "kubernetes.decode_workload": "deploy/chat"}],)"};
    platform.label("chat");
    platform.label("own");
    platform.label("chat", {}, "other");
    platform.review();
    platform.check_told("home/Deployment/chat", "Listed", "as own");
    platform.check_told("own", "Refused", "already uses this name");
    CHECK(platform.outcome.list.size() == 2);
    CHECK(platform.config("own").planner.ttft == Millis{500.0});
}

TEST_CASE("labels: a thousand older workloads displace no model, and leave room for other namespaces") {
    FakePlatform platform{R"("kubernetes.max_models": 4, "kubernetes.max_models_per_namespace": 3,)"};
    platform.label("chat");
    platform.review();
    for (int i = 0; i < 1000; ++i) platform.label("m" + std::to_string(i)).created = "0";
    platform.label("a", {}, "other");
    platform.label("b", {}, "other");
    platform.review();
    CHECK(platform.outcome.list.size() == 4);
    CHECK((platform.runs("chat") && platform.runs("other_a")));
    platform.check_told("m999", "Refused", "limit of 3 models");
    platform.check_told("other_b", "Refused", "limit of 4 models");
}

TEST_CASE("labels: an outage stops no model and forgets no annotation") {
    FakePlatform platform;
    platform.label("chat");
    platform.review();
    platform.configure(R"("scrape.interval_s": 2,)");
    platform.input.check = [](LoadedConfig& entry) {
        entry.problems.emplace_back("no answer");
        return false;
    };
    platform.review();
    CHECK((platform.runs("chat") && platform.outcome.needs_retry));
    platform.restart();
    platform.input.workloads.clear();
    for (const bool has_read_all : {false, true}) {
        platform.input.has_read_all = has_read_all;
        platform.review();
        CHECK(platform.models.accepted().empty() == has_read_all);
    }
}

TEST_CASE("labels: a model at the top level is refused, because it would not run") {
    ConfigRequest request;
    request.config = R"({"kubernetes": {"discover_namespaces": ["a"], "decode_workload": "deploy/chat"}})";
    CHECK(load_deployments(request).problems.at(0).ends_with("to an entry of deployments"));
}

}  // namespace
}  // namespace dynaplan::app
