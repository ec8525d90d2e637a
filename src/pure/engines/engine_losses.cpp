#include "engines/engine_losses.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

namespace dynaplan::engines {

namespace {

constexpr double closing_streams = 2.0;    // have had their last token, and are not counted as answers yet
constexpr double other_connections = 4.0;  // of probes and scrapers, which come and go

double level_of(const wire::EnginePage& page, wire::Quantity q) { return page.total(q).value_or(0.0); }

// Each request adds 1 when it ends, and takes 1 away with its first token.
double answer_balance(const wire::EnginePage& page) {
    return level_of(page, wire::Quantity::answers) - level_of(page, wire::Quantity::requests);
}

// The balance once the requests in progress have ended, if each of them has had its first token.
double highest_balance(const wire::EnginePage& page) {
    const double held = level_of(page, wire::Quantity::running) + level_of(page, wire::Quantity::waiting);
    return answer_balance(page) + std::max(held, page.shared[wire::Quantity::open_requests]) +
           closing_streams;
}

// The same if only those that surely decode have had it.
double lowest_balance(const wire::EnginePage& before, const wire::EnginePage& now) {
    using enum wire::Quantity;
    const double batch = level_of(now, running);
    const double decoding = (level_of(now, itl_count) - level_of(before, itl_count)) /
                            std::max(1.0, level_of(now, passes) - level_of(before, passes));
    // vLLM's Rust frontend counts a stream when it begins, so any request in progress may be counted already.
    const double counted = now.total(ended_answers) ? 0.0 : batch + level_of(now, waiting) + closing_streams;
    return answer_balance(now) - counted +
           std::floor(std::max(0.0, std::min(batch - std::sqrt(batch), decoding)));
}

}  // namespace

// A page only bounds the balance, because it does not say how many requests have had their first token. Only
// a rise of the lower bound is a loss. Requests with several prompts or samples lower the balance, and so can
// hide losses, but never feign them.
std::optional<double> EngineLosses::count(const wire::EnginePage& before, const wire::EnginePage& now,
                                          double left) {
    using enum wire::Quantity;
    const double stuck = count_stuck(before, now);
    if (!now.total(answers) && !now.shared.has(open_files)) return std::nullopt;
    // One page can fall between a pass and the answers that it ends, so two must agree.
    left_ += left;
    const double lowest = left_ + lowest_balance(before, now);
    const double low = std::min(lowest, std::exchange(lowest_, lowest));
    const double high = left_ + std::max(highest_balance(before) - left, highest_balance(now));
    const double last = balance_.value_or(high);
    balance_ = std::min(std::max(last, low), high);
    return files_ ? stuck : std::max(0.0, *balance_ - last);
}

// A sleeping engine leaves its requests unanswered and uncounted, but each of them keeps a connection open.
double EngineLosses::count_stuck(const wire::EnginePage& before, const wire::EnginePage& now) {
    using enum wire::Quantity;
    if (now.total(awake) != 0.0 || !now.shared.has(open_files)) {
        files_.reset();
        return 0.0;
    }
    const auto arrived = [](const wire::EnginePage& page) {
        return level_of(page, answers) + page.shared[open_files];
    };
    const double last = files_.value_or(std::max(arrived(before), arrived(now)) + other_connections);
    files_ = std::max(last, arrived(now));
    return *files_ - last;
}

}  // namespace dynaplan::engines
