#include "wire/trace/request_columns.hpp"

#include <algorithm>

#include "wire/base/cell_text.hpp"
#include "wire/trace/extra_tokens.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::array<TimeUnit, 7> time_units{{{"s", "seconds", 1, 1},
                                              {"ms", "milliseconds", 1e3, 1},
                                              {"us", "microseconds", 1e6, 1},
                                              {"ns", "nanoseconds", 1e9, 1},
                                              {"min", "minutes", 1, 60},
                                              {"h", "hours", 1, 3600},
                                              {"days", "days", 1, 86'400}}};

constexpr PerColumn<std::string_view> column_roles{"time", "requests", "isl", "osl", "date"};
constexpr PerColumn<std::string_view> derived_roles{"time", "rate", "isl_total", "osl_total", "date"};

struct PublishedLayout {
    RequestFormat format;
    PerColumn<std::string_view> names;
    bool totals = false;  // these come both as tables and as JSON

    [[nodiscard]] bool is_json() const {
        return format == RequestFormat::mooncake || format == RequestFormat::llmservingsim ||
               format == RequestFormat::vllm_bench;
    }
};
constexpr std::array<PublishedLayout, 10> published_layouts{{
    {RequestFormat::mooncake, {"timestamp", "", "inputlength", "outputlength"}},
    {RequestFormat::llmservingsim, {"arrivaltimens", "", "inputtoks", "outputtoks"}},
    {RequestFormat::vllm_bench, {"starttimes", "", "inputlens", "outputlens"}},
    {RequestFormat::azure, {"timestamp", "", "contexttokens", "generatedtokens"}},
    {RequestFormat::burstgpt, {"timestamp", "", "requesttokens", "responsetokens"}},
    {RequestFormat::servegen, {"ts", "raterps", "islmean", "oslmean"}},
    {RequestFormat::plain, {"time", "requests", "isl", "osl"}},
    // LiteLLM's daily spend tables.
    {RequestFormat::plain, {"date", "apirequests", "prompttokens", "completiontokens"}, true},
    {RequestFormat::plain,
     {"date", "metricsapirequests", "metricsprompttokens", "metricscompletiontokens"},
     true},
    // OpenAI's usage export and API.
    {RequestFormat::plain, {"starttime", "nummodelrequests", "inputtokens", "outputtokens"}, true},
}};

// Folded names between spaces, in order of preference.
constexpr PerColumn<std::string_view> usual_names{
    " arrivaltime arrivedat arrival requeststart requeststarttime requestreceived receivedat submittime "
    "submittedat launchtime sendtime starttime starttimes startedat timestamp time datetime ts t createdat "
    "created eventtime start unixtime epoch timeofday startdate date ",
    " requests numrequests numreq requestcount nrequests totalrequests requeststotal apirequests "
    "nummodelrequests requestscount reqcount invocations invocationcount apicalls totalcalls reqs count cnt "
    "raterps rps qps rpm requestrate requestss rate ",
    " isl inputlength inputtokens prompttokens inputlen inputlens inputtoks promptlength promptlen "
    "inputsequencelength inputtokencount prompttokencount contexttokens requesttokens prefilltokens tokensin "
    "intokens tokensprompt tokensinput inputtoken tokencountprompt promptevalcount usageinput ",
    " osl outputlength outputtokens completiontokens outputlen outputlens outputtoks completionlength "
    "responselength outputsequencelength outputtokencount completiontokencount generatedtokens "
    "generationtokens responsetokens decodetokens tokensout outtokens tokenscompletion tokensoutput "
    "outputtoken tokencountcompletion candidatestokencount evalcount usageoutput "};

struct NameMatch {
    std::size_t rank = std::string_view::npos;  // lower is better
    bool derived = false;
    bool mean = false;
    double per_seconds = 0.0;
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
        const TimeUnit* unit = find_time_unit(word == "sec" ? "s" : word);
        if (unit == nullptr) unit = find_time_unit(word + "seconds");  // "milli" or "nano"
        if (unit != nullptr && !word.empty()) {
            name = name.substr(0, at);
            return unit;
        }
    }
    return nullptr;
}

