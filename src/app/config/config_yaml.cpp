// YAML through yaml-cpp's event interface: unlike its node tree it keeps every key, repeated ones too, and
// lets aliases be counted while they are expanded.
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <sstream>
#include <stdexcept>

#include "app/config/config_node.hpp"

namespace dynaplan::app {
namespace {

// Some of the library's problems have no place.
int line_of(const YAML::Mark& mark) { return std::max(mark.line, 0) + 1; }

class Refused : public std::runtime_error {
public:
    Refused(int line, const std::string& what) : std::runtime_error{what}, line_{line} {}
    Refused(const YAML::Mark& mark, const std::string& what) : Refused{line_of(mark), what} {}
    [[nodiscard]] int line() const { return line_; }

private:
    int line_;
};

// What a value takes, once for each of its copies.
struct Size {
    std::size_t nodes = 0;
    std::size_t bytes = 0;   // of its texts
    std::size_t levels = 0;  // lists and maps inside each other
};

Size size_of(const Node& n) {
    Size total{1, 0, 0};
    if (const auto* text = std::get_if<std::string>(&n.scalar)) total.bytes = text->size();
    for (const std::string& key : n.keys) total.bytes += key.size();
    for (const Node& item : n.items) {
        const Size of_item = size_of(item);
        total.nodes += of_item.nodes;
        total.bytes += of_item.bytes;
        total.levels = std::max(total.levels, of_item.levels);
    }
    if (n.kind != Node::Kind::scalar) ++total.levels;
    return total;
}

// Expands `<<` keys with PyYAML's precedence: explicit keys, then later `<<` keys, and within a list the
// earlier maps.
void expand_merge_keys(Node& map) {
    std::set<std::string> present{map.keys.begin(), map.keys.end()};
    for (std::size_t i = map.keys.size(); i-- > 0;) {
        if (map.keys[i] != "<<") continue;
        Node merged = std::move(map.items[i]);
        map.keys.erase(map.keys.begin() + static_cast<std::ptrdiff_t>(i));
        map.items.erase(map.items.begin() + static_cast<std::ptrdiff_t>(i));
        const auto sources =
            merged.kind == Node::Kind::list ? std::span<Node>{merged.items} : std::span<Node>{&merged, 1};
        for (Node& source : sources) {
            if (source.kind != Node::Kind::map)
                throw Refused{source.line, "the merge key << requires a map or a list of maps"};
            for (std::size_t k = 0; k < source.keys.size(); ++k) {
                if (present.contains(source.keys[k])) continue;
                map.keys.push_back(source.keys[k]);
                map.items.push_back(std::move(source.items[k]));
            }
            present.insert(source.keys.begin(), source.keys.end());
        }
    }
}

// Builds the tree; a map's events come as key, value, key, value. Lives for one document.
class TreeBuilder : public YAML::EventHandler {
public:
    [[nodiscard]] Node take() { return std::move(root_); }
    [[nodiscard]] const YAML::Mark& start() const { return start_; }

    void OnDocumentStart(const YAML::Mark& mark) override { start_ = mark; }
    void OnDocumentEnd() override {}

    void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
        scalar(mark, anchor, FieldValue{});
    }
    void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  const std::string& value) override {
        check_tag(mark, tag);
        scalar(mark, anchor, FieldValue{value});
    }
    void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
        const auto found = anchors_.find(anchor);
        if (found == anchors_.end()) throw Refused{mark, "recursive alias"};
        const Size size = size_of(found->second);
        count(mark, size);
        check_depth(mark, size.levels);
        Node copy = found->second;
        copy.line = line_of(mark);
        put(mark, std::move(copy));
    }
    void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                         YAML::EmitterStyle::value) override {
        check_tag(mark, tag);
        open(mark, anchor, Node::Kind::list);
    }
    void OnSequenceEnd() override { close(); }
    void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                    YAML::EmitterStyle::value) override {
        check_tag(mark, tag);
        open(mark, anchor, Node::Kind::map);
    }
    void OnMapEnd() override { close(); }

