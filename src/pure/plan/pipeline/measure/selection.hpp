// Partition and selection for noisy measurements. The standard algorithms branch on each comparison, which
// the processor cannot predict, so they take several times as long.
#pragma once

#include <cstddef>
#include <span>
#include <utility>

namespace dynaplan::plan::pipeline {

// Returns the number of values that were moved.
template <class T, class Predicate>
std::size_t move_to_front(std::span<T> values, Predicate wanted) {
    std::size_t count = 0;
    for (T& value : values) {
        const bool moves = wanted(value);
        std::swap(value, values[count]);
        count += moves ? 1 : 0;
    }
    return count;
}

// The value that sorting would put at position `n`, which must exist. Reorders `values`.
inline double nth_smallest(std::span<double> values, std::size_t n) {
    for (;;) {
        const double pivot = values[values.size() / 2];
        const std::size_t below = move_to_front(values, [=](double v) { return v < pivot; });
        if (n < below) {
            values = values.first(below);
            continue;
        }
        // If nothing is below the pivot, its copies are passed instead.
        const std::size_t passed =
            below > 0 ? below : move_to_front(values, [=](double v) { return !(v > pivot); });
        if (n < passed) return pivot;
        values = values.subspan(passed);
        n -= passed;
    }
}

}  // namespace dynaplan::plan::pipeline
