#include "wire/base/cell_text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include "core/printable.hpp"
#include "core/text.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/utf8.hpp"

namespace dynaplan::wire {

namespace {

constexpr std::string_view cell_digits = "0123456789";
constexpr std::string_view cell_letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
constexpr std::size_t value_bytes_max = 64;

std::optional<double> finite_number(std::string_view text) {
    const auto value = parse_exact<double>(text);
    return value && std::isfinite(*value) ? value : std::nullopt;
}

std::string with_plain_spaces(std::string_view text) {
    std::string out{text};
    for (const std::string_view space : {"\u00a0", "\u202f", "\u2009"}) {
        for (auto at = out.find(space); at != std::string::npos; at = out.find(space))
            out.replace(at, space.size(), " ");
    }
    return out;
}

std::string padded_to_two(std::string_view digits) {
    return std::string(digits.size() == 1 ? 1 : 0, '0').append(digits);
}

// Empty for an unknown name.
std::string month_number(std::string_view name) {
    constexpr std::array<std::string_view, 12> months{"january",   "february", "march",    "april",
                                                      "may",       "june",     "july",     "august",
                                                      "september", "october",  "november", "december"};
    for (std::size_t i = 0; i < months.size() && name.size() >= 3; ++i) {
        if (months[i].starts_with(fold_name(name))) return std::to_string(i + 1);
    }
    return {};
}

// The next two functions only rewrite text as ISO 8601; read_date_time validates the result.
std::string take_iso_date(std::string_view& text, bool day_first) {
    std::array<std::string, 3> parts;
    for (std::size_t i = 0; i < parts.size(); ++i) {
        if (i > 0 && take_run(text, "-/., ") == "." && i == 2) day_first = true;
        parts[i] = take_run(text, cell_digits);
        if (parts[i].empty() && i < 2) {
            parts[i] = month_number(take_run(text, cell_letters));
            day_first = i == 1;
        }
    }
    auto& [year, month, day] = parts;
    if (year.size() != 4) {
        std::swap(year, day);
        if (!day_first) std::swap(month, day);
        if (year.size() == 2) year = "20" + year;
    }
    return year + '-' + padded_to_two(month) + '-' + padded_to_two(day);
}

std::string iso_time_of_day(std::string_view text) {
    if (text.empty()) return "00:00:00";
    take_run(text, "Tt ,:@_");
    std::string hour{take_run(text, cell_digits)};
    std::string rest{take_run(text, "0123456789:.,")};
    if (rest.size() == 3) rest += ":00";
    std::replace(rest.begin(), rest.end(), ',', '.');
    while (!(text = trim_cell(text)).empty()) {
        const std::string word = fold_name(take_run(text, cell_letters));
        if (word == "am" || word == "pm") {
            const double value = finite_number(hour).value_or(0.0);
            if (value < 1.0 || value > 12.0) return {};
            hour = std::to_string(static_cast<int>(value) % 12 + (word == "pm" ? 12 : 0));
        } else if (word.empty()) {
            if (text.front() != '+' && text.front() != '-') return {};
            rest += take_run(text, "+-0123456789:");
        } else if (word != "z" && word != "utc" && word != "gmt" &&
                   rest.find_first_of("+-") == std::string::npos) {
            return {};  // other zone names are ambiguous without an offset
        }
    }
    return padded_to_two(hour) + rest;
}

}  // namespace

std::string_view take_run(std::string_view& text, std::string_view characters) {
    const std::string_view run = text.substr(0, text.find_first_not_of(characters));
    text.remove_prefix(run.size());
    return run;
}

std::string_view trim_cell(std::string_view text) {
    const auto blank = [](char c) { return c == ' ' || c == '\t' || c == '\r'; };
    while (!text.empty() && blank(text.front())) text.remove_prefix(1);
    while (!text.empty() && blank(text.back())) text.remove_suffix(1);
    return text;
}

std::string fold_name(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (c >= 'A' && c <= 'Z') out += static_cast<char>(c - 'A' + 'a');
        if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || static_cast<unsigned char>(c) >= 0x80)
            out += c;
    }
    return out;
}

std::string quote_cell(std::string_view text) { return '"' + printable(text, value_bytes_max) + '"'; }

