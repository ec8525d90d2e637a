#include <doctest/doctest.h>

#include <algorithm>
#include <functional>

#include "explain/model_conditions.hpp"
#include "explain/pod_conditions.hpp"

namespace dynaplan::explain::conditions_test {
namespace {

constexpr TimePoint now{Seconds{10'000.0}};

// A healthy model with 2 replicas.
struct Model {
    PlannerConfig config;
    DiagnosticsReport report;
    ModelFacts facts{config, now, &report};
    std::vector<wire::Pod> pods;

    Model() {
        config.mode = Mode::agg;
        config.max_gpu_budget = 2;
        RoleWhy& why = report.why.role.decode.emplace();
        why.expected = why.ready = Replicas{2};
        why.stages.emplace();
        attain(1.0);
    }
    Stages& stages() { return report.why.role.decode->stages.value(); }
    void attain(double share) {
        report.measured.emplace().requests = 1000.0;
        stages().capacity.attainment = share;
        stages().capacity.attainment_source = AttainmentSource::measured;
    }
    void hold(Reason reason) { facts.holds.push_back({Role::decode, reason, now - Seconds{600.0}, {}}); }
    void add_pod(const std::string& name, const std::string& status) {
        const std::string node = name == "unplaced" ? "" : "n";
        pods.push_back(wire::parse_pod(R"({"metadata":{"name":")" + name + R"("},"spec":{"nodeName":")" +
                                       node + R"("},"status":)" + status + "}")
                           .value());
    }
    Conditions conditions(Seconds pod_age = Seconds{600.0}) {
        PodWaits waits;
        waits.update(pods, now - pod_age);
        ModelFacts all = facts;
        for (Condition& one : waits.conditions(pods, now, {"team", Seconds{300.0}, Seconds{60.0}}))
            all.found.push_back(one);
        return conditions_of(all);
    }
    std::string line() {
        const Conditions all = conditions();
        return headline(all) != nullptr ? headline(all)->text() : "";
    }
};

struct Fault {
    const char* words;  // that its line must have
    int harm;           // of two faults, the line names the one with the lower number
    std::function<void(Model&)> apply;
};

const std::vector<Fault>& faults() {
    const TimePoint before = now - Seconds{600.0};
    const auto found = [](ConditionType type, const char* text) {
        return [=](Model& m) { m.facts.found.push_back(remark(text, type)); };
    };
    static const std::vector<Fault> all{
        {"is missing", 0, found(ConditionType::workload_missing, "deployment/chat is missing")},
        {"disk is full", 0, found(ConditionType::store_unavailable, "Decision store: the disk is full")},
        {"refused the connection", 0,
         found(ConditionType::cluster_unavailable, "Kubernetes refused the connection")},
        {"Cannot scale to 4 for 10 minutes: 403", 1,
         [=](Model& m) { m.facts.unapplied = {"4", before, 9, false, false, "403"}; }},
        {"120 decisions have failed", 1,
         [=](Model& m) {
             m.facts.unapplied = {"5", before, 120};
         }},
        {"Another planner", 1, [](Model& m) { m.hold(Reason::decision_refused); }},
        {"CountReverted", 1,
         [](Model& m) { m.stages().obstacles.push_back({.cause = "CountReverted: another writer"}); }},
        {"ImagePullBackOff", 2,
         [](Model& m) {
             m.stages().obstacles.push_back({"", Replicas{1}, {}, "ImagePullBackOff"});
         }},
        {"after 10 minutes (pod stuck: ContainerCreating)", 2,
         [](Model& m) {
             m.add_pod(
                 "stuck",
                 R"({"phase":"Pending","containerStatuses":[{"state":{"waiting":{"reason":"ContainerCreating"}}}]})");
         }},
        {"2 replicas are lost, or did not start", 2,
         [=](Model& m) {
             m.report.why.role.decode->expected = Replicas{4};
             m.facts.shortfall.decode = {Replicas{2}, Replicas{4}, before};
         }},
        {"No engine has answered for 10 minutes", 2, [=](Model& m) { m.facts.silent_since.decode = before; }},
        {"Even an idle replica", 3, [](Model& m) { m.report.best_reachable_itl = Millis{90.0}; }},
        {"paused", 4, found(ConditionType::paused, "Scaling is paused.")},
        {"make no progress", 5, [](Model& m) { m.hold(Reason::engines_stuck); }},
        {"Engine chat-1 has requests, but has made no progress for 3 hours", 5,
         [](Model& m) {
             m.facts.stuck.push_back({Role::decode, "chat-1", Seconds{3 * 3600.0}});
         }},
        {"much slower", 5,
         [](Model& m) {
             m.stages().slow_engine = EngineKey{"a", 0};
         }},
        {"Limited to 2 GPUs by max_gpu_budget", 6, [](Model& m) { m.hold(Reason::budget_capped); }},
        {"total_gpu_power_limit", 6, [](Model& m) { m.hold(Reason::power_budget_clamped); }},
        {"by the maximum replica count", 6, [](Model& m) { m.hold(Reason::maximum_applied); }},
        {"Waiting for other pods to free their GPUs", 7,
         [](Model& m) { m.stages().limit.reason = Reason::awaiting_gpus; }},
        {"overloaded while most others", 8,
         [](Model& m) {
             m.stages().hot_engine = EngineKey{"b", 0};
         }},
        {"Long prompts", 8,
         [](Model& m) {
             m.stages().demand.long_prompt_share = 0.2;
             m.stages().demand.long_prompt_tokens = 9000.0;
         }},
        {"Scaling does not help", 8,
         [](Model& m) {
             m.stages().baselines.push_back({Symptom::queue, 9.0, now});
         }},
        {"1 pod has waited 10 minutes for a node (pod unplaced: Unschedulable). If no node", 9,
         [](Model& m) {
             m.add_pod(
                 "unplaced",
                 R"({"phase":"Pending","conditions":[{"type":"PodScheduled","status":"False","reason":"Unschedulable"}]})");
         }},
    };
    return all;
}

TEST_CASE("conditions: a healthy model has none, also with a few late requests") {
    Model model;
    CHECK(model.conditions().empty());
    model.attain(0.985);
    CHECK(model.conditions().empty());
    model.attain(0.5);
    model.report.measured->requests = 4.0;
    CHECK(model.conditions().empty());
}

TEST_CASE("conditions: the line names each fault, and not the late requests that follow from it") {
    for (const Fault& fault : faults()) {
        for (const double attainment : {1.0, 0.9, 0.03}) {
            Model model;
            model.attain(attainment);
            fault.apply(model);
            CHECK_MESSAGE(model.line().find(fault.words) != std::string::npos, model.line());
        }
    }
}

TEST_CASE("conditions: of two faults, the line names the worse, and the list has both") {
    for (const Fault& worse : faults()) {
        for (const Fault& other : faults()) {
            if (other.harm <= worse.harm) continue;
            Model model;
            model.attain(0.03);
            other.apply(model);
            worse.apply(model);
            const bool is_silent = model.facts.silent_since.decode.has_value();
            if (is_silent && !model.facts.stuck.empty()) continue;  // it is the cause of the silence
            if (is_silent && worse.harm < 2) CHECK(model.conditions().front().severity == Severity::critical);
            CHECK_MESSAGE(model.line().find(worse.words) != std::string::npos, model.line());
            const auto has_words = [&](const Condition& one) {
                return one.text().find(other.words) != std::string::npos;
            };
            // An obstacle says more than that replicas are missing, and a maximum that is not reached is no
            // limit.
            const RoleWhy& why = model.report.why.role.decode.value();
            // One bad engine explains what scaling does not cure, and a stuck one outranks the silence.
            const bool is_guess =
                other.harm == 8 && (!model.facts.stuck.empty() || model.stages().slow_engine);
            if (why.ready == why.expected && !is_guess)
                CHECK_MESSAGE(std::ranges::any_of(model.conditions(), has_words), std::string{other.words});
        }
    }
}

TEST_CASE("conditions: late requests without a known cause take the line, and a notice does not") {
    Model model;
    model.facts.found.push_back(abort_condition("team", "deployment/chat", "vllm"));
    CHECK(model.line().empty());
    model.attain(0.03);
    model.report.recommended.decode = Replicas{4};
    CHECK(model.line().find("Scaling from") == std::string::npos);  // the proposal may be refused
    model.facts.shortfall.decode = {Replicas{2}, Replicas{4}, now};
    CHECK(model.line() == "Only 3% of the requests meet the latency targets. Scaling from 2 to 4 replicas.");
    CHECK(model.conditions().front().severity == Severity::critical);
}

TEST_CASE(
    "conditions: a pod that does not serve gets the words of Kubernetes, and a warning once it is overdue") {
    const std::vector<std::pair<std::string, std::string>> states{
        {R"({"phase":"Pending","containerStatuses":[{"state":{"waiting":{"reason":"Novel","message":"why"}}}]})",
         "Novel: why"},
        {R"({"phase":"Pending","initContainerStatuses":[{"name":"fetch","state":{"running":{}}}]})",
         "fetch still runs"},
        {R"({"phase":"Running","conditions":[{"type":"Ready","status":"False","reason":"ReadinessGatesNotReady"}]})",
         "ReadinessGatesNotReady"},
        {R"({"phase":"Unknown"})", "Unknown"}};
    for (const auto& [status, words] : states) {
        Model model;
        model.add_pod("p", status);
        CHECK(model.conditions(Seconds{1.0}).empty());
        CHECK(model.conditions(Seconds{100.0}).at(0).severity == Severity::notice);
        CHECK(model.conditions().at(0).severity == Severity::warning);
        CHECK(model.line().find(words) != std::string::npos);
    }
}

TEST_CASE("conditions: no scale-up is announced beside its refusal, or for a stuck engine") {
    Model model;
    model.attain(0.03);
    SUBCASE("refused") {
        model.report.recommended.decode = Replicas{4};
        model.facts.shortfall.decode = {Replicas{2}, Replicas{4}, now};
        model.facts.unapplied = {"4", now, 9, false, true, "403"};
    }
    SUBCASE("stuck") {
        model.report.why.role.decode->expected = Replicas{3};
        model.facts.stuck.push_back({Role::decode, "chat-1", Seconds{700.0}});
        model.stages().baselines.push_back({Symptom::late_requests, 0.3, now});
    }
    const Conditions all = model.conditions();
    REQUIRE(all.size() == 2);
    CHECK(all.back().text() == "Only 3% of the requests meet the latency targets.");
}

TEST_CASE("conditions: replicas that no scheduler has started are not lost") {
    Model model;
    model.report.why.role.decode->unavailable = Replicas{3};
    model.facts.unapplied = {.counts = "5", .since = now - Seconds{40.0}, .is_open = true};
    CHECK(model.line().starts_with("The decision for 5 replicas has not been acknowledged"));
}

TEST_CASE("conditions: an overloaded model does not show what an idle replica takes") {
    Model model;
    model.report.best_reachable_itl = Millis{221.0};
    model.stages().demand.load = 4.0;
    CHECK(model.conditions().empty());
    model.stages().demand.load = 1.0;
    CHECK(model.line().starts_with("Even an idle replica"));
}

TEST_CASE("conditions: a pod that has served, or has lost its node, does not start") {
    Model model;
    model.add_pod("p", R"({"phase":"Running","conditions":[{"type":"Ready","status":"True"}]})");
    PodWaits waits;
    const auto line_after_serving_for = [&](Seconds time) {
        waits.update(model.pods, now - Seconds{20.0} - time);
        model.pods.front().serves = false;
        waits.update(model.pods, now - Seconds{20.0});
        return waits.conditions(model.pods, now, {"team", Seconds{300.0}, Seconds{60.0}}).at(0).message;
    };
    SUBCASE("it only lacks a probe") {
        CHECK(line_after_serving_for(Seconds{2.0}).starts_with("Waiting for 1 pod"));
    }
    SUBCASE("it has died") {
        CHECK(line_after_serving_for(Seconds{60.0}).starts_with("1 pod stopped serving 20 seconds ago"));
    }
    SUBCASE("its node has died") {
        model.add_pod(
            "q",
            R"({"conditions":[{"type":"Ready","status":"False"},{"type":"ContainersReady","status":"True"}]})");
        CHECK(model.line().starts_with("1 pod is on a node that is not ready (pod q, node n)"));
    }
}

TEST_CASE("conditions: a limit comes before a lost pod that it keeps from being replaced") {
    const auto first = [](ConditionType limit, const char* subject) {
        return ranked({{ConditionType::pod_fails, "A pod fails.", "", subject}, {limit, "Limited."}})
            .front()
            .type;
    };
    for (const ConditionType limit :
         {ConditionType::paused, ConditionType::gpu_budget, ConditionType::maximum_reached}) {
        CHECK(first(limit, lost_node) == limit);
        CHECK(first(limit, "stopped") == ConditionType::pod_fails);
    }
    CHECK(first(ConditionType::gpu_reserve, lost_node) == ConditionType::pod_fails);
}

TEST_CASE("conditions: a failed pod is a cause only if the kubelet gives a reason, and only for a while") {
    const auto failed = [](const std::string& status) {
        return wire::parse_failed_pod(
            R"({"metadata":{"name":"p","creationTimestamp":"1970-01-01T00:00:00Z"},"status":)" + status +
            "}");
    };
    CHECK(!failed(R"({"phase":"Failed"})"));
    CHECK(!failed_pod_condition(failed(R"({"phase":"Failed","reason":"Evicted"})").value(), now));
    const auto recent = failed(
        R"({"phase":"Failed","reason":"Evicted","conditions":[{"lastTransitionTime":"1970-01-01T02:46:00Z"}]})");
    CHECK(failed_pod_condition(recent.value(), now).value().message.ends_with("pod p (Evicted)."));
}

TEST_CASE("conditions: an attainment that a router hides is not taken for a good one") {
    Model model;
    model.stages().capacity.attainment_source = AttainmentSource::unknown;
    CHECK(model.line().find("traffic.scrape_urls") != std::string::npos);
}

TEST_CASE("conditions: the maximum is named only while its replicas serve, whatever the last tick's reason") {
    Model model;
    RoleWhy& why = model.report.why.role.decode.value();
    why.maximum = Replicas{2};
    model.stages().recommend.replicas = Replicas{5};
    CHECK(model.line().starts_with("Limited to 2 replicas"));
    why.ready = Replicas{1};
    model.hold(Reason::maximum_applied);
    CHECK(model.line().empty());
}

TEST_CASE("conditions: a decision without an answer comes before the late requests") {
    Model model;
    model.facts.startup = Seconds{300.0};
    model.facts.unapplied = {.counts = "3", .since = now - Seconds{40.0}, .is_open = true};
    CHECK(model.conditions().at(0).severity == Severity::notice);
    model.attain(0.0);
    CHECK(model.line() == "The decision for 3 replicas has not been acknowledged for 40 seconds.");
}

TEST_CASE("conditions: each hold that refuses a scale-up has one") {
    for (const Reason reason : {Reason::budget_capped, Reason::store_unavailable, Reason::fleet_not_ready,
                                Reason::decision_refused}) {
        Model model;
        model.hold(reason);
        CHECK(model.conditions().at(0).severity != Severity::notice);
    }
}

TEST_CASE("conditions: text from outside is printable and bounded") {
    Model model;
    model.facts.scrape_error = "\x1b[2J\n" + std::string(100'000, 'x');
    CHECK(model.line().find("...") == Condition::longest_message);
    CHECK(model.line().find_first_of("\x1b\n") == std::string::npos);
}

TEST_CASE("conditions: only vLLM without a hook or a shutdown timeout is known to abort requests") {
    const auto aborting = [](const std::string& container) {
        return wire::parse_pod(R"({"spec":{"containers":[{"name":"c",)" + container + "}]}}")
            .value()
            .aborting_container;
    };
    CHECK(aborting(R"("image":"vllm/vllm-openai")") == "c");
    CHECK(aborting(R"("image":"own","command":["vllm","serve","--shutdown-timeout=0"])") == "c");
    CHECK(aborting(R"("image":"vllm/vllm-openai","args":["--shutdown-timeout","60"])").empty());
    CHECK(aborting(R"("image":"vllm/vllm-openai","lifecycle":{"preStop":{"sleep":{"seconds":60}}})").empty());
    CHECK(aborting(R"("image":"vllm-runtime","command":["python3","-m","dynamo.vllm"])").empty());
    CHECK(aborting(R"("image":"lmsysorg/sglang")").empty());
}

}  // namespace
}  // namespace dynaplan::explain::conditions_test
