#include "wire/metrics/metrics_line.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "wire/base/json_nearest.hpp"
#include "wire/metrics/metric_value.hpp"

namespace dynaplan::wire {

namespace {

bool is_space_or_tab(char c) { return c == ' ' || c == '\t'; }

// find_first_of() calls memchr for each character.
std::string_view text_until(std::string_view text, auto ends) {
    return {text.begin(), std::ranges::find_if(text, ends)};
}

std::string_view without_blanks(std::string_view text) {
    return {std::ranges::find_if_not(text, is_space_or_tab), text.end()};
}

std::string_view take_word(std::string_view& text) {
    text = without_blanks(text);
    const std::string_view word = text_until(text, is_space_or_tab);
    text.remove_prefix(word.size());
    return word;
}

bool is_label_name(std::string_view name) {
    if (name.empty() || (name[0] >= '0' && name[0] <= '9')) return false;
    for (const char c : name) {
        const bool fine =
            (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
        if (!fine) return false;
    }
    return true;
}

// What stands between quotes; `text` begins after the first one and afterwards behind the last.
std::optional<std::string> take_quoted(std::string_view& text) {
    std::string out{text_until(text, [](char c) { return c == '"' || c == '\\'; })};
    for (std::size_t i = out.size(); i < text.size(); ++i) {
        if (text[i] == '"') {
            text.remove_prefix(i + 1);
            return out;
        }
        if (text[i] != '\\') {
            out += text[i];
            continue;
        }
        if (++i == text.size()) break;
        if (text[i] == 'n') {
            out += '\n';
        } else if (text[i] == '\\' || text[i] == '"') {
            out += text[i];
        } else {
            return std::nullopt;
        }
    }
    return std::nullopt;
}

// `text` begins after the opening brace and afterwards behind the closing one. Says what is wrong.
std::string take_labels(std::string_view& text, MetricLabels& out) {
    for (;;) {
        text = without_blanks(text);
        if (text.starts_with('}')) break;
        const std::size_t equals = text.find('=');
        if (equals == std::string_view::npos) return "missing label value";
        std::string_view before = text.substr(0, equals);
        const std::string_view name = take_word(before);
        if (!is_label_name(name) || !without_blanks(before).empty()) return "invalid label name";
        text = without_blanks(text.substr(equals + 1));
        if (!text.starts_with('"')) return "unquoted label value";
        text.remove_prefix(1);
        auto value = take_quoted(text);
        if (!value) return "unterminated label value";
        if (!out.emplace(name, std::move(*value)).second) return "duplicate label " + std::string{name};
        text = without_blanks(text);
        if (text.starts_with(',')) {
            text.remove_prefix(1);
        } else if (!text.starts_with('}')) {
            return "unterminated label set";
        }
    }
    text.remove_prefix(1);
    return "";
}

}  // namespace

std::string_view metric_name_of(std::string_view line) {
    line = without_blanks(line);
    if (line.starts_with('#')) return {};
    return text_until(line, [](char c) { return c == '{' || is_space_or_tab(c); });
}

Result<MetricsLine> parse_metrics_line(std::string_view line) {
    MetricsLine out;
    out.name = metric_name_of(line);
    std::string_view rest = without_blanks(line).substr(out.name.size());
    rest = without_blanks(rest);
    if (rest.starts_with('{')) {
        rest.remove_prefix(1);
        if (const std::string problem = take_labels(rest, out.labels); !problem.empty())
            return failure(problem);
    }
    const std::string_view number = take_word(rest);
    const auto value = parse_metric_value(number);
    if (!value) return failure(in_quotes(number) + " is not a number");
    out.value = *value;
    rest = without_blanks(rest);
    if (!rest.empty() && !rest.starts_with('#')) {
        const std::string_view timestamp = take_word(rest);
        if (!parse_metric_value(timestamp)) return failure(in_quotes(timestamp) + " is not a timestamp");
        rest = without_blanks(rest);
    }
    if (!rest.empty() && !rest.starts_with('#')) return failure("unexpected text after the value");
    return out;
}

}  // namespace dynaplan::wire
