// Tells reports that were lost on the event plane from those that a publisher chose not to send. Both leave a
// gap in an engine's counter, but only a lost one leaves a gap in the sequence of its publisher.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <unordered_map>

#include "wire/plane/envelope.hpp"

namespace dynaplan::bus {

class MessageLosses {
public:
    // Takes each message that has a new report. Returns how many of the `skipped` reports before it were
    // lost.
    [[nodiscard]] std::uint64_t among(std::uint64_t skipped, const wire::Envelope& envelope) {
        if (publishers_.size() >= most_publishers) publishers_.clear();
        const auto [place, is_new] = publishers_.try_emplace(envelope.publisher_id);
        Publisher& p = place->second;
        if (!is_new && envelope.sequence <= p.sequence) p.counts_messages = false;
        if (!is_new && p.counts_messages) p.lost += envelope.sequence - p.sequence - 1;
        p.sequence = envelope.sequence;
        if (!p.counts_messages) return skipped;
        const std::uint64_t lost = std::min(skipped, p.lost);
        p.lost -= lost;
        return lost;
    }

private:
    struct Publisher {
        std::uint64_t sequence = 0;
        std::uint64_t lost = 0;  // messages whose engine is not known yet; several ranks share a publisher
        bool counts_messages = true;  // in old releases of Dynamo, ranks share an id but not a sequence
    };
    // Publishers that have gone must not pile up. A full table starts anew, and forgets a gap at most.
    static constexpr std::size_t most_publishers = std::size_t{1} << 16U;

    std::unordered_map<std::uint64_t, Publisher> publishers_;
};

}  // namespace dynaplan::bus
