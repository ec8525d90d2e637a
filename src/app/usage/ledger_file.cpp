#include "app/usage/ledger_file.hpp"

#include <algorithm>
#include <cmath>
#include <filesystem>

#include <sys/stat.h>
#include <unistd.h>

#include "backtest/history_record.hpp"
#include "estimate/earlier_fleet.hpp"
#include "ledger/ledger_record.hpp"

namespace dynaplan::app {

namespace {

constexpr RecordRing<ledger::Hour>::Format ledger_format{ledger::encode_record, ledger::decode_record,
                                                         ledger::ledger_records, ledger::ledger_records};
constexpr RecordRing<backtest::Block>::Format history_format{
    backtest::encode_record, backtest::decode_record, backtest::history_days* backtest::blocks_per_day,
    backtest::blocks_per_day + backtest::blocks_per_day / 12, backtest::blocks_per_day / 24};
constexpr RecordRing<ledger::DecisionBlock>::Format decisions_format{
    ledger::encode_decisions, ledger::decode_decisions, history_format.records, history_format.kept_in_memory,
    history_format.per_hour};

constexpr RecordRing<ledger::NamespaceRecord>::Format namespace_format{
    ledger::encode_namespace, ledger::decode_namespace, 1, 1, 1, ledger::ledger_records + 1};

std::int64_t last_block_of(const ledger::TimeRange& range) {
    return backtest::block_of(std::nextafter(range.to, 0.0));
}

std::optional<std::string> path_beside(const std::optional<std::string>& ledger, const char* extension) {
    if (!ledger) return std::nullopt;
    return ledger->substr(0, ledger->rfind(".ledger")) + extension;
}

}  // namespace

std::string ledger_path_of(const std::string& journal_dir) {
    std::error_code error;
    const std::filesystem::path folder =
        (std::filesystem::absolute(journal_dir, error) / "").lexically_normal().parent_path();
    std::string beside = folder.string() + ".ledger";
    std::string within = folder / ".ledger";
    if (std::filesystem::exists(within, error)) return within;
    if (std::filesystem::exists(beside, error)) return beside;
    if (!std::filesystem::exists(folder, error)) return beside;  // it is about to be created there
    struct stat own {};
    struct stat parent {};
    const bool usable = ::stat(folder.c_str(), &own) == 0 &&
                        ::stat(folder.parent_path().c_str(), &parent) == 0 && own.st_dev == parent.st_dev &&
                        ::access(folder.parent_path().c_str(), W_OK) == 0;
    return usable ? beside : within;
}

LedgerFile::LedgerFile(const std::optional<std::string>& path)
    : hours_{path, ledger_format},
      history_{path_beside(path, ".load"), history_format},
      decisions_{path_beside(path, ".decided"), decisions_format},
      slot_{path},
      stored_namespace_{path, namespace_format} {}

void LedgerFile::state_baseline(const ledger::Baseline& stated) {
    stated_ = stated;
    baselines_kept_at_.reset();
}

std::optional<ledger::EarlierFleet> LedgerFile::find_earlier_fleet(double until) const {
    std::vector<std::string> unheard;  // a period that has these hours gets their warnings
    const std::int64_t last = ledger::hour_of(until);
    const std::int64_t first =
        std::max<std::int64_t>(0, last - history_format.records / history_format.per_hour);
    ledger::Hours hours = hours_.read(first, last, "", unheard);
    const std::optional<std::int64_t> takeover = estimate::takeover_hour(hours);
    if (!takeover) return std::nullopt;
    hours.erase(hours.upper_bound(*takeover), hours.end());
    const ledger::TimeRange range{static_cast<double>(hours.begin()->first) * ledger::hour_s,
                                  static_cast<double>(*takeover + 1) * ledger::hour_s};
    const ledger::EarlierFleet fleet =
        estimate::earlier_fleet_of(std::move(hours), read_load(range, unheard));
    // The ledger is longer than the load history, and can show that the planner had scaled before.
    const bool is_first =
        fleet.seconds <= 0.0 || !estimate::takeover_hour(hours_.read(0, first - 1, "", unheard));
    return is_first ? fleet : ledger::EarlierFleet{};
}

void LedgerFile::complete(ledger::KnownBaselines& known, std::optional<double> until) const {
    if (!known.earlier) known.earlier = earlier_;
    if (!known.earlier && until) known.earlier = find_earlier_fleet(*until);
    known.stated = stated_.value_or(known.stated);
}

std::string LedgerFile::keep_baselines(const ledger::Sample& last) {
    constexpr double interval_s = 300.0;
    if (baselines_kept_at_ && std::abs(last.to - *baselines_kept_at_) < interval_s) return {};
    std::string trouble = slot_.update([&](ledger::KnownBaselines& known) {
        complete(known, last.to);
        earlier_ = known.earlier;
    });
    if (trouble.empty() && !name_space_.empty()) {
        trouble = stored_namespace_.update([&](auto& records, const auto&) {
            records[0] = {0, last.to, name_space_};
        });
    }
    if (trouble.empty()) baselines_kept_at_ = last.to;
    return trouble;
}

std::string LedgerFile::add_decisions(std::span<const ledger::PastDecision> decisions) {
    if (decisions.empty() && !decisions_.has_unwritten()) return {};
    return decisions_.update([&](ledger::DecisionHistory& history, const auto& load) {
        for (const ledger::PastDecision& decision : decisions) {
            const std::int64_t block = backtest::block_of(decision.unix_s());
            load(block, block);
            ledger::record(history, decision);
        }
    });
}

std::string LedgerFile::add(std::span<const ledger::Sample> samples,
                            std::span<const ledger::PastDecision> decisions) {
    const std::string of_hours = hours_.update([&](ledger::Hours& hours, const auto& load) {
        for (const ledger::Sample& sample : samples) {
            const double from =
                std::max(0.0, sample.from - (sample.follows_restart ? ledger::longest_restart_s : 0.0));
            load(ledger::hour_of(from), ledger::hour_of(sample.to));
            ledger::record(hours, sample);
        }
    });
    const std::string of_history = history_.update([&](backtest::History& history, const auto& load) {
        for (const ledger::Sample& sample : samples) {
            load(backtest::block_of(sample.from), backtest::block_of(sample.to));
            ledger::record(history, sample);
        }
    });
    const std::string of_decisions = add_decisions(decisions);
    const std::string of_baselines = samples.empty() ? "" : keep_baselines(samples.back());
    for (const std::string& trouble : {of_hours, of_history, of_decisions, of_baselines}) {
        if (!trouble.empty())
            return trouble + "; new hours stay in memory until it can be written, and a restart loses them";
    }
    return {};
}

estimate::Excerpt LedgerFile::read(const estimate::Period& period) const {
    estimate::Excerpt excerpt;
    if (!hours_.has_file())
        excerpt.warnings.emplace_back(
            "there is no journal, so the ledger begins anew with each start; set journal.dir to a writable "
            "folder");
    excerpt.hours = hours_.read(period.first_hour, period.last_hour(), "no data for", excerpt.warnings);
    excerpt.history =
        read_load({static_cast<double>(period.first_hour) * ledger::hour_s, period.end}, excerpt.warnings);
    excerpt.baselines = slot_.read(excerpt.warnings);
    std::vector<std::string> unheard;  // the next write replaces a damaged record
    excerpt.name_space =
        name_space_.empty() ? stored_namespace_.read(0, 0, "", unheard)[0].name : name_space_;
    const bool scaled = std::ranges::any_of(excerpt.hours, [](const auto& entry) {
        return !entry.second.role.prefill.need.empty() || !entry.second.role.decode.need.empty();
    });
    complete(excerpt.baselines, scaled ? std::optional{period.end} : std::nullopt);
    return excerpt;
}

backtest::History LedgerFile::read_load(const ledger::TimeRange& range,
                                        std::vector<std::string>& warnings) const {
    return history_.read(backtest::block_of(range.from), last_block_of(range), "no load history in at least",
                         warnings);
}

ledger::DecisionHistory LedgerFile::read_decisions(const ledger::TimeRange& range,
                                                   std::vector<std::string>& warnings) const {
    if (!decisions_.has_file())
        warnings.emplace_back(
            "there is no journal, so the history covers about a day, and a restart loses it; set journal.dir "
            "to a writable folder");
    return decisions_.read(backtest::block_of(range.from), last_block_of(range),
                           "decisions may be missing in at least", warnings);
}

}  // namespace dynaplan::app
