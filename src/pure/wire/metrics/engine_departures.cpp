#include "wire/metrics/engine_departures.hpp"

#include <algorithm>
#include <cmath>

namespace dynaplan::wire {

namespace {

constexpr double departures_kept = 0.93;  // per scrape
constexpr double length_kept = 0.98;      // per request that ended
constexpr double unheard_share = 0.25;  // of the output is the most that is computed after a client has left
constexpr double stopped_share = 0.5;   // of the output is what clients get that stop a stream at random,
constexpr double stopped_noise = 0.9;   // and three standard deviations of that
constexpr double least_queued_share = 0.3;  // of the scrapes; a healthy engine has a queue more rarely
constexpr std::size_t most_bounds = 250;

}  // namespace

double EngineDepartures::unheard(const EnginePage& before, const EnginePage& now) {
    using enum Quantity;
    const auto change = [&](Quantity q) {
        return now.total(q).value_or(0.0) - before.total(q).value_or(0.0);
    };
    const double kept = std::pow(length_kept, std::max(0.0, change(ended)));
    ended_ = kept * ended_ + change(ended);
    ended_tokens_ = kept * ended_tokens_ + change(ended_tokens);
    if (ended_ <= 0.0) return 0.0;
    const double output = ended_tokens_ / ended_;
    const double tokens = change(requests) + change(itl_count) + change(accepted_tokens);
    dropped_ = departures_kept * dropped_ + change(requests) - change(ended) - change(running);
    // A running request has half of its output on average.
    dropped_tokens_ =
        departures_kept * dropped_tokens_ + tokens - change(ended_tokens) - change(running) * output / 2.0;
    const double noise =
        stopped_noise * std::sqrt(std::max(0.0, dropped_ + now.total(running).value_or(0.0)));
    return dropped_ > 0.0 && dropped_tokens_ / output <
                                 std::min(unheard_share * dropped_, stopped_share * dropped_ - noise)
               ? dropped_
               : 0.0;
}

// The clients that left are those that waited longest.
void EngineDepartures::mark(const EnginePage& before, const EnginePage& now,
                            std::map<double, double>& first_tokens) {
    if (!before.total(Quantity::ended_tokens) || !now.total(Quantity::ended_tokens)) return;
    if (first_tokens_.size() > most_bounds) first_tokens_.clear();
    for (auto& entry : first_tokens_) entry.second *= departures_kept;
    for (const auto& [bound, count] : first_tokens) first_tokens_[bound] += count;
    double left = unheard(before, now);
    // Clients that had no queue to wait in have stopped their streams by choice.
    const double queued = now.total(Quantity::waiting) > 0.0 ? 1.0 : 0.0;
    queued_share_ += (1.0 - departures_kept) * (queued - queued_share_);
    if (queued_share_ < least_queued_share) return;
    double moved = 0.0;
    for (auto bucket = first_tokens.rbegin(); bucket != first_tokens.rend() && left > 0.0; ++bucket) {
        const double recent = first_tokens_[bucket->first];
        const double count = left < recent ? bucket->second * left / recent : bucket->second;
        bucket->second -= count;
        moved += count;
        left -= recent;
    }
    if (moved > 0.0) first_tokens[HUGE_VAL] += moved;
}

}  // namespace dynaplan::wire
