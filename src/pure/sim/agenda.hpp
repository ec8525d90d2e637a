// What happens next in a simulated fleet: a heap of dated items, equal times in the order in which they were
// put in, and places to leave what an item carries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/assert.hpp"
#include "core/units.hpp"

namespace dynaplan::sim {

enum class Kind : std::uint8_t {
    arrival,
    client_timeout,  // index: request
    pass_end,        // index: engine
    step_end,        // index: replica whose ranks move in step
    heartbeat,       // index: engine, epoch: of its idleness
    handover,        // index: request in transfer
    replica_ready,   // index: replica
    fault,           // index: fault that begins or ends
    reclaim,
    stock,  // index: pool whose stock may have changed
    loss,   // index: pool
    engine_scrape,
    inventory,
    frontend_scrape,
    acknowledge,  // index: acknowledgement
    traffic,      // index: question
    deliver,      // index: event held back
};

struct AgendaItem {
    TimePoint at{};
    std::uint64_t order = 0;
    Kind kind{};
    std::uint32_t index = 0;
    std::uint32_t epoch = 0;
};

class Agenda {
public:
    void put(TimePoint at, Kind kind, std::uint32_t index = 0, std::uint32_t epoch = 0) {
        const AgendaItem item{at, order_++, kind, index, epoch};
        heap_.emplace_back();
        rise(heap_.size() - 1, item);
    }
    [[nodiscard]] std::optional<TimePoint> next() const {
        return heap_.empty() ? std::nullopt : std::optional{heap_.front().at};
    }
    AgendaItem take() {
        DYNAPLAN_ASSERT(!heap_.empty());
        const AgendaItem first = heap_.front();
        const AgendaItem last = heap_.back();
        heap_.pop_back();
        const std::size_t size = heap_.size();
        std::size_t hole = 0;
        for (std::size_t child = 1; child < size; child = 2 * hole + 1) {
            child += child + 1 < size && before(heap_[child + 1], heap_[child]);
            heap_[hole] = heap_[child];
            hole = child;
        }
        if (size > 0) rise(hole, last);
        return first;
    }

private:
    // Comparing the plain numbers takes half the time of the standard heap with time points.
    static bool before(const AgendaItem& a, const AgendaItem& b) {
        const double x = a.at.time_since_epoch().count();
        const double y = b.at.time_since_epoch().count();
        if (x == y) [[unlikely]]
            return a.order < b.order;
        return x < y;
    }
    void rise(std::size_t hole, const AgendaItem& item) {
        for (; hole > 0 && before(item, heap_[(hole - 1) / 2]); hole = (hole - 1) / 2)
            heap_[hole] = heap_[(hole - 1) / 2];
        heap_[hole] = item;
    }
    std::vector<AgendaItem> heap_;
    std::uint64_t order_ = 0;
};

// Numbered places, used again once they are empty.
template <class T>
class Places {
public:
    std::uint32_t put(T value) {
        if (free_.empty()) {
            values_.push_back(std::move(value));
            return static_cast<std::uint32_t>(values_.size() - 1);
        }
        const std::uint32_t i = free_.back();
        free_.pop_back();
        values_[i] = std::move(value);
        return i;
    }
    T take(std::uint32_t i) {
        free_.push_back(i);
        return std::move(values_[i]);
    }
    template <class F>
    void for_each(F f) const {
        std::vector<bool> empty(values_.size());
        for (const std::uint32_t i : free_) empty[i] = true;
        for (std::size_t i = 0; i < values_.size(); ++i) {
            if (!empty[i]) f(values_[i]);
        }
    }

private:
    std::vector<T> values_;
    std::vector<std::uint32_t> free_;
};

}  // namespace dynaplan::sim
