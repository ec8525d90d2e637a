// Makes one list of desired models from the entries of the file and the labelled workloads. The file wins
// over a label.
//
// It reads the file, but never asks the cluster. One thread at a time, and not the loop's.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "app/models/model_record.hpp"

namespace dynaplan::app {

using Refusals = std::map<std::string, std::string, std::less<>>;  // the cause, by deployment

// Which namespaces an absent workload is really absent from. The name "*" stands for all.
struct WatchedNamespaces {
    std::set<std::string> all{};
    std::set<std::string> unread{};

    [[nodiscard]] bool has(const std::string& name) const { return all.contains("*") || all.contains(name); }
    [[nodiscard]] bool awaits(const std::string& name) const {
        return unread.contains("*") || unread.contains(name);
    }
};

struct DesiredModels {
    std::vector<DesiredModel> models{};           // the entries of the file, and then the labelled models
    std::optional<DeploymentShare> budget{};      // of the file; empty if it has no valid one
    std::vector<std::string> problems{};          // of the file as a whole
    std::map<std::string, std::string> listed{};  // the labelled workloads that an entry scales, by key
    WatchedNamespaces namespaces{};
    std::optional<TimePoint> file_due{};  // when to read a file again that is held back
};

// Names the model and its workloads, without a version.
[[nodiscard]] DesiredModel desired_model_of(const LabelledModel&);

class DesiredModelReader {
public:
    // What the process has started with.
    struct Start {
        ConfigRequest request;
        std::vector<LoadedConfig> listed{};
        Refusals refused{};
        std::optional<ModelDefaults> defaults{};  // if models are discovered
        std::string home = "default";             // the planner's namespace
        SplitDocument document{};
    };
    struct Input {
        bool reads_file = false;
        std::vector<wire::ManagedWorkload> workloads{};
        WatchedNamespaces namespaces{};
        std::map<std::string, VersionPtr> last_run{};  // by model
        TimePoint now{};
    };

    explicit DesiredModelReader(Start);

    // The entries of the start, which run already.
    [[nodiscard]] const std::vector<DesiredModel>& entries() const { return entries_; }
    [[nodiscard]] DesiredModels read(Input);
    // The workloads with the annotations that last ran. They apply while newer ones are refused.
    [[nodiscard]] std::vector<wire::ManagedWorkload> accepted() const;
    void restore(const std::vector<wire::ManagedWorkload>& accepted);

private:
    struct Labelled;
    struct Made {
        LabelledModel model;
        Result<VersionPtr> version;
    };
    [[nodiscard]] DesiredModel entry_of(LoadedConfig) const;
    [[nodiscard]] std::vector<std::string> objects_of(const LoadedConfig&) const;
    void read_file(TimePoint now);
    [[nodiscard]] std::string lost_limit_of(const LoadedDeployments&) const;
    void share_room(std::int64_t labelled_models);
    void take_defaults(const ModelDefaults&);
    void accept(const Input&);
    [[nodiscard]] std::vector<Labelled> labelled_models(const Input&, DesiredModels&) const;
    void limit(std::vector<Labelled>&) const;
    [[nodiscard]] Result<VersionPtr> version_of(const LabelledModel&, std::multimap<std::string, Made>& used);

    ConfigRequest request_;
    std::string home_;
    std::optional<LoadedConfig> process_;    // as the file last gave the settings of the process
    std::optional<ModelDefaults> defaults_;  // the last valid ones
    std::vector<DesiredModel> entries_;      // when the file could last be read
    SplitDocument document_;                 // likewise
    std::optional<DeploymentShare> budget_;
    std::vector<std::string> problems_;
    std::optional<TimePoint> file_due_;                      // while the file is held back
    std::map<std::string, wire::ManagedWorkload> accepted_;  // by key
    std::multimap<std::string, Made> made_;                  // by model, under the present defaults
};

}  // namespace dynaplan::app
