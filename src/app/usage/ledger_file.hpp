// A deployment's ledger, load history and decision history on disk (proto/ledger.md). Calls block. One thread
// at a time.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "app/usage/baseline_slot.hpp"
#include "app/usage/record_ring.hpp"
#include "estimate/summary_json.hpp"
#include "ledger/decision_history.hpp"
#include "ledger/namespace_record.hpp"

namespace dynaplan::app {

// Beside the journal's directory, so that it outlasts an emptied journal. If that directory is the root of a
// volume, or its parent is not writable, the ledger is a hidden file within it.
[[nodiscard]] std::string ledger_path_of(const std::string& journal_dir);

class LedgerFile {
public:
    // Without a path, the hours stay in memory.
    explicit LedgerFile(const std::optional<std::string>& path);

    // Returns what went wrong, or nothing. Hours that cannot be written stay in memory until they can.
    [[nodiscard]] std::string add(std::span<const ledger::Sample>, std::span<const ledger::PastDecision>);
    // Takes what the ledger of the model's previous planner had only in memory.
    void adopt(const LedgerFile& earlier) {
        hours_.adopt(earlier.hours_);
        history_.adopt(earlier.history_);
        decisions_.adopt(earlier.decisions_);
    }
    // The configuration's baseline, which may be empty. It replaces the stored one.
    void state_baseline(const ledger::Baseline&);
    // It is stored with the next samples.
    void state_namespace(std::string name) { name_space_ = std::move(name); }
    [[nodiscard]] estimate::Excerpt read(const estimate::Period&) const;
    // These return the blocks that overlap the range, and add to `warnings`.
    [[nodiscard]] backtest::History read_load(const ledger::TimeRange&,
                                              std::vector<std::string>& warnings) const;
    [[nodiscard]] ledger::DecisionHistory read_decisions(const ledger::TimeRange&,
                                                         std::vector<std::string>& warnings) const;

private:
    [[nodiscard]] std::string add_decisions(std::span<const ledger::PastDecision>);
    [[nodiscard]] std::string keep_baselines(const ledger::Sample& last);
    // Adds what this process knows to the stored baselines. With `until`, it also looks for a takeover before
    // that time.
    void complete(ledger::KnownBaselines&, std::optional<double> until) const;
    [[nodiscard]] std::optional<ledger::EarlierFleet> find_earlier_fleet(double until) const;

    RecordRing<ledger::Hour> hours_;
    RecordRing<backtest::Block> history_;
    RecordRing<ledger::DecisionBlock> decisions_;
    BaselineSlot slot_;
    RecordRing<ledger::NamespaceRecord> stored_namespace_;
    std::string name_space_;
    std::optional<ledger::EarlierFleet> earlier_;
    std::optional<ledger::Baseline> stated_;  // empty in a process that only reads
    std::optional<double> baselines_kept_at_;
};

}  // namespace dynaplan::app
