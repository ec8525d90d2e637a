#include "wire/trace/request_columns.hpp"

#include <algorithm>

#include "wire/trace/cell_text.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::array<TimeUnit, 7> time_units{{{"s", "seconds", 1, 1},
                                              {"ms", "milliseconds", 1e3, 1},
                                              {"us", "microseconds", 1e6, 1},
                                              {"ns", "nanoseconds", 1e9, 1},
                                              {"min", "minutes", 1, 60},
                                              {"h", "hours", 1, 3600},
                                              {"days", "days", 1, 86'400}}};

constexpr PerColumn<std::string_view> column_roles{"time", "requests", "isl", "osl"};
constexpr PerColumn<std::string_view> derived_roles{"time", "rate", "isl_total", "osl_total"};

struct PublishedLayout {
    RequestFormat format;
    bool json;
    PerColumn<std::string_view> names;
};
constexpr std::array<PublishedLayout, 7> published_layouts{{
    {RequestFormat::mooncake, true, {"timestamp", "", "inputlength", "outputlength"}},
    {RequestFormat::llmservingsim, true, {"arrivaltimens", "", "inputtoks", "outputtoks"}},
    {RequestFormat::vllm_bench, true, {"starttimes", "", "inputlens", "outputlens"}},
    {RequestFormat::azure, false, {"timestamp", "", "contexttokens", "generatedtokens"}},
    {RequestFormat::burstgpt, false, {"timestamp", "", "requesttokens", "responsetokens"}},
    {RequestFormat::servegen, false, {"ts", "raterps", "islmean", "oslmean"}},
    {RequestFormat::plain, false, {"time", "requests", "isl", "osl"}},
}};

// Folded names between spaces, in order of preference.
constexpr PerColumn<std::string_view> usual_names{
    " arrivaltime arrivedat arrival requeststart requestreceived receivedat starttime starttimes startedat "
    "timestamp time datetime ts t createdat created eventtime start unixtime epoch date ",
    " requests numrequests numreq requestcount nrequests totalrequests reqs count raterps rps qps "
    "requestrate requestspersecond requestss rate ",
    " isl inputlength inputtokens prompttokens inputlen inputlens inputtoks promptlength promptlen "
    "inputsequencelength inputtokencount prompttokencount contexttokens requesttokens prefilltokens tokensin "
    "intokens ",
    " osl outputlength outputtokens completiontokens outputlen outputlens outputtoks completionlength "
    "responselength outputsequencelength outputtokencount completiontokencount generatedtokens "
    "generationtokens responsetokens decodetokens tokensout outtokens "};

struct NameMatch {
    std::size_t rank = std::string_view::npos;  // lower is better
    bool derived = false;
    bool mean = false;
    const TimeUnit* unit = nullptr;
};

bool strip_affix(std::string& name, std::string_view affix) {
    if (name.size() <= affix.size() || !(name.starts_with(affix) || name.ends_with(affix))) return false;
    name.erase(name.starts_with(affix) ? 0 : name.size() - affix.size(), affix.size());
    return true;
}

// Removes the unit from "start_ms", "Time (ms)" or "startMs". The "s" of "timestamps" is not a unit.
const TimeUnit* strip_time_unit(std::string_view& name) {
    for (const std::string_view boundary : {"_ ([-", "MNSU"}) {
        const std::size_t at = name.find_last_of(boundary);
        if (at == std::string_view::npos || at < 1 || (name[at - 1] <= 'Z' && name[at] == 'S')) continue;
        const std::string word = fold_name(name.substr(at));
        if (const TimeUnit* unit = find_time_unit(word == "sec" ? "s" : word)) {
            name = name.substr(0, at);
            return unit;
        }
    }
    return nullptr;
}

NameMatch match_name(TraceColumn column, std::string_view name) {
    NameMatch match;
    const std::size_t dot = name.rfind('.');
    const bool nested = dot != std::string_view::npos;
    if (nested && column == count_column) return match;
    if (nested) name.remove_prefix(dot + 1);
    if (column == time_column) match.unit = strip_time_unit(name);
    std::string folded = fold_name(name);
    const auto rank = [&] { return usual_names[column].find(' ' + folded + ' '); };
    if (column >= isl_column) {
        match.mean =
            strip_affix(folded, "mean") || strip_affix(folded, "avg") || strip_affix(folded, "average");
        match.derived = strip_affix(folded, "total") || strip_affix(folded, "sum");
    }
    for (const std::string_view filler :
         {"utc", "unix", "epoch", "num", column >= isl_column ? "tokens" : ""}) {
        if (rank() == std::string_view::npos) strip_affix(folded, filler);
    }
    match.rank = rank();
    if (match.rank == std::string_view::npos) return match;
    if (column == count_column) match.derived = match.rank >= usual_names[column].find(" raterps ");
    if (nested) match.rank += usual_names[column].size();
    return match;
}

std::optional<std::size_t> position_of_name(const std::vector<std::string>& names, std::string_view name) {
    const auto found = std::ranges::find(names, name);
    if (name.empty() || found == names.end()) return std::nullopt;
    return static_cast<std::size_t>(found - names.begin());
}

RequestLayout detect_columns(const std::vector<std::string>& names, const std::vector<std::string>& folded,
                             bool json) {
    RequestLayout layout;
    for (const PublishedLayout& published : published_layouts) {
        bool complete = published.json == json;
        for (const TraceColumn c : trace_columns) {
            const std::string_view name = published.names[c];
            layout.index[c] = position_of_name(folded, name.empty() ? "requests" : name);
            complete = complete && (layout.index[c] || name.empty());
        }
        layout.format = published.format;
        if (layout.format == RequestFormat::mooncake && position_of_name(folded, "chatid") &&
            position_of_name(folded, "parentchatid"))
            layout.format = RequestFormat::bailian;
        if (complete) return layout;
    }
    layout = {.format = json ? RequestFormat::json : RequestFormat::plain};
    for (const TraceColumn c : trace_columns) {
        std::size_t best = std::string_view::npos;
        for (std::size_t i = 0; i < names.size(); ++i) {
            const std::size_t rank = match_name(c, names[i]).rank;
            if (rank < best) layout.index[c] = i;
            best = std::min(best, rank);
        }
    }
    return layout;
}

std::string list_names(const std::vector<std::string>& names) {
    constexpr std::size_t shown = 20;
    std::string text;
    for (std::size_t i = 0; i < std::min(names.size(), shown); ++i)
        text.append(i > 0 ? ", " : "").append(quote_cell(names[i]));
    if (names.size() > shown) text += ", ...";
    return names.empty() ? "no names" : text;
}

bool suggests_count(std::string_view folded) {
    return !folded.ends_with("id") &&
           std::ranges::any_of(
               std::array{"req", "count", "rate", "rpm", "calls", "hits"},
               [folded](const char* part) { return folded.find(part) != std::string_view::npos; });
}

}  // namespace

