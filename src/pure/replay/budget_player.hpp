// Verifies the journal of a shared budget: loads the arbiter's state at a segment's checkpoint, makes the
// recorded calls again, and compares what it answers with the recorded lines, byte for byte.
// A release with other rules wrote lines that may differ now. Those are remarks.
//
// Such a journal has the same segments as a planner's (proto/journal.md); its calls are notes.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "budget/arbiter.hpp"

namespace dynaplan::replay {

// Whether a segment is one of these.
[[nodiscard]] bool is_budget_journal(std::string_view segment);

class BudgetPlayer {
public:
    struct Difference {
        std::size_t offset = 0;
        TimePoint at{};        // of the call
        std::string recorded;  // empty: nothing was recorded
        std::string replayed;  // empty: the arbiter said nothing more
    };
    // Plays a whole segment. An error says what is wrong with it; a difference ends the replay.
    // `on_offset` receives the offset of each record.
    Result<void> play(std::string_view segment, const std::function<void(std::size_t)>& on_offset = {});

    [[nodiscard]] const std::optional<Difference>& difference() const { return difference_; }
    [[nodiscard]] std::uint64_t lines_verified() const { return verified_; }
    [[nodiscard]] std::uint64_t calls() const { return calls_; }
    [[nodiscard]] std::vector<std::string> take_remarks();

private:
    Result<void> take_call(std::string_view bytes, std::size_t offset);
    void take_line(std::string_view line, std::size_t offset);
    Result<void> take_state(std::string_view state, std::size_t offset);
    // A line that the arbiter said and the journal does not have.
    void expect_none(std::size_t offset);
    void differ(Difference);

    std::optional<budget::Arbiter> arbiter_;
    std::optional<std::uint64_t> last_segment_;
    TimePoint at_{};
    std::vector<std::string> lines_;  // of the last call
    std::size_t next_line_ = 0;
    std::optional<Difference> difference_;
    bool other_rules_ = false;
    std::uint64_t changed_ = 0;
    std::uint64_t verified_ = 0;
    std::uint64_t calls_ = 0;
    std::vector<std::string> remarks_;
};

}  // namespace dynaplan::replay
