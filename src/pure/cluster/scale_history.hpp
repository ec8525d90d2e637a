// Follows the writes to one pool's count, and finds those that do not take effect, and those of others.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/units.hpp"
#include "wire/kube/pod_list.hpp"

namespace dynaplan::cluster {

class ScaleHistory {
public:
    // A read may show a write before its answer does, or although the answer is lost.
    void sent(Replicas to) { sent_ = to; }
    void written(Replicas from, Replicas to, TimePoint now);
    // Admission control did not let the write pass.
    void refused(Replicas to, std::string message, TimePoint now);
    // Call after each read. Returns true if somebody has just undone the last write.
    // `ours`: nobody else should change the count now.
    bool observe(Replicas count, TimePoint now, bool ours = true);

    // The replicas whose order has been refused for the grace time.
    [[nodiscard]] Replicas blocked(Replicas count, TimePoint now, Seconds grace) const;
    [[nodiscard]] std::optional<wire::Obstacle> obstacle() const;
    // A recent change by another writer, unless that is an obstacle already.
    [[nodiscard]] std::optional<wire::Obstacle> warning(const std::string& workload) const;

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
    std::int64_t reversals_ = 0;     // in a row
    Write reversal_;                 // the last one
    std::optional<Replicas> count_;  // as last read or written
    std::optional<Replicas> sent_;
    std::optional<Write> foreign_;
};

}  // namespace dynaplan::cluster