// Removes the period from "req/s" or "tokens_per_minute" and returns it in seconds; 0 if there is none.
double strip_period(std::string_view name, std::string& folded) {
    if (const std::size_t slash = name.rfind('/'); slash != std::string_view::npos)
        folded = fold_name(name.substr(0, slash)) + "per" + fold_name(name.substr(slash));
    using Period = std::pair<std::string_view, double>;
    constexpr std::array<Period, 8> periods{{{"pers", 1},
                                             {"persec", 1},
                                             {"persecond", 1},
                                             {"perm", 60},
                                             {"permin", 60},
                                             {"perminute", 60},
                                             {"perh", 3600},
                                             {"perhour", 3600}}};
    for (const auto& [suffix, seconds] : periods) {
        if (!folded.ends_with(suffix)) continue;
        folded.resize(folded.size() - suffix.size());
        if (folded.ends_with("req") || folded.ends_with("tok")) folded += 's';
        return seconds;
    }
    folded = fold_name(name);
    return folded == "rpm" ? 60.0 : 0.0;
}

NameMatch match_plain_name(TraceColumn column, std::string_view name) {
    NameMatch match;
    if (column == time_column) match.unit = strip_time_unit(name);
    std::string folded = fold_name(name);
    if (column != time_column) match.per_seconds = strip_period(name, folded);
    const auto rank = [&] { return usual_names[column].find(' ' + folded + ' '); };
    if (is_length(column)) {
        match.mean =
            strip_affix(folded, "mean") || strip_affix(folded, "avg") || strip_affix(folded, "average");
        match.derived = strip_affix(folded, "total") || strip_affix(folded, "sum");
    }
    for (const std::string_view filler : {"utc", "unix", "epoch", "num"}) {
        if (rank() == std::string_view::npos) strip_affix(folded, filler);
    }
    for (const std::string_view filler : {"genai", "llm", "usage", "native", "n", "tokens"}) {
        if (rank() == std::string_view::npos && is_length(column)) strip_affix(folded, filler);
    }
    match.rank = rank();
    if (match.rank == std::string_view::npos) return match;
    if (column == count_column) match.derived = match.rank >= usual_names[column].find(" raterps ");
    match.derived = match.derived || match.per_seconds > 0.0;
    if (match.derived) ++match.rank;  // "output_tokens" before "output_tokens_per_second"
    return match;
}

// A nested field matches by its last key, or by its last two, as in "tokens.input".
NameMatch match_name(TraceColumn column, std::string_view name) {
    if (column == date_column) column = time_column;
    const std::size_t dot = name.rfind('.');
    if (dot == std::string_view::npos) return match_plain_name(column, name);
    if (column == count_column) return {};
    NameMatch match = match_plain_name(column, name.substr(dot + 1));
    if (match.rank == std::string_view::npos && is_length(column))
        match = match_plain_name(column, name.substr(name.substr(0, dot).rfind('.') + 1));
    if (match.rank != std::string_view::npos) match.rank += usual_names[column].size();
    // "usage.reasoning.output_tokens" is only a part of "usage.output_tokens".
    if (match.rank != std::string_view::npos && is_length(column) && is_part_of_length(name))
        match.rank += usual_names[column].size();
    return match;
}

std::optional<std::size_t> position_of_name(const std::vector<std::string>& names, std::string_view name) {
    const auto found = std::ranges::find(names, name);
    if (name.empty() || found == names.end()) return std::nullopt;
    return static_cast<std::size_t>(found - names.begin());
}

std::optional<std::size_t> best_name(TraceColumn column, const std::vector<std::string>& names,
                                     std::optional<std::size_t> except = {}) {
    std::optional<std::size_t> index;
    std::size_t best = std::string_view::npos;
    for (std::size_t i = 0; i < names.size(); ++i) {
        const std::size_t rank = match_name(column, names[i]).rank;
        if (rank >= best || i == except) continue;
        index = i;
        best = rank;
    }
    return index;
}

