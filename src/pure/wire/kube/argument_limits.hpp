// The batch limits of one rank of vLLM or SGLang, from a container's command line. Nothing is expanded.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace dynaplan::wire {

struct ArgumentLimit {
    std::optional<std::int64_t> value{};
    // With a value, the flag that gives it. Without one, why it is unknown; empty if the engine uses its
    // default.
    std::string origin{};
    bool operator==(const ArgumentLimit&) const = default;
};

struct ArgumentLimits {
    ArgumentLimit max_num_seqs{};
    ArgumentLimit max_num_batched_tokens{};
    bool has_flag = false;  // one of them is on the command line
};

// `items` are the container's command and args. An item can be a shell's command line or script.
ArgumentLimits limits_of_arguments(const std::vector<std::string>& items);
// The words of such items, with dashes for the underscores in flags.
std::vector<std::string> argument_words(std::vector<std::string> words);
// Of each `flag value` and `flag=value`.
std::set<std::string> values_of_flag(const std::vector<std::string>& words, const std::string& flag);

}  // namespace dynaplan::wire
