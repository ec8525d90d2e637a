#include "engines/engine_departures.hpp"

#include <algorithm>
#include <cmath>

#include "engines/engine_counters.hpp"

namespace dynaplan::engines {

namespace {

constexpr double departures_kept = 0.93;  // per scrape
constexpr double length_kept = 0.98;      // per request that completed
constexpr double unheard_share = 0.25;  // of the output is the most that is computed after a client has left
constexpr double stopped_share = 0.5;   // of the output is what clients get that stop a stream at random,
constexpr double stopped_noise = 0.9;   // and three standard deviations of that
constexpr double least_queued_share = 0.3;  // of the scrapes; a healthy engine has a queue more rarely
constexpr std::size_t most_bounds = 250;
constexpr double usual_aborted_output = 2.0;  // tokens; a pass is scheduled ahead

double change_between(const wire::EnginePage& before, const wire::EnginePage& now, wire::Quantity q) {
    return now.total(q).value_or(0.0) - before.total(q).value_or(0.0);
}

}  // namespace

double EngineDepartures::aborted_output() const {
    return quotient(aborted_.tokens, aborted_.requests, usual_aborted_output);
}

double EngineDepartures::output() const {
    return std::max(1.0,
                    quotient(ended_.tokens - (ended_.requests - completed_) * aborted_output(), completed_));
}

// A refusal without an abort is an invalid request, and an abort without a refusal is a stopped stream.
double EngineDepartures::count_refused(const wire::EnginePage& before, const wire::EnginePage& now) {
    aborts_ = departures_kept * aborts_ + change_between(before, now, wire::Quantity::aborts);
    const double count =
        std::clamp(change_between(before, now, wire::Quantity::refusals), 0.0, std::max(0.0, aborts_));
    aborts_ -= count;
    refused_ = departures_kept * refused_ + count;
    return count;
}

double EngineDepartures::unheard(const wire::EnginePage& before, const wire::EnginePage& now) {
    using enum wire::Quantity;
    const auto change = [&](wire::Quantity q) { return change_between(before, now, q); };
    const auto add_ended = [&](Outputs& sum, double kept) {
        sum = {kept * sum.requests + change(ended), kept * sum.tokens + change(ended_tokens)};
    };
    const double finished = change(now.total(completed) ? completed : ended);
    const double kept = std::pow(length_kept, std::max(0.0, finished));
    completed_ = kept * completed_ + finished;
    add_ended(ended_, kept);
    if (finished <= 0.0) add_ended(aborted_, std::pow(length_kept, std::max(0.0, change(ended))));
    if (completed_ <= 0.0) return 0.0;
    dropped_ = departures_kept * dropped_ + change(requests) - finished - change(running);
    if (now.total(aborts)) return std::clamp(dropped_, 0.0, refused_);
    // Without a count, they show by how few tokens they get. A running request has half of its output.
    const double tokens = change(requests) + change(itl_count) + change(accepted_tokens);
    dropped_tokens_ =
        departures_kept * dropped_tokens_ + tokens - change(ended_tokens) - change(running) * output() / 2.0;
    const double noise =
        stopped_noise * std::sqrt(std::max(0.0, dropped_ + now.total(running).value_or(0.0)));
    return dropped_ > 0.0 && dropped_tokens_ / output() <
                                 std::min(unheard_share * dropped_, stopped_share * dropped_ - noise)
               ? dropped_
               : 0.0;
}

// The clients that left are those that waited longest.
Departures EngineDepartures::mark(const wire::EnginePage& before, const wire::EnginePage& now,
                                  std::map<double, double>& first_tokens, double sum_ms) {
    if (!before.total(wire::Quantity::ended_tokens) || !now.total(wire::Quantity::ended_tokens)) return {};
    if (first_tokens_.size() > most_bounds) first_tokens_.clear();
    for (auto& entry : first_tokens_) entry.second *= departures_kept;
    for (const auto& [bound, count] : first_tokens) first_tokens_[bound] += count;
    const double refused = count_refused(before, now);
    double left = unheard(before, now);
    // Clients that had no queue to wait in have stopped their streams by choice.
    const double queued = now.total(wire::Quantity::waiting) > 0.0 ? 1.0 : 0.0;
    queued_share_ += (1.0 - departures_kept) * (queued - queued_share_);
    if (queued_share_ < least_queued_share) return {};
    double moved = 0.0;
    double moved_most_ms = 0.0;
    double served = 0.0;
    double served_ms = 0.0;
    for (auto bucket = first_tokens.rbegin(); bucket != first_tokens.rend(); ++bucket) {
        const double recent = first_tokens_[bucket->first];
        const double count = left <= 0.0     ? 0.0
                             : left < recent ? bucket->second * left / recent
                                             : bucket->second;
        const double low = std::next(bucket) != first_tokens.rend() ? std::next(bucket)->first : 0.0;
        const double high = std::max(low, std::min(bucket->first, sum_ms));
        const double served_share = 1.0 - quotient(count, bucket->second);
        bucket->second -= count;
        moved += count;
        moved_most_ms += count * high;
        served += bucket->second;
        served_ms += bucket->second * std::lerp(low, high, served_share / 2.0);
        left -= recent;
    }
    if (moved <= 0.0) return {refused};
    first_tokens[HUGE_VAL] += moved;
    return {refused, moved * std::max(0.0, output() - aborted_output()), moved,
            std::max(sum_ms * moved / (moved + served), std::min(sum_ms - served_ms, moved_most_ms))};
}

}  // namespace dynaplan::engines
