#include "app/config/target_file.hpp"

#include <algorithm>
#include <utility>

#include "app/config/config_app.hpp"
#include "app/config/config_node.hpp"
#include "app/config/config_words.hpp"
#include "core/text.hpp"

namespace dynaplan::app {
namespace {

using TargetLines = std::vector<TargetLine>;

bool is_visible_ascii(std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return c > ' ' && c < '\x7f'; });
}

// Removes the first line from `text` and returns it without its comment and surrounding blanks.
std::string_view pop_line(std::string_view& text) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    // A '#' within a word starts no comment: it may be part of a password.
    line = line.substr(0, line.starts_with('#') ? 0 : std::min(line.find(" #"), line.find("\t#")));
    return trim_blanks(line, " \t");
}

Result<void> add_target(TargetLine target, std::string_view scheme, TargetLines& out) {
    if (out.size() == max_scrape_targets)
        return document_failure(target.line,
                                "exceeds the limit of " + std::to_string(max_scrape_targets) + " targets");
    auto url = target_url(target.url, scheme);
    if (!url) return document_failure(target.line, url.error().message);
    target.url = std::move(*url);
    out.push_back(std::move(target));
    return {};
}

struct GroupLabels {
    std::optional<Role> role{};
    std::optional<std::string> worker_id{};
    std::string scheme{};
    std::string path{};
};

// In lower case and without spaces, so that "Decode " is not taken for a role that is meant for something
// else.
std::string letters_of(std::string_view text) {
    std::string letters = ascii_lower(text);
    std::erase(letters, ' ');
    return letters;
}

// Other labels, and roles such as "gpu-node", are meant for Prometheus.
Result<void> read_group_labels(const Node& map, GroupLabels& out) {
    for (std::size_t i = 0; i < map.keys.size(); ++i) {
        const std::string value = text_of(map.items[i].scalar);
        if (letters_of(map.keys[i]) == "role") out.role = role_from(letters_of(value));
        if (map.keys[i] == "__scheme__") out.scheme = value;
        if (map.keys[i] == "__metrics_path__") out.path = value.starts_with('/') ? value : "/" + value;
        if (map.keys[i] != "worker_id") continue;
        if (const auto valid = check_worker_id(value); !valid)
            return document_failure(map.items[i].line, valid.error().message);
        out.worker_id = value;
    }
    return {};
}

Result<void> add_group(const Node& group, std::string_view scheme, TargetLines& out) {
    if (const auto* url = std::get_if<std::string>(&group.scalar))
        return add_target({group.line, *url}, scheme, out);
    const char* expected = "expected a URL or {targets: [HOST:PORT, ...], labels: {...}}";
    const Node* targets = nullptr;
    GroupLabels labels{.scheme = std::string{scheme}};
    for (std::size_t i = 0; i < group.keys.size(); ++i) {
        const Node& value = group.items[i];
        const bool null = value.kind == Node::Kind::scalar && value.scalar == FieldValue{};
        if (group.keys[i] == "targets" && value.kind == Node::Kind::list && targets == nullptr) {
            targets = &value;
        } else if (group.keys[i] == "labels" && (null || value.kind == Node::Kind::map)) {
            if (auto read = read_group_labels(value, labels); !read) return read;
        } else {
            return document_failure(value.line, expected);
        }
    }
    if (targets == nullptr) return document_failure(group.line, expected);
    for (const Node& item : targets->items) {
        const auto* text = std::get_if<std::string>(&item.scalar);
        if (text == nullptr) return document_failure(item.line, "expected HOST:PORT or a URL");
        const bool full = text->find('/') != std::string::npos;
        const std::string url = full ? *text : labels.scheme + "://" + *text + labels.path;
        if (auto added = add_target({item.line, url, labels.role, labels.worker_id}, scheme, out); !added)
            return added;
    }
    return {};
}

Result<TargetLines> parse_groups(std::string_view text, std::string_view scheme) {
    auto root = parse_json(text);
    if (!root) {
        // The YAML parser blames line 1 for JSON that is cut off.
        const bool json = text.find('[') == text.find_first_not_of(" \t\r\n");
        if (auto yaml = parse_yaml(text); yaml || !json) root = std::move(yaml);
    }
    if (!root) return tl::unexpected{root.error()};
    if (root->kind != Node::Kind::list)
        return document_failure(std::max(root->line, 1),
                                "expected a list, such as [{\"targets\": [\"HOST:PORT\"]}]");
    TargetLines targets;
    for (const Node& group : root->items) {
        if (const auto added = add_group(group, scheme, targets); !added)
            return tl::unexpected{added.error()};
    }
    return targets;
}

bool starts_document(std::string_view line) {
    const bool ipv6 = line.find("]:") < line.find_first_of("\"' {/");
    return line.starts_with('-') || line.starts_with('{') || (line.starts_with('[') && !ipv6);
}

}  // namespace

Result<std::string> target_url(std::string_view text, std::string_view scheme) {
    if (text.find('@') != std::string_view::npos)
        return failure("a URL must not contain credentials; use scrape.token_file");
    const std::string_view query = text.substr(std::min(text.find('?'), text.size()));
    if (!query.empty() && (!query.starts_with("?model=") || query.find('&') != std::string_view::npos))
        return failure(
            "the only query that a URL can have is ?model=NAME; for credentials, use scrape.token_file");
    if (is_visible_ascii(text) && text.find_first_of(",;\"#") == std::string_view::npos) {
        if (text.find("://") != std::string_view::npos) return std::string{text};
        if (host_port(std::string{text.substr(0, text.find('/'))}))
            return std::string{scheme} + "://" + std::string{text};
    }
    return failure("expected one URL or HOST:PORT, not \"" + excerpt(text) + "\"");
}

Result<void> check_bus_url(const std::string& url) {
    const auto has_scheme = [&url](std::string_view s) { return url.starts_with(s) && url != s; };
    const auto address = has_scheme("tcp://") ? host_port(url.substr(6)) : std::nullopt;
    if (has_scheme("ipc://") || has_scheme("inproc://") || (address && address->port > 0)) return {};
    if (url.find('@') != std::string::npos)
        return failure("url must be tcp://host:port or ipc://path, without credentials");
    return failure("url must be tcp://host:port or ipc://path, not \"" + excerpt(url) + "\"");
}

Result<void> check_worker_id(std::string_view id) {
    constexpr std::size_t max_length = 253;
    if (!id.empty() && id.size() <= max_length && is_visible_ascii(id)) return {};
    return failure("worker_id must be 1 to 253 ASCII characters without spaces");
}

Result<std::vector<TargetLine>> parse_target_file(std::string_view text, std::string_view scheme) {
    if (text.size() > config_bytes_max)
        return document_failure(
            1, "the file exceeds the limit of " + std::to_string(config_bytes_max) + " bytes");
    if (text.find('\0') != std::string_view::npos)
        return document_failure(1, "the file is binary or UTF-16; save it as UTF-8");
    const std::string plain = plain_text(text);
    TargetLines targets;
    std::string_view rest = plain;
    for (int number = 1; !rest.empty(); ++number) {
        const std::string_view line = pop_line(rest);
        if (line.empty()) continue;
        if (targets.empty() && starts_document(line)) {
            auto groups = parse_groups(plain, scheme);
            if (!groups) groups.error().message += whitespace_hint(plain, groups.error().message);
            return groups;
        }
        if (const auto added = add_target({number, std::string{line}}, scheme, targets); !added)
            return tl::unexpected{added.error()};
    }
    if (targets.empty())
        return document_failure(1, "the file lists no targets; write [] if no engine is running");
    return targets;
}

}  // namespace dynaplan::app