std::string significant_digits(double value, int digits) {
    std::array<char, 32> text{};
    return {
        text.data(),
        std::to_chars(text.data(), text.data() + text.size(), value, std::chars_format::general, digits).ptr};
}

bool is_missing_value(std::string_view text) {
    constexpr std::array<std::string_view, 8> words{"",   "nan",       "null",   "none",
                                                    "na", "undefined", "nodata", "div0"};
    return std::ranges::find(words, fold_name(text)) != words.end();
}

std::optional<double> parse_cell_number(std::string_view text, char decimal) {
    if (const auto plain = decimal == '.' ? finite_number(text) : std::nullopt) return plain;
    if (text.size() > value_bytes_max) return std::nullopt;
    const std::string spaced = with_plain_spaces(text);
    text = trim_cell(spaced);
    std::string_view exponent;
    using Suffix = std::pair<std::string_view, std::string_view>;
    for (const auto& [suffix, power] :
         {Suffix{"K", "e3"}, Suffix{"k", "e3"}, Suffix{"M", "e6"}, Suffix{"Mil", "e6"}}) {
        if (!exponent.empty() || !text.ends_with(suffix)) continue;
        text = trim_cell(text.substr(0, text.size() - suffix.size()));
        exponent = power;
    }
    if (text.starts_with('+')) text.remove_prefix(1);
    std::string plain{take_run(text, "-")};
    const std::string_view lead = take_run(text, cell_digits);
    plain += lead;
    const std::string_view group_marks = decimal == '.' ? ", '_" : ". '_";
    while (!text.empty() && group_marks.find(text.front()) != std::string_view::npos) {
        text.remove_prefix(1);
        const std::string_view group = take_run(text, cell_digits);
        if (group.size() != 3 || lead.empty() || lead.size() > 3 || lead.front() == '0') return std::nullopt;
        if (text.find_first_of("eE") != std::string_view::npos) return std::nullopt;
        plain += group;
    }
    plain.append(text).append(exponent);
    std::replace(plain.begin(), plain.end(), decimal, '.');
    return finite_number(plain);
}

std::optional<double> parse_cell_date(std::string_view text, bool day_first) {
    std::optional<TimePoint> at = read_date_time(text);
    if (!at && text.size() <= value_bytes_max) {
        const std::string spaced = with_plain_spaces(text);
        std::string_view rest = spaced;
        if (rest.find(", ") == 3) rest.remove_prefix(5);  // a weekday
        const std::string date = take_iso_date(rest, day_first);
        at = read_date_time(date + 'T' + iso_time_of_day(rest));
    }
    if (!at) return std::nullopt;
    return seconds_of(*at);
}

std::optional<double> parse_short_year_date(std::string_view text) {
    if (text.find_first_not_of(cell_digits) != 2) return std::nullopt;
    return parse_cell_date("20" + std::string{text}, false);
}

std::optional<double> parse_any_cell_date(std::string_view text) {
    for (const bool day_first : {true, false}) {
        if (const auto at = parse_cell_date(text, day_first)) return at;
    }
    return parse_short_year_date(text);
}

std::optional<double> parse_compact_date(double number) {
    if (!(number >= 2e7 && number < 3e13) || number != std::floor(number)) return std::nullopt;
    std::string text = std::to_string(static_cast<long long>(number));
    if (text.size() % 2 != 0 || text < "2010" || text >= "2050") return std::nullopt;
    text.resize(14, '0');
    text.insert(12, 1, ':').insert(10, 1, ':').insert(8, 1, 'T').insert(6, 1, '-').insert(4, 1, '-');
    return parse_cell_date(text, false);
}

bool is_time_of_day(std::string_view text) {
    const std::size_t digits = take_run(text, cell_digits).size();
    return (digits == 1 || digits == 2) && text.starts_with(':');
}

double strip_rate_unit(std::string_view& text) {
    for (const std::string_view unit : {" req/s", " reqps", " ops/s", " c/s", " req/m", " ops/m", " c/m"}) {
        if (!text.ends_with(unit)) continue;
        text.remove_suffix(unit.size());
        return unit.ends_with('m') ? 60.0 : 1.0;
    }
    return 0.0;
}

}  // namespace dynaplan::wire
