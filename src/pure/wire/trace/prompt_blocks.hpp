// The hashes of a prompt's blocks, as request traces list them. They show which prompts begin alike.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "core/result.hpp"

namespace dynaplan::wire {

struct PromptBlocks {
    struct Prefix {
        std::uint64_t key = 0;  // the same for prompts that are the same up to here
        std::uint64_t blocks = 0;
    };
    // From the shortest to the whole list. Long lists are thinned, at the same places in every prompt.
    std::vector<Prefix> prefixes{};
    std::optional<double> block_tokens{};  // if the trace or its format states it
};

// Reads a list of integers or strings, such as "[0, 14, 15]". A missing value and an object have no blocks.
// The error completes a sentence that begins with the name of the field.
Result<PromptBlocks> parse_block_hashes(std::string_view text);

}  // namespace dynaplan::wire
