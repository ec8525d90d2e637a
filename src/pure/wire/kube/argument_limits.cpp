#include "wire/kube/argument_limits.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <initializer_list>
#include <set>
#include <string_view>
#include <utility>

#include "core/text.hpp"
#include "wire/base/json_nearest.hpp"
#include "wire/kube/command_words.hpp"

namespace dynaplan::wire {

namespace {

using ArgumentWords = std::vector<std::string>;

// As vLLM reads it: 8k is 8,000, and 8K is 8,192.
std::optional<std::int64_t> argument_count(std::string_view text) {
    constexpr double largest = 1e9;  // as in the configuration
    constexpr std::string_view suffixes = "kKmM";
    constexpr std::array factors{1e3, 1024.0, 1e6, 1024.0 * 1024.0};
    text = text.substr(0, text.find_first_of(";&|)>"));  // the rest belongs to the shell
    const std::size_t suffix = text.empty() ? std::string_view::npos : suffixes.find(text.back());
    const bool scaled = suffix != std::string_view::npos;
    if (scaled) text.remove_suffix(1);
    if (text.find_first_not_of(scaled ? "0123456789." : "0123456789") != std::string_view::npos)
        return std::nullopt;
    const double count =
        std::round(parse_exact<double>(text).value_or(0.0) * (scaled ? factors.at(suffix) : 1.0));
    return count >= 1.0 && count <= largest ? std::optional{static_cast<std::int64_t>(count)} : std::nullopt;
}

// Has no origin if none of the flags is given.
ArgumentLimit limit_of_flags(const ArgumentWords& words, std::initializer_list<const char*> flags) {
    const bool branches = std::ranges::count(words, "if") + std::ranges::count(words, "case") > 0;
    for (const std::string flag : flags) {
        const auto text = flag_value(words, flag);
        if (!text) continue;
        if (branches && values_of_flag(words, flag).size() > 1)
            return {{}, "a script chooses between several values of " + flag};
        if (text->find_first_of("$`") != std::string::npos)
            return {{}, flag + " comes from a variable or a command"};
        if (const auto count = argument_count(*text)) return {count, flag};
        return {{}, flag + " is " + in_quotes(*text) + ", which is not a count"};
    }
    return {};
}

// With data-parallel attention, SGLang divides both limits among the ranks.
ArgumentLimit sglang_limit(const ArgumentWords& words, const char* flag) {
    ArgumentLimit limit = limit_of_flags(words, {flag});
    ArgumentLimit ranks = limit_of_flags(words, {"--attn-dp-size", "--attention-data-parallel-size"});
    if (ranks.origin.empty() && std::ranges::count(words, "--enable-dp-attention") > 0)
        ranks = limit_of_flags(words, {"--dp-size", "--data-parallel-size", "--dp"});
    if (!limit.value || ranks.origin.empty()) return limit;
    if (!ranks.value) return ranks;
    return {std::max<std::int64_t>(1, *limit.value / *ranks.value),
            limit.origin + " divided by " + ranks.origin};
}

// Where a flag that is not on the command line can still come from.
std::string hidden_arguments(const ArgumentWords& words) {
    if (flag_value(words, "--config")) return "it may be in the file of --config";
    for (std::size_t i = 0; i < words.size(); ++i) {
        const std::string_view before = i > 0 ? std::string_view{words[i - 1]} : "";
        const bool is_flag =
            before.starts_with('-') && before != "-c" && before.find('=') == std::string_view::npos;
        const bool is_value = is_flag || before == "serve";
        if (words[i].starts_with('$') && !is_value) return "it may be in a variable";
    }
    return "";
}

}  // namespace

// Splits twice, because a script may pass its command line to `eval` or to another shell.
ArgumentWords argument_words(ArgumentWords words) {
    for (int depth = 0; depth < 2; ++depth) {
        ArgumentWords parts;
        for (const std::string& word : words) {
            const ArgumentWords more = shell_words(word).value_or(ArgumentWords{word});
            parts.insert(parts.end(), more.begin(), more.end());
        }
        words = std::move(parts);
    }
    // vLLM takes underscores for dashes.
    for (std::string& word : words) {
        if (word.starts_with("--")) std::replace(word.begin(), std::ranges::find(word, '='), '_', '-');
    }
    return words;
}

std::set<std::string> values_of_flag(const ArgumentWords& words, const std::string& flag) {
    std::set<std::string> values;
    for (std::size_t i = 0; i < words.size(); ++i) {
        if (words[i] == flag && i + 1 < words.size()) values.insert(words[i + 1]);
        if (words[i].starts_with(flag + "=")) values.insert(words[i].substr(flag.size() + 1));
    }
    return values;
}

ArgumentLimits limits_of_arguments(const std::vector<std::string>& items) {
    const ArgumentWords words = argument_words(items);
    ArgumentLimits limits;
    const auto read = [&](std::initializer_list<const char*> vllm_flags, const char* sglang_flag) {
        ArgumentLimit limit = limit_of_flags(words, vllm_flags);
        if (limit.origin.empty()) limit = sglang_limit(words, sglang_flag);
        if (limit.origin.empty()) return ArgumentLimit{{}, hidden_arguments(words)};
        limits.has_flag = true;
        return limit;
    };
    // vLLM refuses a first value above the second.
    limits.max_num_seqs = read({"--max-num-active-seqs", "--max-num-seqs"}, "--max-running-requests");
    limits.max_num_batched_tokens = read({"--max-num-batched-tokens"}, "--chunked-prefill-size");
    return limits;
}

}  // namespace dynaplan::wire
