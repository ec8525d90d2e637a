#include "replay/budget_player.hpp"

#include <utility>

#include "budget/call.hpp"
#include "core/plural.hpp"
#include "wire/journal/journal_reader.hpp"

namespace dynaplan::replay {

namespace {

std::string at_offset(std::size_t offset) { return "offset " + std::to_string(offset) + ": "; }

}  // namespace

bool is_budget_journal(std::string_view segment) {
    const auto reader = wire::JournalReader::open(segment);
    return reader && reader->header().config_json.starts_with(R"({"shared_budget":)");
}

std::vector<std::string> BudgetPlayer::take_remarks() { return std::exchange(remarks_, {}); }

Result<void> BudgetPlayer::play(std::string_view segment, const std::function<void(std::size_t)>& on_offset) {
    auto reader = wire::JournalReader::open(segment);
    if (!reader) return tl::unexpected{reader.error()};
    // A gap: the state at a restart is not the one at the end of the last life.
    const std::uint64_t number = reader->header().segment;
    if (last_segment_ && number != *last_segment_ + 1) arbiter_.reset();
    last_segment_ = number;
    Event none;
    while (!difference_) {
        const auto item = reader->next(none);
        if (!item) return tl::unexpected{item.error()};
        if (on_offset) on_offset(item->offset);
        Result<void> taken;
        switch (item->kind) {
            case wire::JournalItemKind::checkpoint:
                taken = take_state(item->planner_state, item->offset);
                break;
            case wire::JournalItemKind::note:
                if (item->note == wire::JournalNote::budget_call) {
                    taken = take_call(item->text, item->offset);
                } else if (item->note == wire::JournalNote::dropped) {
                    remarks_.push_back(
                        at_offset(item->offset) + pluralized(item->count, "call") +
                        " missing from the journal; skipping comparison until the next checkpoint");
                    arbiter_.reset();
                }
                break;
            case wire::JournalItemKind::effect: take_line(item->text, item->offset); break;
            case wire::JournalItemKind::event:
                return failure(at_offset(item->offset) + "unexpected planner event in a budget journal");
            case wire::JournalItemKind::torn_tail:
                remarks_.push_back(at_offset(item->offset) + "torn tail, " + std::string{item->text});
                arbiter_.reset();
                return {};
            case wire::JournalItemKind::end: expect_none(item->offset); return {};
        }
        if (!taken) return taken;
    }
    return {};
}

void BudgetPlayer::expect_none(std::size_t offset) {
    if (arbiter_ && next_line_ < lines_.size()) differ({offset, at_, {}, lines_[next_line_]});
}

void BudgetPlayer::differ(Difference difference) {
    constexpr std::uint64_t most_listed = 20;
    if (!other_rules_) {
        difference_ = std::move(difference);
    } else if (++changed_ <= most_listed) {
        const auto shown = [](const std::string& line) { return line.empty() ? "nothing" : line; };
        remarks_.push_back(at_offset(difference.offset) + "an earlier release wrote " +
                           shown(difference.recorded) + ", and this one would write " +
                           shown(difference.replayed) +
                           (changed_ == most_listed ? "; later differences are not listed" : ""));
    }
}

Result<void> BudgetPlayer::take_state(std::string_view state, std::size_t offset) {
    expect_none(offset);
    if (difference_) return {};
    const bool comparable =
        !std::exchange(other_rules_, budget::Arbiter::has_other_rules(state)) && !other_rules_;
    auto loaded = budget::Arbiter::load(state);
    if (!loaded) return failure(at_offset(offset) + loaded.error().message);
    // An earlier release may have stored fewer fields.
    if (arbiter_ && comparable && arbiter_->save() != loaded->save()) {
        difference_ = Difference{offset, at_, "a checkpoint with a different state",
                                 "the state after replaying the calls"};
        return {};
    }
    arbiter_.emplace(std::move(*loaded));
    lines_.clear();
    next_line_ = 0;
    return {};
}

Result<void> BudgetPlayer::take_call(std::string_view bytes, std::size_t offset) {
    expect_none(offset);
    if (difference_ || !arbiter_) return {};
    const auto call = budget::call_of(bytes);
    if (!call) return failure(at_offset(offset) + call.error().message);
    at_ = call->at;
    lines_ = budget::take(*arbiter_, *call).lines;
    next_line_ = 0;
    ++calls_;
    return {};
}

void BudgetPlayer::take_line(std::string_view line, std::size_t offset) {
    if (!arbiter_) return;
    const std::string ours = next_line_ < lines_.size() ? lines_[next_line_] : std::string{};
    ++next_line_;
    if (ours != line) return differ({offset, at_, std::string{line}, ours});
    ++verified_;
}

}  // namespace dynaplan::replay
