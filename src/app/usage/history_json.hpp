// The answer of GET /v1/history: one deployment's decisions in a period, and the lines of its load history.
#pragma once

#include <cstddef>
#include <string>

#include "app/usage/ledger_file.hpp"
#include "ledger/time_range.hpp"

namespace dynaplan::app {

struct HistoryQuery {
    static constexpr std::size_t most_decisions = 100'000;

    ledger::TimeRange range{};
    double now = 0.0;
    bool lines = false;
    std::size_t limit = most_decisions;  // the newest are listed
};

// Reads the files, and so blocks.
[[nodiscard]] std::string history_json(const std::string& deployment, const LedgerFile&, const HistoryQuery&);

}  // namespace dynaplan::app
