// Decides which labelled models run beside those of the file, and with which settings.
//
// The file wins over a label, and a model that runs wins over a new or changed one. A model whose annotations
// are refused keeps those that were last accepted. One thread at a time; the check of an entry may block.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "app/config/labels/annotations.hpp"

namespace dynaplan::app {

// What a model's team is told.
struct ModelVerdict {
    std::vector<std::string> workloads{};  // their keys
    std::string reason{};                  // of the Event
    std::string message{};
    bool awaits_engine = false;
    bool has_autoscaler = false;
    [[nodiscard]] bool is_warning() const { return reason == "Refused" || reason == "NoEngine"; }
};
using ModelVerdicts = std::map<std::string, ModelVerdict>;  // by model

class ModelReview {
public:
    // Checks an entry against the cluster before it starts or restarts, and adds to its problems. Returns
    // false if the API server gave no answer.
    using Check = std::function<bool(LoadedConfig&)>;
    struct Input {
        ConfigRequest request;
        ModelDefaults defaults;  // with the budget in force
        std::string home;        // the planner's namespace
        std::vector<wire::ManagedWorkload> workloads;
        bool has_read_all = true;            // otherwise, a workload that is absent may still be labelled
        std::vector<LoadedConfig> listed{};  // the entries of the file that run
        std::vector<LoadedConfig> also_listed{};  // and those that it names, even if they are refused
        std::vector<LoadedConfig> running{};      // the discovered ones
        Check check{};
    };
    struct Outcome {
        std::vector<LoadedConfig> list;  // the entries of the file, then the discovered ones
        ModelVerdicts verdicts;
        bool needs_retry = false;
    };

    explicit ModelReview(const std::vector<wire::ManagedWorkload>& accepted = {});

    [[nodiscard]] Outcome review(const Input&);
    // The workloads with the annotations that are in force.
    [[nodiscard]] std::vector<wire::ManagedWorkload> accepted() const;
    // The next review asks the cluster again about the models that failed their check.
    void forget_failures() { failures_.clear(); }
    [[nodiscard]] bool has_failures() const { return !failures_.empty(); }

private:
    class Round;
    struct Failure {
        LabelledModel model;
        std::string cause;
    };

    std::map<std::string, wire::ManagedWorkload> accepted_;  // by key
    std::map<std::string, Failure> failures_;                // by model
};

}  // namespace dynaplan::app
