// A value over time in bounded memory, to be drawn as a line that looks as if every sample were in it.
//
// Time is cut into buckets of one width. Each keeps the first, the lowest, the highest and the last of its
// samples, so that no peak is lost and a line enters and leaves a bucket where it really did (M4: Jugel et
// al., VLDB 2014). When there are too many buckets their width doubles. Room for all of them is taken with
// the first change: thousands of lines that grow at the same tick would stop everybody else who needs memory.
//
// What is not known is no sample and never a zero: the line breaks there, and also where nothing was heard
// for longer than `silence`. Samples come in order of time; a late one counts for the newest bucket. Nothing
// can fail. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "core/units.hpp"

namespace dynaplan::report {

struct Point {
    double t = 0.0;               // seconds, on the journal's clock
    std::optional<double> value;  // empty: the line breaks here
    bool operator==(const Point&) const = default;
};

struct CurveSettings {
    std::size_t buckets_most = 1024;
    Seconds silence{std::numeric_limits<double>::infinity()};
};

class Curve {
public:
    explicit Curve(const CurveSettings& settings) : settings_{settings} {}

    void add(TimePoint at, double value);
    void add_unknown(TimePoint at);
    void add(TimePoint at, const std::optional<double>& value) { value ? add(at, *value) : add_unknown(at); }

    // In order of time. With `width_least`, buckets are merged until they are at least so wide.
    [[nodiscard]] std::vector<Point> points(Seconds width_least = Seconds{0.0}) const;
    // True when points() leaves samples out; they lie between the lowest and the highest of their bucket.
    [[nodiscard]] bool thinned(Seconds width_least = Seconds{0.0}) const;
    [[nodiscard]] Seconds width(Seconds width_least = Seconds{0.0}) const;

    [[nodiscard]] bool empty() const { return highest_ < lowest_; }
    [[nodiscard]] double lowest() const { return lowest_; }  // of all samples; only when not empty()
    [[nodiscard]] double highest() const { return highest_; }
    // The last value, as long as it holds: empty while it is unknown, and after a silence.
    [[nodiscard]] std::optional<double> at(TimePoint now) const {
        return last_ && seconds_of(now) - heard_at_ <= settings_.silence.count() ? last_ : std::nullopt;
    }

private:
    struct Sample {
        double t = 0.0;
        double value = 0.0;
    };
    struct Bucket {
        std::int64_t number = 0;  // its place in time, in widths
        std::int64_t samples = 0;
        Sample first, low, high, last;
        std::optional<double> unknown_at;  // the line breaks here; the latest break of the bucket
    };
    static constexpr double width_first = 0.0625;  // seconds; a power of two, so that buckets merge in pairs

    Bucket& bucket_at(double t);
    [[nodiscard]] std::vector<Bucket> merged(Seconds width_least) const;
    static void merge(Bucket& into, const Bucket& later);
    static void coarsen(std::vector<Bucket>&, double& width);
    static void append(std::vector<Point>&, const Bucket&);

    CurveSettings settings_;
    double width_ = width_first;
    std::vector<Bucket> buckets_;  // those that have something
    double heard_at_ = std::numeric_limits<double>::infinity();
    double lowest_ = std::numeric_limits<double>::infinity();
    double highest_ = -std::numeric_limits<double>::infinity();
    std::optional<double> last_;
};

}  // namespace dynaplan::report
