// How long prompts or answers are: what a mean hides. Tokens with weights, from the buckets of a histogram or
// from a list of lengths, kept as at most `pieces_max` stretches over which lengths are spread evenly.
//
// Inside a bucket the lengths are taken to be spread evenly, as Prometheus' histogram_quantile does; those
// above the last finite bound (the bucket le="+Inf") between it and twice as much, since such buckets double.
// That makes the mean of a histogram a guess: where the true one is known (sum over count), ask for
// with_mean(). A list of lengths keeps single values apart as long as there are few, else neighbours are
// joined; a joined stretch has their mean and, where it can, their variance.
//
// Nothing to go by (no buckets, all counts zero) gives an empty distribution, which the capacities take as
// "every request has the mean length". What is no length or no count is left out and counted in ignored().
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace dynaplan::model {

// Requests up to `upper` tokens: those above the bucket before. The bounds must rise; the last one may be
// infinite.
struct LengthBucket {
    double upper = 0.0;
    double count = 0.0;
};

class LengthDistribution {
public:
    static constexpr std::size_t pieces_max = 64;

    // Lengths spread evenly from lower to upper; a single length where these are equal. Weights add up to 1.
    struct Piece {
        double lower = 0.0;   // tokens
        double upper = 0.0;   // tokens
        double weight = 0.0;  // share of the requests
        // The mean of the k-th power of its lengths.
        [[nodiscard]] double moment(int k) const;
        template <class Archive>
        void archive(Archive& a) {
            a(lower, upper, weight);
        }
    };

    LengthDistribution() = default;
    static LengthDistribution from_buckets(std::span<const LengthBucket>);
    static LengthDistribution from_lengths(std::span<const std::int64_t>);
    // Every request has this length; empty unless it is above 0.
    static LengthDistribution fixed(double tokens);

    [[nodiscard]] bool empty() const { return pieces_.empty(); }
    [[nodiscard]] std::span<const Piece> pieces() const { return pieces_; }  // in order of their middles
    [[nodiscard]] std::int64_t ignored() const { return ignored_; }          // buckets or lengths left out

    // Of an empty distribution all of these are 0.
    [[nodiscard]] double moment(int k) const;
    [[nodiscard]] double mean() const { return moment(1); }
    [[nodiscard]] double second_moment() const { return moment(2); }
    [[nodiscard]] double share_up_to(double tokens) const;
    // The least length that a share of the requests, 0 to 1, does not exceed.
    [[nodiscard]] double quantile(double share) const;

    // The same shape around another mean: a forecast's mean length with yesterday's spread. Fixed at that
    // mean when there is no shape (empty, or nothing but zeros).
    [[nodiscard]] LengthDistribution with_mean(double tokens) const;

    template <class Archive>
    void archive(Archive& a) {
        a(pieces_, ignored_);
        if constexpr (Archive::reading) {
            if (!sound()) {
                a.fail();
                *this = LengthDistribution{};
            }
        }
    }

private:
    // Takes weights as they come: sorts, joins down to pieces_max, and makes them add up to 1.
    LengthDistribution(std::vector<Piece>, std::int64_t ignored);
    [[nodiscard]] bool sound() const;

    std::vector<Piece> pieces_;
    std::int64_t ignored_ = 0;
};

}  // namespace dynaplan::model