RequestLayout detect_columns(const std::vector<std::string>& names, const std::vector<std::string>& folded,
                             bool json) {
    const RequestFormat generic = json ? RequestFormat::json : RequestFormat::plain;
    for (const PublishedLayout& published : published_layouts) {
        RequestLayout layout{.format = published.totals ? generic : published.format, .published = true};
        bool complete = published.totals || published.is_json() == json;
        for (const TraceColumn c : trace_columns) {
            layout.index[c] = position_of_name(folded, published.names[c]);
            layout.columns[c].derived = published.totals && is_length(c);
            complete = complete && (layout.index[c] || published.names[c].empty());
        }
        if (!complete) continue;
        if (layout.format != RequestFormat::mooncake) return layout;
        // Other files use Mooncake's words too. Only its exact spelling rules out a count.
        if (!position_of_name(names, "timestamp") || !position_of_name(names, "input_length"))
            layout.index[count_column] = position_of_name(folded, "requests");
        if (position_of_name(folded, "chatid") && position_of_name(folded, "parentchatid"))
            layout.format = RequestFormat::bailian;
        return layout;
    }
    RequestLayout layout{.format = generic};
    for (const TraceColumn c : trace_columns) layout.index[c] = best_name(c, names);
    // Beside a request id, a rate is a setting of the load generator.
    auto& count = layout.index[count_column];
    if (count && match_name(count_column, names[*count]).derived && position_of_name(folded, "requestid"))
        count.reset();
    auto& time = layout.index[time_column];
    if (const auto hour = position_of_name(folded, "hour"); hour && time && folded[*time] == "date")
        time = hour;
    for (const auto fits : {is_instant_name, is_time_name}) {
        if (const auto other = std::ranges::find_if(names, fits); !time && other != names.end())
            time = static_cast<std::size_t>(other - names.begin());
    }
    return layout;
}

// Completes a layout whose columns are known.
void add_other_columns(RequestLayout& layout) {
    constexpr std::size_t unused_max = 64;
    const std::vector<std::string>& names = layout.names;
    for (std::size_t i = 0; i < names.size() && layout.unused.size() < unused_max; ++i) {
        const bool spare =
            i == layout.index[date_column] || (layout.time_unnamed && i == layout.index[time_column]);
        if (spare || std::ranges::count(layout.index, std::optional{i}) == 0) layout.unused.push_back(i);
    }
    find_extra_tokens(layout);
}

// Makes the first unused column the time column, if there is one.
bool reserve_time_column(RequestLayout& layout, const std::vector<std::string>& names) {
    for (std::size_t i = 0; i < names.size(); ++i) {
        if (std::ranges::count(layout.index, std::optional{i}) > 0) continue;
        layout.index[time_column] = i;
        layout.columns[time_column] = {.name = names[i], .unsure = true};
        layout.time_unnamed = true;
        return true;
    }
    return false;
}

// Whether the layout can do without the columns that it lacks. A column that an option names must exist.
bool complete_partial(RequestLayout& layout, const std::vector<std::string>& names,
                      const ColumnChoices& choices, const RequestTraceOptions& options) {
    for (const TraceColumn c : trace_columns) {
        if (layout.index[c]) continue;
        if (choices[c].has_value() && !choices[c].value_or(ColumnChoice{}).name.empty()) return false;
        if (is_length(c) && !is_supplied(c, options)) return false;
        if (is_length(c)) layout.columns[c] = {};
    }
    return layout.index[time_column] || reserve_time_column(layout, names);
}

std::string advise_supplying(const RequestLayout& layout, const RequestTraceOptions& options) {
    std::string flags;
    for (const TraceColumn c : {isl_column, osl_column}) {
        if (options.supplied && !layout.index[c] && !is_supplied(c, options))
            flags.append(flags.empty() ? "" : " and ").append(options.name(column_roles[c]));
    }
    return flags.empty() ? "" : "; if it has no such counts, give their mean with " + flags;
}

}  // namespace

bool is_supplied(TraceColumn column, const RequestTraceOptions& options) {
    const SuppliedLengths supplied = options.supplied.value_or(SuppliedLengths{});
    return (column == isl_column && supplied.isl) || (column == osl_column && supplied.osl);
}

bool is_time_name(std::string_view name) {
    if (match_name(time_column, name).rank != std::string_view::npos) return true;
    name.remove_prefix(name.rfind('.') + 1);
    strip_time_unit(name);
    const std::string folded = fold_name(name);
    const auto ends_name = [name](std::string_view end) { return name.ends_with(end); };
    constexpr std::array<std::string_view, 6> ends{"_at", " at", "At", "_ts", "_start", "_date"};
    return folded.ends_with("time") || folded.find("timestamp") != std::string::npos || folded == "minute" ||
           folded == "hour" || folded == "day" || name.starts_with("t_") ||
           std::ranges::any_of(ends, ends_name);
}

bool is_instant_name(std::string_view name) {
    const std::string folded = fold_name(name.substr(name.rfind('.') + 1));
    if (folded.ends_with("starttimeoffset") || folded.ends_with("startoffset") ||
        folded.ends_with("arrivaloffset"))
        return true;
    return is_time_name(name) &&
           (folded.find("timestamp") != std::string::npos || folded.find("arriv") != std::string::npos);
}

