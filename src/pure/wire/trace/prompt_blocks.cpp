#include "wire/trace/prompt_blocks.hpp"

#include <algorithm>
#include <bit>
#include <string>

#include "wire/base/cell_text.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::string_view hash_separators = ",; \t\r\n";

// Removes the next item, with its quotes if it has any.
std::string_view take_hash_item(std::string_view& list) {
    const bool quoted = list.front() == '"' || list.front() == '\'';
    const std::size_t end = quoted ? list.find(list.front(), 1) : list.find_first_of(hash_separators);
    const std::string_view item = list.substr(0, quoted && end != std::string_view::npos ? end + 1 : end);
    list.remove_prefix(item.size());
    return item;
}

// What identifies the block. Empty if the item is no hash.
std::string_view hash_identity(std::string_view item) {
    if (item.front() == '"' || item.front() == '\'')
        return item.size() > 1 && item.back() == item.front() ? item.substr(1, item.size() - 2) : "";
    if (item.ends_with(".0")) item.remove_suffix(2);  // as data frames write integers
    std::string_view digits = item.substr(item.starts_with('-') ? 1 : 0);
    return !take_run(digits, "0123456789abcdefABCDEF").empty() && digits.empty() ? item : "";
}

// FNV-1a, mixed once more because PrefixReuse samples by the leading bits. Some traces hash
// each block alone, so the key includes the blocks before it.
std::uint64_t extended_key(std::uint64_t key, std::string_view identity) {
    constexpr std::uint64_t offset = 0xcbf29ce484222325;
    constexpr std::uint64_t prime = 0x100000001b3;
    constexpr std::uint64_t mixer = 0xbf58476d1ce4e5b9;
    constexpr unsigned shift = 31;
    key += offset;
    for (const char c : identity) key = (key ^ static_cast<unsigned char>(c)) * prime;
    key = (key ^ (key >> shift)) * mixer;
    return key ^ (key >> shift);
}

// Keeps 256 prefixes for each doubling of the length, so a shared prefix is at most 0.4% too short.
bool is_kept_prefix(std::uint64_t blocks) {
    constexpr std::uint64_t per_doubling = 256;
    return blocks % std::max<std::uint64_t>(1, std::bit_floor(blocks) / per_doubling) == 0;
}

}  // namespace

Result<PromptBlocks> parse_block_hashes(std::string_view text) {
    PromptBlocks prompt;
    const bool is_list = text.starts_with('[') && text.ends_with(']');
    // RAGPulse names the parts of a prompt in an object, without their lengths.
    if (!is_list && (is_missing_value(text) || text.starts_with('{'))) return prompt;
    if (is_list) text = text.substr(1, text.size() - 2);
    PromptBlocks::Prefix prefix;
    for (take_run(text, hash_separators); !text.empty(); take_run(text, hash_separators)) {
        const std::string_view item = take_hash_item(text);
        const std::string_view identity = hash_identity(item);
        if (identity.empty())
            return failure("must be a list of integers or strings, but has " + quote_cell(item));
        prefix = {extended_key(prefix.key, identity), prefix.blocks + 1};
        if (is_kept_prefix(prefix.blocks)) prompt.prefixes.push_back(prefix);
    }
    if (!is_kept_prefix(prefix.blocks)) prompt.prefixes.push_back(prefix);
    return prompt;
}

}  // namespace dynaplan::wire