private:
    struct Open {
        Node node;
        YAML::anchor_t anchor = 0;
        YAML::Mark mark;
        bool has_key = false;
        std::string key;
        int key_line = 0;
    };

    static void check_tag(const YAML::Mark& mark, const std::string& tag) {
        constexpr std::string_view plain = "tag:yaml.org,2002:";
        if (tag.empty() || tag == "?" || tag == "!") return;
        if (std::string_view{tag}.substr(0, plain.size()) == plain) {
            const std::string_view type = std::string_view{tag}.substr(plain.size());
            for (const std::string_view known : {"str", "int", "float", "bool", "null", "map", "seq"}) {
                if (type == known) return;
            }
        }
        // A local tag is more often a password without quotes, so it is not shown.
        if (tag.starts_with('!'))
            throw Refused{mark, "tags are not supported; put a value that starts with ! in quotes"};
        throw Refused{mark, "the tag " + tag + " is not supported"};
    }

    void count(const YAML::Mark& mark, const Size& more) {
        nodes_ += more.nodes;
        bytes_ += more.bytes;
        if (nodes_ > config_nodes_max) {
            throw Refused{mark,
                          "more than " + std::to_string(config_nodes_max) + " values (aliases expanded)"};
        }
        if (bytes_ > config_bytes_max) {
            throw Refused{
                mark, "more than " + std::to_string(config_bytes_max) + " bytes of text (aliases expanded)"};
        }
    }
    void check_depth(const YAML::Mark& mark, std::size_t levels) const {
        if (open_.size() + levels > config_depth_max) {
            throw Refused{mark, "nested deeper than " + std::to_string(config_depth_max) + " levels"};
        }
    }

    void scalar(const YAML::Mark& mark, YAML::anchor_t anchor, FieldValue value) {
        Node n;
        n.scalar = std::move(value);
        n.line = line_of(mark);
        count(mark, size_of(n));
        if (anchor != 0) anchors_[anchor] = n;
        put(mark, std::move(n));
    }

    void open(const YAML::Mark& mark, YAML::anchor_t anchor, Node::Kind kind) {
        count(mark, {1, 0, 1});
        check_depth(mark, 1);
        if (!open_.empty() && open_.back().node.kind == Node::Kind::map && !open_.back().has_key) {
            throw Refused{mark, "a key must be a string"};
        }
        Open level;
        level.node.kind = kind;
        level.node.line = line_of(mark);
        level.anchor = anchor;
        level.mark = mark;
        open_.push_back(std::move(level));
    }

    void close() {
        Open done = std::move(open_.back());
        open_.pop_back();
        expand_merge_keys(done.node);
        if (done.anchor != 0) {
            count(done.mark, size_of(done.node));
            anchors_[done.anchor] = done.node;
        }
        put(done.mark, std::move(done.node));
    }

    void put(const YAML::Mark& mark, Node n) {
        if (open_.empty()) {
            root_ = std::move(n);
            return;
        }
        Open& parent = open_.back();
        if (parent.node.kind == Node::Kind::list) {
            parent.node.items.push_back(std::move(n));
        } else if (parent.has_key) {
            n.line = parent.key_line;
            parent.node.keys.push_back(std::move(parent.key));
            parent.node.items.push_back(std::move(n));
            parent.has_key = false;
        } else {
            const auto* text = std::get_if<std::string>(&n.scalar);
            if (n.kind != Node::Kind::scalar || text == nullptr)
                throw Refused{mark, "a key must be a string"};
            parent.key = *text;
            parent.key_line = line_of(mark);
            parent.has_key = true;
        }
    }

    YAML::Mark start_;
    Node root_;
    std::vector<Open> open_;
    std::map<YAML::anchor_t, Node> anchors_;
    std::size_t nodes_ = 0;
    std::size_t bytes_ = 0;
};

}  // namespace

std::string plain_text(std::string_view text) {
    if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
    std::string plain;
    while (!text.empty()) {
        const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
        const std::string_view start = line.substr(std::min(line.find_first_not_of(' '), line.size()), 3);
        if (start != "```" && start != "~~~") plain += line;
        text.remove_prefix(line.size());
        if (text.empty()) break;
        plain += '\n';
        text.remove_prefix(text.starts_with("\r\n") ? 2 : 1);
    }
    return plain;
}

Result<Node> parse_yaml(std::string_view text) {
    try {
        std::istringstream in{std::string{text}};
        YAML::Parser parser{in};
        TreeBuilder builder;
        if (!parser.HandleNextDocument(builder))
            return document_failure(1, "contains no value; write {} for all defaults");
        Node root = builder.take();
        // Empty documents may follow. At a stray comma the parser yields them forever, without advancing.
        for (int previous = -1;;) {
            TreeBuilder next;
            if (!parser.HandleNextDocument(next)) return root;
            const Node more = next.take();
            if (more.kind != Node::Kind::scalar || more.scalar != FieldValue{} ||
                next.start().pos <= previous)
                throw Refused{next.start(), "contains more than one YAML document"};
            previous = next.start().pos;
        }
    } catch (const Refused& e) {
        return document_failure(e.line(), e.what());
    } catch (const YAML::Exception& e) {
        // After a colon, the library quotes the input, which may be a password.
        return document_failure(line_of(e.mark), e.msg.substr(0, e.msg.find(": ")));
    } catch (const std::exception& e) {
        return document_failure(1, e.what());
    }
}

}  // namespace dynaplan::app
