#include "sim/latencies.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "sim/scores.hpp"

namespace dynaplan::sim {

namespace {

// A bin is the exponent of a double and the first 10 bits of its mantissa.
constexpr unsigned bits_within_bin = 42;
constexpr double lowest_binned_ms = 0x1p-10;
constexpr double highest_binned_ms = 0x1p30;  // 12 days

constexpr std::uint64_t leading_bits(double ms) {
    return std::bit_cast<std::uint64_t>(ms) >> bits_within_bin;
}

constexpr std::size_t latency_bin(double ms) {
    return leading_bits(std::clamp(ms, lowest_binned_ms, highest_binned_ms)) - leading_bits(lowest_binned_ms);
}

double middle_of_bin(std::size_t bin) {
    const std::uint64_t halves = 2 * (leading_bits(lowest_binned_ms) + bin) + 1;
    return bin == 0 ? 0.0 : std::bit_cast<double>(halves << (bits_within_bin - 1));
}

}  // namespace

void Latencies::add(Millis latency) {
    ++count_;
    if (exact_.size() == exact_most) {
        bins_.resize(latency_bin(highest_binned_ms) + 1);
        for (const double ms : std::exchange(exact_, {})) ++bins_[latency_bin(ms)];
    }
    if (bins_.empty()) return exact_.push_back(latency.count());
    ++bins_[latency_bin(latency.count())];
}

Millis Latencies::quantile(double part) const {
    if (bins_.empty()) {
        std::vector<double> values = exact_;
        return Millis{sim::quantile(values, part)};
    }
    auto below = static_cast<std::int64_t>(part * static_cast<double>(count_ - 1));
    std::size_t bin = 0;
    while (below >= bins_[bin]) below -= bins_[bin++];
    return Millis{middle_of_bin(bin)};
}

}  // namespace dynaplan::sim
