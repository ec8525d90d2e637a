#include "wire/trace/time_grid.hpp"

#include <algorithm>
#include <utility>

namespace dynaplan::wire {

void TimeGrid::add(const Point& point) {
    constexpr std::size_t buffer_max = 131'072;
    static_assert(buffer_max > points_max);
    latest_ = std::max(latest_, point.at);
    if (point.at > horizon_) {
        later_rows_ += point.rows;
        return;
    }
    points_.push_back(point);
    if (points_.size() == buffer_max) compact();
}

void TimeGrid::merge(TimeGrid file, double seconds) {
    for (Point& point : file.points_) point.seconds = static_cast<float>(seconds);
    if (points_.empty()) {
        *this = std::move(file);
        return;
    }
    horizon_ = std::min(horizon_, file.horizon_);
    latest_ = std::max(latest_, file.latest_);
    later_rows_ += file.later_rows_;
    sorted_ = 0;
    for (const Point& point : file.points_) add(point);
}

TimeGrid::Points TimeGrid::points() {
    if (sorted_ != points_.size()) compact();
    return points_;
}

void TimeGrid::compact() {
    std::ranges::sort(points_, {}, &Point::at);
    std::size_t size = 0;
    for (const Point point : points_) {
        if (size > 0 && points_[size - 1].at == point.at) {
            Point& same = points_[size - 1];
            same.rows += point.rows;
            same.seconds = std::max(same.seconds, point.seconds);
        } else if (size < points_max && point.at <= horizon_) {
            points_[size++] = point;
        } else {
            later_rows_ += point.rows;
        }
    }
    points_.resize(size);
    sorted_ = size;
    if (size == points_max) horizon_ = points_.back().at;
}

}  // namespace dynaplan::wire
