// Keeps the ledger of a process's nodes (proto/ledger.md), and has it written beside the loop.
//
// A standby writes late, as for a model's ledger. A first sample also fills the time of a restart. The loop's
// thread.
#pragma once

#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "app/usage/record_ring.hpp"
#include "app/usage/usage_meter.hpp"
#include "estimate/summary_json.hpp"
#include "ledger/node_hours.hpp"

namespace dynaplan::app {

// `journal_dir` is that of one deployment, or holds those of several.
[[nodiscard]] std::string node_ledger_path_of(const std::string& journal_dir, bool several);

// Calls block. One thread at a time.
class NodeLedger {
public:
    // Without a path, the hours stay in memory.
    explicit NodeLedger(const std::optional<std::string>& path);

    // Returns what went wrong, or nothing.
    [[nodiscard]] std::string add(const std::vector<ledger::NodeSample>&);
    [[nodiscard]] estimate::NodeExcerpt read(const estimate::Period&) const;

private:
    RecordRing<ledger::NodeHour> hours_;
    RecordRing<ledger::BillHour> bills_;
};

class NodeMeter {
public:
    NodeMeter(const std::optional<std::string>& path, UsageMeter::Parts);

    // Call about once a second. Without rates, no model's pods are known.
    void observe(UsageMeter::Moment, const std::optional<ledger::NodeRates>&, bool leading);
    // The future is ready when all that was observed is written.
    std::future<void> flush();
    // Writes what need not wait for the leader.
    void write_due();

    [[nodiscard]] const std::optional<ledger::NodeRates>& rates() const { return rates_; }
    // Since the start of the process.
    [[nodiscard]] const ledger::NodeTotals& totals() const { return totals_; }
    // For the disk's thread only.
    [[nodiscard]] std::shared_ptr<const NodeLedger> ledger() const { return ledger_; }

private:
    std::future<void> write(std::size_t samples);

    UsageMeter::Parts parts_;
    std::shared_ptr<NodeLedger> ledger_;
    std::optional<ledger::NodeRates> rates_;
    double observed_at_ = 0.0;
    double written_at_ = 0.0;
    std::size_t due_ = 0;  // the first samples of `waiting_`
    int writes_ = 0;       // under way
    std::vector<ledger::NodeSample> waiting_;
    ledger::NodeTotals totals_;
    std::string trouble_;
};

}  // namespace dynaplan::app