const TimeUnit* find_time_unit(std::string_view text) {
    for (const TimeUnit& unit : time_units) {
        if (text == unit.symbol || text == unit.name) return &unit;
    }
    return nullptr;
}

std::optional<ColumnChoices> parse_column_choices(std::string_view text) {
    ColumnChoices choices;
    while (!text.empty()) {
        const std::string_view item = text.substr(0, text.find(','));
        text.remove_prefix(std::min(item.size() + 1, text.size()));
        const std::size_t equals = item.find('=');
        const std::string_view role = trim_cell(item.substr(0, equals));
        const auto c = std::ranges::find_if(trace_columns, [role](TraceColumn i) {
            return role == column_roles[i] || role == derived_roles[i];
        });
        if (equals == std::string_view::npos || c == trace_columns.end() || choices[*c]) return std::nullopt;
        choices[*c] = ColumnChoice{std::string{trim_cell(item.substr(equals + 1))}, role != column_roles[*c]};
    }
    return choices;
}

std::string RequestLayout::mapping() const {
    std::string text;
    for (const TraceColumn c : trace_columns) {
        if (!index[c]) continue;
        text.append(text.empty() ? "" : ",").append(columns[c].derived ? derived_roles[c] : column_roles[c]);
        text.append("=").append(quote_cell(columns[c].name));
    }
    return text;
}

LayoutMatch match_columns(const std::vector<std::string>& names, bool json,
                          const RequestTraceOptions& options) {
    std::vector<std::string> folded(names.size());
    std::ranges::transform(names, folded.begin(), fold_name);
    RequestLayout layout = detect_columns(names, folded, json);
    const ColumnChoices choices =
        parse_column_choices(options.columns.value_or("")).value_or(ColumnChoices{});
    std::string missing;
    int score = names.size() > 1 ? 1 : 0;
    for (const TraceColumn c : trace_columns) {
        const auto& choice = choices[c];
        auto& index = layout.index[c];
        if (choice) index = position_of_name(names, choice->name);
        if (choice && !index) index = position_of_name(folded, fold_name(choice->name));
        if (!index) {
            if (c == count_column && (!choice || choice->name.empty())) continue;
            missing.append(missing.empty() ? "" : ",").append(column_roles[c]).append("=NAME");
            continue;
        }
        score += 2;
        const std::string& name = names[*index];
        const NameMatch match = match_name(c, name);
        layout.columns[c] = {name, choice ? choice->derived : match.derived};
        if (c == time_column) layout.unit = match.unit;
        if (c == isl_column)
            layout.possible_totals = !choice && !match.mean && !match.derived &&
                                     folded[*index].ends_with("tokens") && !folded[*index].starts_with("isl");
        if (std::ranges::count(names, name) > 1) layout.duplicate = name;
    }
    if (!missing.empty()) {
        return tl::unexpected{
            LayoutMismatch{score, "found " + list_names(names) +
                                      "; a trace needs a time, an input length (isl) and an output length "
                                      "(osl); name the missing columns with " +
                                      options.name("columns") + " " + missing}};
    }
    for (std::size_t i = 0; i < names.size() && !layout.has_count() && !choices[count_column]; ++i) {
        if (std::ranges::count(layout.index, std::optional{i}) == 0 && suggests_count(folded[i]))
            layout.possible_count = names[i];
    }
    return layout;
}

}  // namespace dynaplan::wire
