// Turns a deployment's rates into the samples of its ledger, and has them written beside the loop.
//
// A standby counts too, but writes late. On a shared volume the leader's samples therefore come first, and
// the standby's fill the time of a failover. The loop's thread.
#pragma once

#include <deque>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "app/usage/ledger_file.hpp"

namespace dynaplan::app {

class UsageMeter {
public:
    using Post = std::function<void(std::function<void()>)>;
    static constexpr std::size_t most_gpu_changes = 256;
    static constexpr double write_interval_s = 10.0;
    static constexpr double standby_delay_s = 3 * write_interval_s;
    struct Parts {
        Post to_disk;  // the one thread that uses ledgers
        Post to_loop;  // from any thread; the task is dropped once the meter is gone
        std::function<void(bool warning, const std::string&)> log;
    };
    UsageMeter(const std::optional<std::string>& path, Parts);

    struct Moment {
        double steady_s = 0.0;
        double unix_s = 0.0;
    };
    // Call about once a second, and after a change of the fleet.
    void observe(Moment, const std::optional<ledger::Rates>&, bool leading);
    // They are written with the next observation.
    void note(const std::vector<ledger::PastDecision>&);
    // The setting `baseline`, which must be valid.
    void state_baseline(const std::optional<std::string>&, Mode);
    void state_namespace(const std::string& name) {
        parts_.to_disk([ledger = ledger_, name] { ledger->state_namespace(name); });
    }
    // Before the first observation, and after the flush() of the earlier meter.
    void continue_from(const std::shared_ptr<const LedgerFile>& earlier) {
        parts_.to_disk([ledger = ledger_, earlier] { ledger->adopt(*earlier); });
    }
    // Writes all that was observed. The future is ready when that is done.
    std::future<void> flush();
    // Writes what need not wait for the leader.
    void write_due(bool leading);

    [[nodiscard]] const std::optional<ledger::Rates>& rates() const { return rates_; }
    // Since the start of the process.
    [[nodiscard]] const ledger::Totals& totals() const { return totals_; }
    // Summed on their own, because rounding lets a difference of two totals fall.
    [[nodiscard]] double missed_requests() const { return missed_requests_; }
    [[nodiscard]] double unjudged_requests() const { return unjudged_requests_; }
    // Of the last day, and at most a few minutes old.
    [[nodiscard]] const estimate::Summary& last_day() const { return last_day_; }
    // Why the ledger cannot be written; empty if it can.
    [[nodiscard]] const std::string& trouble() const { return trouble_; }
    // The recent changes of the GPUs in use, with their Unix times.
    [[nodiscard]] const std::deque<std::pair<double, double>>& gpu_changes() const { return gpu_changes_; }
    // For the disk's thread only.
    [[nodiscard]] std::shared_ptr<const LedgerFile> ledger() const { return ledger_; }

private:
    void count_until(Moment);
    std::future<void> write(std::size_t samples);
    void summarize_last_day(double unix_s);

    Parts parts_;
    std::shared_ptr<LedgerFile> ledger_;
    std::optional<ledger::Rates> rates_;
    Moment last_;
    bool counted_ = false;  // since the start
    std::vector<ledger::Sample> waiting_;
    std::vector<ledger::PastDecision> waiting_decisions_;
    double written_at_ = 0.0;
    int writes_ = 0;  // under way
    ledger::Totals totals_;
    double missed_requests_ = 0.0;
    double unjudged_requests_ = 0.0;
    estimate::Summary last_day_;
    std::optional<double> summarized_at_;
    std::string trouble_;
    std::deque<std::pair<double, double>> gpu_changes_;
};

}  // namespace dynaplan::app
