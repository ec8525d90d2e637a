// Follows the writes to one pool's count, and finds those that do not take effect.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/units.hpp"
#include "wire/replicas/pod_list.hpp"

namespace dynaplan::wire {

class ScaleHistory {
public:
    void written(Replicas from, Replicas to, TimePoint now);
    // Admission control did not let the write pass.
    void refused(Replicas to, std::string message, TimePoint now);
    // Call after each read. Returns true if somebody has just undone the last write.
    bool observe(Replicas count, TimePoint now);

    // The replicas whose order has been refused for the grace time.
    [[nodiscard]] Replicas blocked(Replicas count, TimePoint now, Seconds grace) const;
    [[nodiscard]] std::optional<Obstacle> obstacle() const;

private:
    struct Write {
        Replicas from{};
        Replicas to{};
        TimePoint at{};
    };
    struct Refusal {
        Replicas to{};
        std::string message;
        TimePoint since{};
        TimePoint last{};
    };

    std::optional<Write> write_;  // until it has lasted or is undone
    std::optional<Refusal> refusal_;
    std::int64_t reversals_ = 0;  // in a row
    Write reversal_;              // the last one
};

}  // namespace dynaplan::wire
