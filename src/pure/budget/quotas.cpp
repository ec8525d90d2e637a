#include "budget/quotas.hpp"

#include <algorithm>

namespace dynaplan::budget {

namespace {

// Two matches of which neither contains the other, as in "A100 or H100", leave the type unknown.
std::string_view longest_match(const std::vector<Quota>& types, std::string_view written) {
    const std::string words = type_words(written);
    std::vector<std::string> matches;
    std::string longest;
    std::string_view found = any_other;
    for (const Quota& type : types) {
        const std::string own = type_words(type.name);
        if (type.name == any_other || words.find(own) == std::string::npos) continue;
        matches.push_back(own);
        if (own.size() <= longest.size()) continue;
        longest = own;
        found = type.name;
    }
    const auto is_contained = [&](const std::string& own) { return longest.find(own) != std::string::npos; };
    return std::ranges::all_of(matches, is_contained) ? found : any_other;
}

}  // namespace

Quota quota_of(const std::vector<Quota>& quotas, std::string_view name) {
    auto found = std::ranges::find(quotas, name, &Quota::name);
    if (found == quotas.end()) found = std::ranges::find(quotas, any_other, &Quota::name);
    return found == quotas.end() ? Quota{std::string{name}}
                                 : Quota{std::string{name}, found->most, found->weight};
}

std::string type_words(std::string_view text) {
    std::string words = " ";
    for (char c : text) {
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
        const bool in_word = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (in_word || words.back() != ' ') words += in_word ? c : ' ';
    }
    return words.back() == ' ' ? words : words + ' ';
}

std::string listed_type(const Quotas& quotas, std::string_view written) {
    const auto first = [&] { return longest_match(quotas.types, written.substr(0, written.find('|'))); };
    const std::string_view type = first();
    while (written.find('|') != std::string_view::npos) {
        written.remove_prefix(written.find('|') + 1);
        if (first() != type) return std::string{any_other};
    }
    return std::string{type};
}

}  // namespace dynaplan::budget
