// A process with several models whose steps take no time, and fail when a test says so.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "app/models/model_table.hpp"
#include "app/models/stored_models.hpp"
#include "support/temp_folder.hpp"

namespace dynaplan::app {

struct CheckResult {};

struct FakePlatform {
    using Annotations = std::map<std::string, std::string>;

    explicit FakePlatform(const std::string& settings = "", const std::string& namespaces = R"(["*"])") {
        configure(settings, namespaces);
        restart();
    }

    // Without namespaces, it discovers no models.
    void configure(const std::string& settings, const std::string& namespaces = R"(["*"])") {
        const std::string discovery =
            namespaces.empty() ? "" : R"("kubernetes.discover_namespaces": )" + namespaces + ',';
        request.config = folder / "config.json";
        support::write_bytes(folder / "config.json",
                             "{" + settings + discovery + R"("environment": "kubernetes"})");
    }
    wire::ManagedWorkload& label(const std::string& name, const Annotations& own = {},
                                 const std::string& name_space = "home") {
        wire::ManagedWorkload workload{"Deployment", name_space, name, name_space + name,
                                       std::to_string(10'000 + workloads.size())};
        workload.has_engine = true;
        workload.annotations = {{"dynaplan/ttft", "0.8s"}, {"dynaplan/itl", "40ms"}};
        for (const auto& [field, value] : own) workload.annotations["dynaplan/" + field] = value;
        return workloads.emplace_back(workload);
    }
    // A new process, with what the previous one has stored.
    void restart() {
        const LoadedDeployments file = load_deployments(request);
        REQUIRE_MESSAGE(file.ok(), (file.ok() ? "" : file.problems.front()));
        const auto& watched = file.first().config.kubernetes.discover_namespaces;
        namespaces.all = {watched.begin(), watched.end()};
        const std::string accepted = reader ? wire::accepted_workloads_json(reader->accepted()) : "";
        const std::string stored = stored_models_json(table.records());
        reader.emplace(
            DesiredModelReader::Start{request, file.list, {}, file.defaults, "home", file.document});
        reader->restore(wire::parse_accepted_workloads(accepted));
        table = ModelTable{*file.first().share};
        table.begin(reader->entries(), parse_stored_models(stored).value(), now);
    }

    void read() {
        DesiredModelReader::Input input{true, workloads, namespaces};
        input.now = now;
        for (const auto& [name, record] : table.records()) {
            if (record.last_run) input.last_run[name] = record.last_run;
        }
        const DesiredModels desired = reader->read(input);
        listed = desired.listed;
        table.take(desired, now);
    }
    // Takes the model's next step. Returns false if it has none.
    bool step(const std::string& name) {
        ModelRecord& one = record(name);
        const NextStep next = table.turn_of(one, now).next;
        ModelCandidate& candidate = candidate_of(one, next);
        if (next.step != ModelStep::none) steps[name].push_back(next.step);
        if (next.step == ModelStep::forget) {
            table.forget(name);
            return true;
        }
        const bool can_fail = next.step != ModelStep::none && next.step != ModelStep::stop;
        if (const auto failure = can_fail ? fails(next.step, *candidate.version) : std::nullopt) {
            note_failure(candidate, {*failure, false, next.step}, now, 0.0);
        } else if (next.step == ModelStep::check) {
            const std::string conflict = table.learn_gpus(one, *candidate.version, gpus);
            if (conflict.empty()) note_checked(candidate, std::make_shared<CheckResult>());
            if (!conflict.empty()) note_failure(candidate, {conflict, true}, now, 0.0);
        } else if (next.step == ModelStep::stop) {
            one.running.reset();
        } else if (can_fail) {
            note_running(one, VersionPtr{candidate.version}, now);
        }
        conclude(one, now);
        return next.step != ModelStep::none;
    }
    [[nodiscard]] std::vector<std::string> names() const {
        std::vector<std::string> all;
        for (const auto& [name, record] : table.records()) all.push_back(name);
        return all;
    }
    // Until nothing is left to do now. The second list stores the annotations that have begun to run.
    void settle() {
        for (int lists = 0; lists < 2; ++lists) {
            read();
            bool stepped = true;
            for (int turns = 0; stepped; ++turns) {
                REQUIRE(turns < 20);
                stepped = false;
                for (const std::string& name : names()) stepped = step(name) || stepped;
            }
        }
    }
    void wait(double seconds) {
        now += Seconds{seconds};
        settle();
    }

    ModelRecord& record(const std::string& name) {
        REQUIRE_MESSAGE(table.find(name) != nullptr, name);
        return *table.find(name);
    }
    [[nodiscard]] std::string state(const std::string& name) {
        return std::string{to_string(record(name).state)};
    }
    [[nodiscard]] bool runs(const std::string& name) const {
        return table.find(name) != nullptr && table.find(name)->running != nullptr;
    }
    [[nodiscard]] std::size_t running() const {
        return static_cast<std::size_t>(
            std::ranges::count_if(names(), [this](const auto& name) { return runs(name); }));
    }
    const AppConfig& config(const std::string& name) {
        REQUIRE_MESSAGE(runs(name), record(name).verdict.message);
        return record(name).running->loaded.config;
    }
    void check_told(const std::string& name, const std::string& reason, const std::string& words) {
        const ModelVerdict& verdict = record(name).verdict;
        CHECK(verdict.reason == reason);
        CHECK(verdict.is_final);
        CHECK_MESSAGE(verdict.message.find(words) != std::string::npos, verdict.message);
    }

    support::TempFolder folder;
    ConfigRequest request;
    std::vector<wire::ManagedWorkload> workloads;
    WatchedNamespaces namespaces;
    WorkloadGpus gpus;  // that each check finds
    // The cause, if the step is to fail.
    std::function<std::optional<std::string>(ModelStep, const ModelVersion&)> fails = [](auto, const auto&) {
        return std::nullopt;
    };
    TimePoint now = at_seconds(1e9);

    std::optional<DesiredModelReader> reader;
    ModelTable table{{}};
    std::map<std::string, std::string> listed;
    std::map<std::string, std::vector<ModelStep>> steps;
};

}  // namespace dynaplan::app
