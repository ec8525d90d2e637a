// The record of the known baselines, which follows the ring of a ledger (proto/ledger.md). Calls block.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "ledger/baseline.hpp"

namespace dynaplan::app {

class BaselineSlot {
public:
    // Without a path, nothing is stored.
    explicit BaselineSlot(std::optional<std::string> ledger_path) : path_{std::move(ledger_path)} {}

    // A record that cannot be read is empty, and adds to `warnings`.
    [[nodiscard]] ledger::KnownBaselines read(std::vector<std::string>& warnings) const;
    // Calls `change` under the ledger's lock, and stores what it changed. The record of a newer version
    // stays. Returns what went wrong, or nothing.
    [[nodiscard]] std::string update(const std::function<void(ledger::KnownBaselines&)>& change) const;

private:
    std::optional<std::string> path_;
};

}  // namespace dynaplan::app
