// A deployment's ledger and load history on disk (proto/ledger.md). Calls block. One thread at a time.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "app/usage/record_ring.hpp"
#include "usage/summary_json.hpp"

namespace dynaplan::app {

// Beside the journal's directory, so that it outlasts an emptied journal. If that directory is the root of a
// volume, or its parent is not writable, the ledger is a hidden file within it.
[[nodiscard]] std::string ledger_path_of(const std::string& journal_dir);

class LedgerFile {
public:
    // Without a path, the hours stay in memory.
    explicit LedgerFile(const std::optional<std::string>& path);

    // Returns what went wrong, or nothing. Hours that cannot be written stay in memory until they can.
    [[nodiscard]] std::string add(std::span<const usage::Sample>);
    [[nodiscard]] usage::Excerpt read(const usage::Period&) const;

private:
    RecordRing<usage::Hour> hours_;
    RecordRing<backtest::Block> history_;
};

}  // namespace dynaplan::app
