// What discovery has done with what it saw. Written by the roster and its backend, read by whoever shows it;
// the loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace dynaplan::discovery {

struct Counts {
    std::uint64_t read = 0;  // records that were looked at, repeated ones too
    // Records that were not used, by cause: bad_key, bad_value, too_large, not_scaled, too_many_ranks,
    // rank_out_of_range, too_many_engines, too_many_cards, too_many_channels, bad_address.
    std::map<std::string, std::uint64_t, std::less<>> refused;
};

}  // namespace dynaplan::discovery
