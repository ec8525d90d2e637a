// The records of all known models, and what concerns more than one of them: who fits beside whom, who has a
// part of the budget, and who is gone. model_record.hpp has the life of one model.
//
// Nothing here does I/O or reads a clock. The loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "app/models/desired_models.hpp"
#include "app/models/model_record.hpp"

namespace dynaplan::app {

class ModelTable {
public:
    using Records = std::map<std::string, ModelRecord, std::less<>>;

    // `budget`: of the file that the process has started with.
    explicit ModelTable(const DeploymentShare& budget) : budget_{budget}, file_budget_{budget} {}

    // The entries of the start, and the records of the previous process.
    void begin(const std::vector<DesiredModel>& entries, std::vector<ModelRecord> stored, TimePoint now);
    // Takes each desired model that fits beside the others. One that runs wins every conflict.
    void take(const DesiredModels&, TimePoint now);
    // The next take() undoes the changes that were made over HTTP, and retries every failure.
    void reapply_all() { must_reapply_ = true; }

    // The record's next step, unless another model holds one of its places. That counts as a failure, or as a
    // reason to wait if the other is about to leave.
    struct Turn {
        NextStep next{};
        bool waits = false;
    };
    [[nodiscard]] Turn turn_of(ModelRecord&, TimePoint now);
    // Takes the GPUs that a check has found. Returns why the version does not fit with them; empty if it
    // does.
    [[nodiscard]] std::string learn_gpus(ModelRecord&, const ModelVersion&, WorkloadGpus);
    void forget(const std::string& name) { records_.erase(name); }

    // In force, or to be put in force after take().
    [[nodiscard]] const DeploymentShare& budget() const { return budget_; }
    // After a change over HTTP. Returns whether it is one.
    bool note_budget(std::int64_t least, std::int64_t most);
    // The models that have a part of it: the entries of the file, and then the labelled models.
    [[nodiscard]] std::vector<const ModelRecord*> seated() const;

    [[nodiscard]] Records& records() { return records_; }
    [[nodiscard]] const Records& records() const { return records_; }
    [[nodiscard]] ModelRecord* find(std::string_view name);
    [[nodiscard]] const ModelRecord* find(std::string_view name) const;
    // Of the file as a whole.
    [[nodiscard]] const std::vector<std::string>& problems() const { return problems_; }
    // The entries of the file that are not in force, with the causes.
    [[nodiscard]] Refusals refused_entries() const;
    // Why the file is not in force for the named model, or without a name for any; empty if it is.
    [[nodiscard]] std::string config_problem(const std::string& name) const;
    [[nodiscard]] bool file_is_in_force() const;
    // Their models are not known yet.
    [[nodiscard]] const std::set<std::string>& unread_namespaces() const { return unread_; }
    void await(std::set<std::string> namespaces) { unread_ = std::move(namespaces); }
    // A model has changed while the last list was made, so it needs a new one.
    [[nodiscard]] bool has_skipped() const { return has_skipped_; }

private:
    [[nodiscard]] std::string conflict_of(const DeploymentShare&, const ModelRecord* changed = nullptr,
                                          const ModelVersion* version = nullptr) const;
    void remove_absent(const DesiredModels&, TimePoint now);
    void admit(const std::vector<ModelRecord*>& pending, const std::optional<DeploymentShare>& of_file);

    Records records_;
    DeploymentShare budget_;
    DeploymentShare file_budget_;  // while the file does not change it, the budget in force stays
    std::vector<std::string> problems_;
    std::set<std::string> unread_;
    std::int64_t last_order_ = 0;
    bool must_reapply_ = false;
    bool has_skipped_ = false;
};

}  // namespace dynaplan::app
