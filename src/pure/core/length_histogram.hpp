// How long the prompts, or the answers, of many requests are: counts in buckets that grow with the length, in
// tokens. Lengths up to 127 are exact, longer ones within 1/64. At most some 2,200 buckets, whatever comes.
#pragma once

#include <cstdint>
#include <vector>

#include "core/traffic.hpp"

namespace dynaplan {

class LengthHistogram {
public:
    // Finite and not negative; a part of a token counts as a whole one.
    void add(double length);

    [[nodiscard]] std::uint64_t requests() const { return requests_; }
    // Those that hold a request, and the bounds of the gaps between them.
    [[nodiscard]] LengthBuckets buckets() const;

private:
    std::vector<std::uint64_t> counts_;  // by bucket
    std::uint64_t requests_ = 0;
};

}  // namespace dynaplan
