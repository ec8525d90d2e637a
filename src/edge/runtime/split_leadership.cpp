#include "runtime/split_leadership.hpp"

#include <algorithm>
#include <utility>

namespace dynaplan::runtime {

namespace {

constexpr double wait_factor = 4.0;
constexpr double calm_waits = 2.0;  // a peer that hands deployments back has done so by then

bool is_elsewhere(Leader leader) { return leader == Leader::elsewhere; }

}  // namespace

void SplitLeadership::observe(std::vector<Leader> leaders, TimePoint now) {
    const std::vector<Leader> before = std::exchange(leaders_, std::move(leaders));
    if (std::ranges::equal(before, leaders_, {}, is_elsewhere, is_elsewhere)) return;
    if (std::ranges::none_of(before, is_elsewhere) && std::ranges::none_of(leaders_, is_elsewhere)) return;
    // Beside an unrelated leader, two processes hand the same deployments back and forth. That is one split.
    const bool is_new =
        before.size() != leaders_.size() || !moved_at_ || now - *moved_at_ > calm_waits * wait_;
    if (is_new) wait_ = first_wait;
    moved_at_ = now;
    paused_until_ = std::max(paused_until_, std::optional{now + (is_new ? growth_pause : first_wait)});
    if (candidate_) due_ = now + wait_;
}

void SplitLeadership::wake(TimePoint now) {
    if (!due_ || now < *due_) return;
    if (candidate_ && leads_fewer()) {
        candidate_ = false;
        due_ = now + handover_time;
        return;
    }
    if (!std::exchange(candidate_, true)) wait_ *= wait_factor;
    due_ = std::ranges::any_of(leaders_, is_elsewhere) ? std::optional{now + wait_} : std::nullopt;
}

// The last orders of another leader are known for sure only once its stores have been read here.
bool SplitLeadership::pauses_growth(TimePoint now) const {
    return paused_until_ && now < *paused_until_ &&
           std::ranges::any_of(leaders_, [](Leader leader) { return leader != Leader::here; });
}

// The first deployment with a leader breaks a tie.
bool SplitLeadership::leads_fewer() const {
    const auto here = std::ranges::count(leaders_, Leader::here);
    const auto elsewhere = std::ranges::count(leaders_, Leader::elsewhere);
    if (here == 0 || here != elsewhere) return here > 0 && here < elsewhere;
    return std::ranges::find(leaders_, Leader::elsewhere) < std::ranges::find(leaders_, Leader::here);
}

}  // namespace dynaplan::runtime