bool is_failure_field(std::string_view field_name, const RawCell& cell) {
    const std::string name = fold_name(field_name);
    const std::string text = fold_name(cell.text);
    const double number = cell.number.value_or(parse_cell_number(text, '.').value_or(0.0));
    if (name.starts_with("error") || name.ends_with("error"))
        return number != 0.0 || !(is_missing_value(text) || text == "false");
    if (!name.ends_with("status") && !name.ends_with("code")) return name == "success" && text == "false";
    return (number >= 400.0 && number < 600.0) || text.starts_with("err") || text.starts_with("fail") ||
           text.starts_with("cancel") || text.starts_with("time") || text.starts_with("reject");
}

bool has_failure_column(const std::vector<std::string>& names, const CellAt& cell_at) {
    for (std::size_t i = 0; i < names.size(); ++i) {
        if (is_failure_field(names[i], cell_at(i))) return true;
    }
    return false;
}

std::string list_names(const std::vector<std::string>& names) {
    constexpr std::size_t shown = 20;
    std::string text;
    for (std::size_t i = 0; i < std::min(names.size(), shown); ++i)
        text.append(i > 0 ? ", " : "").append(quote_cell(names[i]));
    if (names.size() > shown) text += ", ...";
    return names.empty() ? "no names" : text;
}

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
        if (!index[c] || c == date_column) continue;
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
    std::string aggregate;  // a length column that cannot describe a single request
    // A line with one cell may be a title, but a record needs only a time if flags supply its lengths.
    int score = names.size() > (json && is_supplied(isl_column, options) ? 0U : 1U) ? 1 : 0;
    for (const TraceColumn c : trace_columns) {
        const auto& choice = choices[c];
        auto& index = layout.index[c];
        if (c == date_column) index = best_name(c, names, layout.index[time_column]);
        if (choice) index = position_of_name(names, choice->name);
        if (choice && !index) index = position_of_name(folded, fold_name(choice->name));
        if (!index) {
            if ((c == count_column || c == date_column) && (!choice || choice->name.empty())) continue;
            missing.append(missing.empty() ? "" : ",").append(column_roles[c]).append("=NAME");
            continue;
        }
        const std::string& name = names[*index];
        const NameMatch match = match_name(c, name);
        const bool derived = choice ? choice->derived : match.derived || layout.columns[c].derived;
        const double period = c == count_column ? std::max(match.per_seconds, 1.0) : match.per_seconds;
        layout.columns[c] = {name, derived, derived ? period : 0.0, choice.has_value()};
        if (c == date_column) {
            layout.hour_of_day = !options.time_unit && fold_name(layout.columns[time_column].name) == "hour";
            continue;
        }
        score += 2;
        if (c == time_column) {
            layout.unit = match.unit;
            layout.columns[c].unsure = !choice && !options.time_unit && match.rank == std::string_view::npos;
        }
        if (!layout.has_count() &&
            (layout.columns[c].per_seconds > 0.0 || (match.mean && !choice && !choices[count_column])))
            aggregate = name;
        if (is_length(c))
            layout.columns[c].unsure =
                !choice && !match.mean && !derived && !folded[*index].starts_with(column_roles[c]) &&
                (folded[*index].find("tok") != std::string::npos || folded[*index].starts_with("usage"));
        if (std::ranges::count(names, name) > 1) layout.duplicate = name;
    }
    const bool partial = options.partial_score && score >= *options.partial_score;
    if (!missing.empty() && !(partial && complete_partial(layout, names, choices, options))) {
        if (!json && score == 1 &&
            std::ranges::any_of(names, [](const auto& n) { return parse_cell_number(n, '.').has_value(); }) &&
            options.header_line != 0)
            missing +=
                "; without a header, set " + options.name("header-line") + " 0 and use positions as names";
        return tl::unexpected{LayoutMismatch{
            score, "found " + list_names(names) +
                       "; a trace needs a time and token counts of the input (isl) and output (osl); "
                       "if the file has them, name them with " +
                       options.name("columns") + " " + missing + advise_supplying(layout, options)}};
    }
    if (!aggregate.empty()) {
        return tl::unexpected{
            LayoutMismatch{score, "found " + list_names(names) + "; " + quote_cell(aggregate) +
                                      " covers several requests, but no column counts them; set " +
                                      options.name("columns") + " requests=NAME or rate=NAME"}};
    }
    layout.count_unknown = !layout.has_count() && !layout.published && !choices[count_column];
    layout.names = names;
    add_other_columns(layout);
    return layout;
}

}  // namespace dynaplan::wire
