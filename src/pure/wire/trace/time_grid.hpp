// The distinct times of a trace, whose rows may come in any order. Memory is bounded: only the earliest times
// are kept, and later rows are counted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <vector>

namespace dynaplan::wire {

class TimeGrid {
public:
    static constexpr std::size_t points_max = 100'000;

    struct Point {
        double at = 0.0;       // seconds
        float seconds = 0.0F;  // the longest duration of its rows; 0 for single requests
        std::uint32_t rows = 1;
    };
    using Points = std::span<const Point>;

    void add(const Point& point);
    // Adds the times of a file whose rows last `seconds`.
    void merge(TimeGrid file, double seconds);

    // In order of time. Valid until the next change.
    Points points();
    // The rows after the last point, and the time of the latest. Call points() first.
    [[nodiscard]] std::uint64_t later_rows() const { return later_rows_; }
    [[nodiscard]] double latest() const { return latest_; }

private:
    void compact();

    std::vector<Point> points_;
    std::size_t sorted_ = 0;
    double horizon_ = std::numeric_limits<double>::infinity();  // later rows are only counted
    double latest_ = -std::numeric_limits<double>::infinity();
    std::uint64_t later_rows_ = 0;
};

}  // namespace dynaplan::wire
