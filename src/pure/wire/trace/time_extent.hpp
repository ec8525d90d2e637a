// Finds the period that a trace covers, and the outliers far before or after it. Rows may come in any order.
// Memory is bounded: rows are counted in buckets that widen as needed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "wire/trace/request_trace.hpp"

namespace dynaplan::wire {

class TimeExtent {
public:
    struct Group {
        TimePoint first{};
        TimePoint last{};
        TimePoint end{};  // includes the duration of rows
        std::uint64_t rows = 0;
        double requests = 0.0;
        std::size_t file = 0;  // the place of one of the rows
        std::uint64_t line = 0;

        void merge(const Group& other);
    };
    struct Split {
        Group kept{};
        Seconds longest_gap{0.0};  // between kept rows, if longer than a bucket
        std::vector<Group> outliers{};
    };

    // How many of `rows` count as a few: 1 %, or up to 3 in a short trace.
    static std::uint64_t few(std::uint64_t rows);

    void add(const Arrivals& row, std::size_t file, std::uint64_t line);
    void merge(const TimeExtent& other);
    [[nodiscard]] Split split(bool keep_outliers) const;

private:
    void insert(const Group& group);
    void widen_buckets();
    void limit_buckets();

    double bucket_seconds_ = 60.0;
    std::map<std::int64_t, Group> buckets_;
};

}  // namespace dynaplan::wire
