// JSON through the callback of nlohmann's parser, which also sees the keys that are given twice.
#include <nlohmann/json.hpp>

#include <algorithm>
#include <sstream>
#include <stdexcept>

#include "app/config/config_node.hpp"

namespace dynaplan::app {
namespace {

using Parsed = nlohmann::json::parse_event_t;

FieldValue scalar_of(const nlohmann::json& v) {
    if (v.is_boolean()) return v.get<bool>();
    if (v.is_string()) return v.get<std::string>();
    const bool too_large = v.is_number_unsigned() && v.get<std::uint64_t>() > std::uint64_t{INT64_MAX};
    if (v.is_number_integer() && !too_large) return v.get<std::int64_t>();
    return v.is_null() ? FieldValue{} : FieldValue{v.get<double>()};
}

// "[json.exception.parse_error.101] parse error at line 3, column 5: syntax error ..."
std::string without_prefix(std::string text) {
    if (const auto bracket = text.find("] "); bracket != std::string::npos) text.erase(0, bracket + 2);
    const auto colon = text.find(": ");
    if (text.starts_with("parse error at") && colon != std::string::npos) text.erase(0, colon + 2);
    // The input that the parser quotes may be a secret.
    if (const auto quote = text.find("; last read: '"); quote != std::string::npos) {
        const auto expected = text.rfind("'; expected ");
        text.erase(quote, expected != std::string::npos && expected > quote ? expected + 1 - quote
                                                                            : std::string::npos);
    }
    return text;
}

}  // namespace

Result<Node> parse_json(std::string_view text) {
    std::istringstream in{std::string{text}};
    int lines = 1;
    // Where the parser is. A number is only known to have ended by the character after it, so its own line
    // may be one too high; in a map the key's line is used, which is exact.
    const auto line = [&] {
        const auto unread = static_cast<std::size_t>(std::max<std::streamsize>(in.rdbuf()->in_avail(), 0));
        const std::string_view read = text.substr(0, text.size() - unread);
        text.remove_prefix(read.size());
        return lines += static_cast<int>(std::ranges::count(read, '\n'));
    };
    Node document;  // its one item is the root
    std::vector<Node*> open{&document};
    std::size_t nodes = 0;
    int key_line = 0;
    const auto take = [&](int, Parsed event, const nlohmann::json& value) {
        Node& parent = *open.back();
        if (event == Parsed::key) {
            parent.keys.push_back(value.get<std::string>());
            key_line = line();
        } else if (event == Parsed::object_end || event == Parsed::array_end) {
            open.pop_back();
        } else {
            if (event != Parsed::value && open.size() > config_depth_max)
                throw std::length_error{"nested deeper than " + std::to_string(config_depth_max) + " levels"};
            if (++nodes > config_nodes_max)
                throw std::length_error{"more than " + std::to_string(config_nodes_max) + " values"};
            Node& node = parent.items.emplace_back();
            node.line = parent.kind == Node::Kind::map ? key_line : line();
            if (event == Parsed::value) {
                node.scalar = scalar_of(value);
            } else {
                node.kind = event == Parsed::object_start ? Node::Kind::map : Node::Kind::list;
                open.push_back(&node);
            }
        }
        return true;
    };
    try {
        [[maybe_unused]] const auto parsed = nlohmann::json::parse(in, take);
    } catch (const nlohmann::json::exception& e) {
        return document_failure(line(), without_prefix(e.what()));
    } catch (const std::length_error& e) {
        return document_failure(line(), e.what());
    }
    return std::move(document.items.front());
}

}  // namespace dynaplan::app
