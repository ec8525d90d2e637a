// From the value of --config to a document.
#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>

#include "app/config/config_node.hpp"
#include "app/config/config_words.hpp"
#include "core/text.hpp"

namespace dynaplan::app {
namespace {

namespace fs = std::filesystem;

Result<std::string> read_file(const std::string& path) {
    std::ifstream in{path, std::ios::binary};
    if (!in) return failure(path + ": failed to read the file");
    std::string text(config_bytes_max + 1, '\0');
    in.read(text.data(), static_cast<std::streamsize>(text.size()));
    if (in.bad()) return failure(path + ": failed to read the file");
    text.resize(static_cast<std::size_t>(in.gcount()));
    if (text.size() > config_bytes_max) {
        return failure(path + ": is larger than " + std::to_string(config_bytes_max) +
                       " bytes, the limit for a configuration file");
    }
    return text;
}

Result<Node> parse(const std::string& extension, std::string_view text) {
    if (extension == ".yaml" || extension == ".yml") return parse_yaml(text);
    if (extension == ".json") return parse_json(text);
    if (auto node = parse_json(text)) return node;
    return parse_yaml(text);
}

bool looks_like_json(std::string_view value) {
    const auto first = value.find_first_not_of(" \t\r\n");
    return first != std::string::npos && (value[first] == '{' || value[first] == '[');
}

// A name that is meant as a file is told as such; anything else gets both possibilities named.
Error not_a_source(const std::string& value) {
    return Error{"--config: \"" + excerpt(value) + "\" is neither an existing file nor inline JSON ({...})"};
}

// Detects UTF-16 and UTF-32 from a byte order mark, or UTF-16 from the zero bytes of 2 ASCII characters.
std::string_view wide_encoding(std::string_view text) {
    using namespace std::string_view_literals;
    if (text.starts_with("\xFF\xFE\0\0"sv) || text.starts_with("\0\0\xFE\xFF"sv)) return "UTF-32";
    if (text.starts_with("\xFF\xFE") || text.starts_with("\xFE\xFF")) return "UTF-16";
    const auto zero = [text](std::size_t i) { return text[i] == '\0'; };
    return text.size() >= 4 && zero(0) != zero(1) && zero(0) == zero(2) && zero(1) == zero(3) ? "UTF-16" : "";
}

// Finds a "key:value" line up to the line of `error`. YAML reads it as text, and often fails only later.
std::optional<std::string> missing_space_error(std::string_view text, std::string_view error) {
    constexpr std::string_view key_characters = "abcdefghijklmnopqrstuvwxyz0123456789_.";
    int error_line = 0;
    std::from_chars(error.data(), error.data() + error.size(), error_line);
    std::ptrdiff_t depth = 0;  // inside brackets, "host:port" is a valid value
    for (int number = 1; number <= error_line && !text.empty(); ++number) {
        std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
        line = line.substr(0, line.find('#'));
        line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
        const auto colon = line.find_first_not_of(key_characters);
        if (depth == 0 && colon > 0 && colon < line.size() && line[colon] == ':') {
            const std::string_view value = line.substr(colon + 1);
            if (!value.empty() && value.front() > ' ' && value.front() <= '~' && !value.starts_with("//"))
                return document_failure(
                           number, "add a space after \"" + std::string{line.substr(0, colon + 1)} + "\"")
                    .value()
                    .message;
        }
        depth += std::ranges::count_if(line, [](char c) { return c == '[' || c == '{'; }) -
                 std::ranges::count_if(line, [](char c) { return c == ']' || c == '}'; });
    }
    return std::nullopt;
}

Result<Document> checked(std::string place, std::string_view text, Result<Node> node) {
    if (node && node->kind != Node::Kind::map)
        node = document_failure(std::max(1, node->line), "expected a map of fields, such as \"ttft: 500\"");
    if (node) return Document{std::move(place), std::move(*node)};
    const std::string& error = node.error().message;
    return failure(place + ":" +
                   missing_space_error(text, error).value_or(error + whitespace_hint(text, error)));
}

}  // namespace

std::string whitespace_hint(std::string_view text, std::string_view error) {
    int error_line = 0;
    std::from_chars(error.data(), error.data() + error.size(), error_line);
    const bool tabs_allowed = looks_like_json(text);
    for (int number = 1; number <= error_line && !text.empty(); ++number) {
        std::string_view line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(line.size() + 1, text.size()));
        line = line.substr(0, line.find('#'));
        const auto indent = line.find_first_not_of(" \t\r");
        if (indent == std::string_view::npos) continue;
        const std::string place = "; line " + std::to_string(number);
        if (!tabs_allowed && line.find('\t') < indent) return place + " is indented with a tab: use spaces";
        if (const auto name = find_unicode_space(line); !name.empty())
            return place + " contains <" + std::string{name} + ">: use a regular space";
    }
    return {};
}

tl::unexpected<Error> document_failure(int line, std::string_view what) {
    constexpr std::size_t shown_max = 200;  // parsers quote what they read, whole
    return failure(std::to_string(line) + ": " + printable(what, shown_max));
}

Result<Document> read_document(const std::string& value) {
    if (value.empty()) return failure("--config: is empty; pass a file or inline JSON");
    // A path error ("name too long") counts as "not a file".
    std::error_code error;
    const auto status = fs::status(value, error);
    if (!error && fs::is_directory(status)) return failure(value + ": is a directory, not a file");
    if (!error && fs::exists(status) && !fs::is_regular_file(status)) {
        return failure(value + ": is not a regular file");
    }
    if (error || !fs::is_regular_file(status)) {
        if (!looks_like_json(value)) return tl::unexpected<Error>{not_a_source(value)};
        if (value.size() > config_bytes_max) return failure("--config: inline JSON is too large");
        return checked("--config", value, parse_json(value));
    }
    const auto text = read_file(value);
    if (!text) return failure(text.error().message);
    if (const auto encoding = wide_encoding(*text); !encoding.empty())
        return failure(value + ": is encoded as " + std::string{encoding} + "; save it as UTF-8");
    const std::string body = plain_text(*text);
    if (body.find('\0') != std::string_view::npos) return failure(value + ": is not a text file");
    if (trim_blanks(body).empty()) {
        return failure(value + ": is empty; write {} for all defaults");
    }
    return checked(value, body, parse(ascii_lower(fs::path{value}.extension().string()), body));
}

}  // namespace dynaplan::app
