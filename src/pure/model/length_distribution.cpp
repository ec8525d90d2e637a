#include "model/length_distribution.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <utility>

namespace dynaplan::model {

namespace {

using Piece = LengthDistribution::Piece;

constexpr double tokens_limit = 1e12;  // far above any context; its fourth power is still a number

bool is_length(double tokens) { return tokens >= 0.0 && tokens <= tokens_limit; }

double middle(const Piece& p) { return (p.lower + p.upper) / 2.0; }

// The share of a piece's lengths that are up to `tokens`, or below them.
double share_of_piece(const Piece& p, double tokens, bool inclusive) {
    if (p.lower == p.upper) return p.lower < tokens || (inclusive && p.lower == tokens) ? 1.0 : 0.0;
    return std::clamp((tokens - p.lower) / (p.upper - p.lower), 0.0, 1.0);
}

double share_of(std::span<const Piece> pieces, double tokens, bool inclusive) {
    double share = 0.0;
    for (const Piece& p : pieces) share += p.weight * share_of_piece(p, tokens, inclusive);
    return share;
}

// One stretch for several, with their weight, mean and variance. Where such a stretch would begin below zero
// (next to zero, or around a gap) it keeps the mean alone.
Piece joined(std::span<const Piece> group) {
    if (group.size() == 1) return group.front();
    double weight = 0.0;
    double mean = 0.0;
    for (const Piece& p : group) {
        weight += p.weight;
        mean += p.weight * middle(p);
    }
    mean /= weight;
    double variance = 0.0;
    for (const Piece& p : group) {
        const double width = p.upper - p.lower;
        const double off = middle(p) - mean;
        variance += p.weight / weight * (width * width / 12.0 + off * off);
    }
    const double half = std::min(mean, std::sqrt(3.0 * variance));
    return {mean - half, mean + half, weight};
}

// Neighbours are joined until each stretch holds a 64th of the requests and tokens, half and half: the few
// long prompts that make queues are kept as finely apart as the many short ones.
std::vector<Piece> joined_down(const std::vector<Piece>& pieces, double weight, double tokens) {
    std::vector<Piece> few;
    std::size_t first = 0;
    double passed = 0.0;
    for (std::size_t i = 0; i < pieces.size(); ++i) {
        const Piece& p = pieces[i];
        passed += (p.weight / weight + (tokens > 0.0 ? p.weight * middle(p) / tokens : 0.0)) / 2.0;
        const double full = static_cast<double>(few.size() + 1) / LengthDistribution::pieces_max;
        const bool last = i + 1 == pieces.size();
        if (!last && (passed < full || few.size() + 1 == LengthDistribution::pieces_max)) continue;
        few.push_back(joined(std::span{pieces}.subspan(first, i + 1 - first)));
        first = i + 1;
    }
    return few;
}

}  // namespace

double LengthDistribution::Piece::moment(int k) const {
    // (upper^(k+1) - lower^(k+1)) / ((k+1) (upper - lower)), divided out.
    double sum = 1.0;
    double power = 1.0;  // of lower
    for (int i = 0; i < k; ++i) {
        power *= lower;
        sum = sum * upper + power;
    }
    return sum / (k + 1);
}

LengthDistribution::LengthDistribution(std::vector<Piece> pieces, std::int64_t ignored) : ignored_{ignored} {
    std::stable_sort(pieces.begin(), pieces.end(),
                     [](const Piece& a, const Piece& b) { return middle(a) < middle(b); });
    double weight = 0.0;
    double tokens = 0.0;
    for (const Piece& p : pieces) {
        weight += p.weight;
        tokens += p.weight * middle(p);
    }
    if (!(weight > 0.0) || !std::isfinite(tokens)) return;
    pieces_ = pieces.size() > pieces_max ? joined_down(pieces, weight, tokens) : std::move(pieces);
    for (Piece& p : pieces_) p.weight /= weight;
}

LengthDistribution LengthDistribution::from_buckets(std::span<const LengthBucket> buckets) {
    std::vector<Piece> pieces;
    std::int64_t ignored = 0;
    double lower = 0.0;
    for (const LengthBucket& b : buckets) {
        const bool open = std::isinf(b.upper) && b.upper > 0.0 && lower > 0.0;
        const bool rises = b.upper > lower || (b.upper == 0.0 && pieces.empty());
        if (!rises || !(open || is_length(b.upper)) || !std::isfinite(b.count) || b.count < 0.0) {
            ++ignored;
            continue;
        }
        const double upper = open ? 2.0 * lower : b.upper;
        if (b.count > 0.0) pieces.push_back({lower, upper, b.count});
        lower = upper;
    }
    return LengthDistribution{std::move(pieces), ignored};
}

LengthDistribution LengthDistribution::from_lengths(std::span<const std::int64_t> lengths) {
    std::vector<std::int64_t> sorted;
    sorted.reserve(lengths.size());
    std::copy_if(lengths.begin(), lengths.end(), std::back_inserter(sorted),
                 [](std::int64_t n) { return is_length(static_cast<double>(n)); });
    std::sort(sorted.begin(), sorted.end());
    std::vector<Piece> pieces;
    for (const std::int64_t n : sorted) {
        const auto tokens = static_cast<double>(n);
        if (pieces.empty() || pieces.back().lower != tokens) pieces.push_back({tokens, tokens, 0.0});
        pieces.back().weight += 1.0;
    }
    return LengthDistribution{std::move(pieces), static_cast<std::int64_t>(lengths.size() - sorted.size())};
}

LengthDistribution LengthDistribution::fixed(double tokens) {
    if (!(tokens > 0.0) || !is_length(tokens)) return {};
    return LengthDistribution{{{tokens, tokens, 1.0}}, 0};
}

double LengthDistribution::moment(int k) const {
    double sum = 0.0;
    for (const Piece& p : pieces_) sum += p.weight * p.moment(k);
    return sum;
}

double LengthDistribution::share_up_to(double tokens) const { return share_of(pieces_, tokens, true); }

double LengthDistribution::quantile(double share) const {
    if (pieces_.empty()) return 0.0;
    std::vector<double> bounds;
    for (const Piece& p : pieces_) {
        bounds.push_back(p.lower);
        bounds.push_back(p.upper);
    }
    std::sort(bounds.begin(), bounds.end());
    // Between two bounds the share grows evenly; at a bound it may jump.
    double before = bounds.front();
    for (const double bound : bounds) {
        const double reached = share_of(pieces_, bound, false);
        if (share <= reached) {
            const double start = share_of(pieces_, before, true);
            return reached > start ? before + (bound - before) * (share - start) / (reached - start) : bound;
        }
        if (share <= share_of(pieces_, bound, true)) return bound;
        before = bound;
    }
    return bounds.back();
}

LengthDistribution LengthDistribution::with_mean(double tokens) const {
    const double now = mean();
    if (!(now > 0.0)) return fixed(tokens);
    if (!(tokens > 0.0) || !is_length(tokens)) return {};
    LengthDistribution scaled = *this;
    for (Piece& p : scaled.pieces_) {
        p.lower *= tokens / now;
        p.upper *= tokens / now;
    }
    return scaled;
}

bool LengthDistribution::sound() const {
    constexpr double rounding = 1e-9;
    double weight = 0.0;
    for (const Piece& p : pieces_) {
        if (!(p.lower >= 0.0 && p.upper >= p.lower && std::isfinite(p.upper) && p.weight >= 0.0))
            return false;
        weight += p.weight;
    }
    return pieces_.size() <= pieces_max && (pieces_.empty() || std::abs(weight - 1.0) < rounding);
}

}  // namespace dynaplan::model
