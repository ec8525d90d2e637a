#include "wire/trace/extra_tokens.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "wire/base/cell_text.hpp"
#include "wire/trace/request_values.hpp"

namespace dynaplan::wire {

namespace {

// The ends of folded names.
constexpr auto reasoning_ends = std::to_array<std::string_view>(
    {"reasoningtokens", "reasoningtokencount", "reasoningoutputtokens", "tokensreasoning", "thinkingtokens",
     "thoughttokens", "thoughtstokens", "thoughtstokencount"});
constexpr auto all_tokens_ends = std::to_array<std::string_view>({"totaltokens", "totaltokencount"});

// APIs that leave the count out for a request without reasoning.
struct OptionalReasoning {
    std::string_view output;
    std::string_view reasoning;
};
constexpr auto optional_reasoning = std::to_array<OptionalReasoning>({
    {"candidatesTokenCount", "thoughtsTokenCount"},
    {"candidates_token_count", "thoughts_token_count"},
    {"completion_tokens", "completion_tokens_details.reasoning_tokens"},
});

// Of several names with such an end, takes the one that begins most like the OSL's.
template <class Ends>
std::optional<std::size_t> column_near_osl(const RequestLayout& layout, const Ends& ends) {
    const std::string& osl = layout.columns[osl_column].name;
    std::optional<std::size_t> best;
    std::ptrdiff_t longest = -1;
    for (std::size_t i = 0; i < layout.names.size(); ++i) {
        const std::string folded = fold_name(layout.names[i]);
        // A request's "max_thinking_tokens" is a limit, not a count.
        const bool counts =
            folded.find("max") == std::string::npos && folded.find("budget") == std::string::npos &&
            std::ranges::any_of(ends, [&](std::string_view end) { return folded.ends_with(end); });
        const std::ptrdiff_t shared = std::ranges::mismatch(osl, layout.names[i]).in1 - osl.begin();
        if (!counts || shared <= longest || std::ranges::count(layout.index, std::optional{i}) > 0) continue;
        best = i;
        longest = shared;
    }
    return best;
}

// The column whose name is that of `length`, with `end` replaced by `other`.
std::size_t column_beside(RequestLayout& layout, TraceColumn length, std::string_view end,
                          std::string_view other) {
    const std::string& name = layout.columns[length].name;
    const std::string wanted = name.substr(0, name.size() - end.size()).append(other);
    const auto index =
        static_cast<std::size_t>(std::ranges::find(layout.names, wanted) - layout.names.begin());
    if (index == layout.names.size()) layout.names.push_back(wanted);
    return index;
}

void find_cached(RequestLayout& layout) {
    constexpr std::string_view uncached = "input_tokens";
    const ColumnChoice& isl = layout.columns[isl_column];
    if (isl.chosen || !isl.name.ends_with(uncached)) return;
    for (std::size_t i = 0; i < layout.cached.size(); ++i)
        layout.cached.at(i) = column_beside(layout, isl_column, uncached, cached_token_names.at(i));
}

bool names_mean(const std::string& name) {
    const std::string folded = fold_name(name);
    return std::ranges::any_of(std::array{"mean", "avg", "average"},
                               [&](const char* word) { return folded.find(word) != std::string::npos; }) ||
           folded.find("tok") == std::string::npos;
}

void find_reasoning(RequestLayout& layout) {
    const ColumnChoice& osl = layout.columns[osl_column];
    if (!layout.index[osl_column] || osl.chosen || osl.per_seconds > 0.0) return;
    layout.reasoning = column_near_osl(layout, reasoning_ends);
    layout.all_tokens = column_near_osl(layout, all_tokens_ends);
    for (const auto& [output, reasoning] : optional_reasoning) {
        if (!layout.reasoning && osl.name.ends_with(output))
            layout.reasoning = column_beside(layout, osl_column, output, reasoning);
    }
    // The total of a period cannot be added to a mean.
    if (layout.reasoning && layout.has_count() &&
        names_mean(osl.name) != names_mean(layout.names[*layout.reasoning]))
        layout.reasoning.reset();
    // Gemini's count never includes the thoughts.
    layout.reasoning_apart = fold_name(osl.name).ends_with("candidatestokencount");
}

}  // namespace

bool is_part_of_length(std::string_view name) {
    name = name.substr(0, name.rfind('.'));
    const std::string holder = fold_name(name.substr(name.rfind('.') + 1));
    return holder == "reasoning" || holder == "cacheread" || holder == "cachecreation" ||
           holder == "cachewrite";
}

void find_extra_tokens(RequestLayout& layout) {
    find_cached(layout);
    find_reasoning(layout);
}

double RequestValues::tokens_in(const RawCell& cell, TraceColumn like) const {
    if (!cell.number && cell.text.empty()) return 0.0;
    const auto value = cell.number ? cell.number : parse_cell_number(cell.text, decimal_.at(like));
    return std::max(value.value_or(0.0), 0.0);
}

double RequestValues::cached_tokens(const RawRow& row) const {
    double tokens = 0.0;
    for (const RawCell& cell : row.cached) tokens += tokens_in(cell, isl_column);
    return tokens;
}

void RequestValues::fill_reasoning(RawRow& row, const CellAt& cell_at) const {
    if (layout_.reasoning) row.reasoning = cell_at(*layout_.reasoning);
    if (!row.reasoning.number && row.reasoning.text.empty()) return;
    if (layout_.all_tokens) row.all_tokens = cell_at(*layout_.all_tokens);
    // A request that reaches its limit while it reasons has no answer.
    RawCell& osl = row.cells[osl_column];
    const bool reasons =
        row.reasoning.number.value_or(parse_cell_number(row.reasoning.text, '.').value_or(0.0)) > 0.0;
    if (reasons && !osl.number && is_missing_value(osl.text)) osl = {{}, 0.0};
}

// A part cannot exceed the whole. A few such rows may come from another provider than the rest.
void RequestValues::infer_reasoning(const Sample& sample) {
    constexpr double few = 0.1;
    double reasoning = 0.0;
    double beyond = 0.0;
    for (const RawRow& row : sample) {
        const double tokens = tokens_in(row.reasoning, osl_column);
        if (tokens > 0.0) ++reasoning;
        if (tokens > tokens_in(row.cells[osl_column], osl_column)) ++beyond;
    }
    if (beyond > few * reasoning) layout_.reasoning_apart = true;
}

// Most APIs count reasoning as a part of the output. Gemini and xAI do not, and one log can have both kinds.
double RequestValues::separate_reasoning(const RawRow& row) const {
    const double reasoning = tokens_in(row.reasoning, osl_column);
    if (reasoning == 0.0) return 0.0;
    const double output = tokens_in(row.cells[osl_column], osl_column);
    if (reasoning > output) return reasoning;
    const double all = tokens_in(row.all_tokens, isl_column);
    if (all == 0.0) return layout_.reasoning_apart ? reasoning : 0.0;
    const double counted = tokens_in(row.cells[isl_column], isl_column) + cached_tokens(row) + output;
    return all >= counted + reasoning ? reasoning : 0.0;
}

void RequestValues::note_extra_tokens(const RawRow& row) {
    if (!saw_cached_ && cached_tokens(row) > 0.0) {
        saw_cached_ = true;
        info_.assumptions.push_back("isl includes " + std::string{cached_token_names[0]} + " and " +
                                    std::string{cached_token_names[1]});
    }
    if (!layout_.reasoning || tokens_in(row.reasoning, osl_column) == 0.0) return;
    const std::string& name = layout_.names[*layout_.reasoning];
    if (separate_reasoning(row) > 0.0) {
        if (!std::exchange(added_reasoning_, true))
            info_.assumptions.push_back(quote_cell(name) + " added to osl where it is counted apart");
    } else if (tokens_in(row.all_tokens, isl_column) == 0.0 && !std::exchange(assumed_reasoning_, true)) {
        info_.assumptions.push_back(quote_cell(name) + " taken as a part of osl");
    }
}

}  // namespace dynaplan::wire
