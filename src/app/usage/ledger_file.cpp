#include "app/usage/ledger_file.hpp"

#include <algorithm>
#include <cmath>
#include <filesystem>

#include <sys/stat.h>
#include <unistd.h>

#include "backtest/history_record.hpp"
#include "usage/ledger_record.hpp"

namespace dynaplan::app {

namespace {

constexpr RecordRing<usage::Hour>::Format ledger_format{usage::encode_record, usage::decode_record,
                                                        usage::ledger_records, usage::ledger_records};
constexpr RecordRing<backtest::Block>::Format history_format{
    backtest::encode_record, backtest::decode_record, backtest::history_days* backtest::blocks_per_day,
    backtest::blocks_per_day + backtest::blocks_per_day / 12, backtest::blocks_per_day / 24};
constexpr RecordRing<usage::DecisionBlock>::Format decisions_format{
    usage::encode_decisions, usage::decode_decisions, history_format.records, history_format.kept_in_memory,
    history_format.per_hour};

std::int64_t last_block_of(const usage::TimeRange& range) {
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
      decisions_{path_beside(path, ".decided"), decisions_format} {}

std::string LedgerFile::add_decisions(std::span<const usage::PastDecision> decisions) {
    if (decisions.empty() && !decisions_.has_unwritten()) return {};
    return decisions_.update([&](usage::DecisionHistory& history, const auto& load) {
        for (const usage::PastDecision& decision : decisions) {
            const std::int64_t block = backtest::block_of(decision.unix_s());
            load(block, block);
            usage::record(history, decision);
        }
    });
}

std::string LedgerFile::add(std::span<const usage::Sample> samples,
                            std::span<const usage::PastDecision> decisions) {
    const std::string of_hours = hours_.update([&](usage::Hours& hours, const auto& load) {
        for (const usage::Sample& sample : samples) {
            const double from =
                std::max(0.0, sample.from - (sample.follows_restart ? usage::longest_restart_s : 0.0));
            load(usage::hour_of(from), usage::hour_of(sample.to));
            usage::record(hours, sample);
        }
    });
    const std::string of_history = history_.update([&](backtest::History& history, const auto& load) {
        for (const usage::Sample& sample : samples) {
            load(backtest::block_of(sample.from), backtest::block_of(sample.to));
            usage::record(history, sample);
        }
    });
    const std::string of_decisions = add_decisions(decisions);
    const std::string& trouble = !of_hours.empty()     ? of_hours
                                 : !of_history.empty() ? of_history
                                                       : of_decisions;
    return trouble.empty()
               ? ""
               : trouble + "; new hours stay in memory until it can be written, and a restart loses them";
}

usage::Excerpt LedgerFile::read(const usage::Period& period) const {
    usage::Excerpt excerpt;
    if (!hours_.has_file())
        excerpt.warnings.emplace_back("there is no journal.dir, so the ledger begins anew with each start");
    excerpt.hours = hours_.read(period.first_hour, period.last_hour(), "no data for", excerpt.warnings);
    excerpt.history =
        read_load({static_cast<double>(period.first_hour) * usage::hour_s, period.end}, excerpt.warnings);
    return excerpt;
}

backtest::History LedgerFile::read_load(const usage::TimeRange& range,
                                        std::vector<std::string>& warnings) const {
    return history_.read(backtest::block_of(range.from), last_block_of(range), "no load history in at least",
                         warnings);
}

usage::DecisionHistory LedgerFile::read_decisions(const usage::TimeRange& range,
                                                  std::vector<std::string>& warnings) const {
    if (!decisions_.has_file())
        warnings.emplace_back(
            "there is no journal.dir, so the history covers about a day, and a restart loses it");
    return decisions_.read(backtest::block_of(range.from), last_block_of(range),
                           "decisions may be missing in at least", warnings);
}

}  // namespace dynaplan::app
