#include "app/config/config_gather.hpp"

#include <algorithm>
#include <set>

#include "app/config/config_value.hpp"
#include "app/config/config_words.hpp"
#include "core/fields/removed_settings.hpp"
#include "core/text.hpp"

namespace dynaplan::app {
namespace {

using Kind = Node::Kind;

void report(Gathered& out, const Origin& at, const std::string& what) {
    out.problems.push_back(placed(at, what));
}

// `node` is the part of the structure `f` at `inner`, which is empty or ends with a dot.
void check_switches(const LaterField& f, const Node& node, const std::string& inner, const Origin& at,
                    Gathered& out) {
    FieldInfo boolean;
    boolean.type = FieldType::boolean;
    for (std::size_t i = 0; i < node.keys.size(); ++i) {
        const Node& item = node.items[i];
        const std::string name = inner + node.keys[i];
        if (std::ranges::count(f.switches, name) == 0) {
            check_switches(f, item, name + '.', at, out);
        } else if (const auto on = parse_single(boolean, item); !on || *on != FieldValue{false}) {
            report(out, {at.kind, at.place, item.line, at.name + '.' + name},
                   std::string{f.missing} + "; leave it at false");
        }
    }
}

// Dynamo's own value of a field that we do not have: is it at its default?
void check_later(const Row& row, const Node& node, const Origin& at, Gathered& out) {
    const LaterField& f = *row.later;
    const std::string missing = std::string{f.missing} + "; ";
    if (!f.structured) {
        const auto value = parse_single(f.info, node);
        if (!value) return report(out, at, value.error().message);
        if (!f.harmless && *value != f.standard)
            report(out, at, missing + "leave it at " + text_of(f.standard));
        out.settings[f.path()] = Setting{row, at, *value, {}};
    } else if (node.items.empty() && node.scalar == FieldValue{}) {
        out.settings.erase(f.path());
    } else if (!f.harmless) {
        report(out, at, missing + "remove it");
    } else if (node.kind == Kind::scalar) {
        report(out, at, "must be a map, a list or null");
    } else {
        check_switches(f, node, "", at, out);
        out.settings[f.path()] = Setting{row, at, true, {}};  // only its presence is kept
    }
}

std::size_t name_rank(const Row& row, const std::string& name) {
    const FieldInfo* info = row.info();
    if (info == nullptr) return 0;
    const auto alias = std::ranges::find(info->aliases, name);
    return alias == info->aliases.end() ? 0 : static_cast<std::size_t>(alias - info->aliases.begin()) + 1;
}

// Within one source the August name wins over the April one; between sources the later source wins.
void keep(Setting setting, Gathered& out) {
    const std::string path = setting.row.path();
    const auto old = out.settings.find(path);
    if (old != out.settings.end() && old->second.origin.kind == setting.origin.kind &&
        setting.origin.kind == Origin::Kind::file &&
        name_rank(setting.row, setting.origin.name) < name_rank(setting.row, old->second.origin.name)) {
        return;
    }
    out.settings[path] = std::move(setting);
}

void take(const Row& row, const Node& node, const Origin& at, Gathered& out) {
    if (row.later != nullptr) return check_later(row, node, at, out);
    if (row.list != nullptr) return keep(Setting{row, at, {}, node}, out);
    auto value = parse_single(*row.info(), node);
    if (value) return keep(Setting{row, at, std::move(*value), node}, out);
    std::string message = value.error().message;
    if (node.kind != Kind::scalar) {
        message += node.kind == Kind::list ? ", not a list" : ", not a map";
    } else if (row.info()->secret) {  // the usual message quotes the value
        message = "must be text; put it in quotes";
    } else if (row.path() == "discovery.backend" && text_of(node.scalar) == "mem") {  // Dynamo has it
        message +=
            "; mem is private to one process: use etcd or file, or use engines and list the workers in "
            "bus.endpoints";
    }
    report(out, at, message);
}

// Explains a missing space, and the names that other autoscalers use.
std::string known_mistake(const std::string& name) {
    if (const auto colon = name.find(':'); colon != std::string::npos)
        return "; add a space after \"" + name.substr(0, colon + 1) + "\"";
    if (name == "min_replicas" || name == "minReplicas") return "; did you mean min_endpoint?";
    if (name == "max_replicas" || name == "maxReplicas") return "; did you mean max_endpoint?";
    return {};
}

void unknown(Origin at, bool allow_unknown, Gathered& out) {
    if (is_removed_switch(at.name)) return report(out, at, std::string{removed_switch_message});
    // Without a space after its colon, a field's value is part of the name.
    if (const auto colon = at.name.find(':'); colon != std::string::npos) {
        const Row row = find_row(at.name.substr(0, colon));
        const bool secret = row.found() && row.later == nullptr && row.list == nullptr && row.info()->secret;
        if (secret || at.name.find('@') != std::string::npos) at.name.erase(colon + 1);
    }
    const std::string& name = at.name = excerpt(at.name);
    // A file with more unknown names than this is something else, and comparing costs.
    constexpr int suggestions_max = 100;
    std::string what = "unknown field";
    if (const std::string hint = known_mistake(name); !hint.empty()) {
        what += hint;
    } else if (out.suggestions++ < suggestions_max) {
        if (const auto near = nearest_row(name); !near.empty()) what += "; did you mean " + near + "?";
    }
    if (allow_unknown) {
        out.warnings.push_back(line_of(placed(at, what)));
    } else {
        report(out, at, what);
    }
}

// `section` has the place of the document, and the dotted prefix of the map's keys.
void gather_map(const Node& map, const Origin& section, bool allow_unknown, Gathered& out) {
    std::set<std::string> seen;
    for (std::size_t i = 0; i < map.items.size(); ++i) {
        const Node& value = map.items[i];
        const Origin at{Origin::Kind::file, section.place, value.line, section.name + map.keys[i]};
        if (!seen.insert(map.keys[i]).second) {
            report(out, {at.kind, at.place, at.line, excerpt(at.name)}, "is given twice");
        } else if (const Row row = find_row(at.name); row.found()) {
            take(row, value, at, out);
        } else if (!is_section(at.name)) {
            unknown(at, allow_unknown, out);
        } else if (value.kind == Kind::map) {
            gather_map(value, {at.kind, at.place, at.line, at.name + "."}, allow_unknown, out);
        } else if (value.scalar != FieldValue{} || value.kind == Kind::list) {
            // A section whose lines are all commented out reads as null.
            report(out, at, "is a section and must be a map of fields");
        }
    }
}

// A flag's text for a list: JSON, or values with commas between.
Node node_of_text(const Row& row, const std::string& text) {
    Node node;
    if (row.list == nullptr) {
        node.scalar = text == "null" ? FieldValue{} : FieldValue{text};
        return node;
    }
    const auto first = text.find_first_not_of(" \t");
    if (first != std::string::npos && (text[first] == '[' || text[first] == '{')) {
        if (auto parsed = parse_json(text)) return std::move(*parsed);
    }
    node.kind = row.list->pairs != nullptr ? Kind::map : Kind::list;
    const char separator = row.list->pairs != nullptr ? '&' : ',';
    for (std::size_t from = 0; from <= text.size();) {
        const auto to = std::min(text.find(separator, from), text.size());
        std::string part = text.substr(from, to - from);
        from = to + 1;
        // Blanks around a comma are how people write lists.
        if (node.kind == Kind::list) part = std::string{trim_blanks(part, " \t")};
        if (part.empty()) continue;
        Node item;
        if (node.kind == Kind::map) {
            const auto equals = std::min(part.find('='), part.size());
            node.keys.push_back(part.substr(0, equals));
            part = equals < part.size() ? part.substr(equals + 1) : std::string{};
        }
        item.scalar = std::move(part);
        node.items.push_back(std::move(item));
    }
    return node;
}

// Variables that are read as Dynamo reads them: anything but yes is no, and a lease that makes no sense is
// the default. Unlike in Dynamo, only a clear no turns the check of certificates off.
std::optional<FieldValue> lenient_environment(const Row& row, const std::string& text) {
    const std::string_view variable = row.environment();
    const std::string word = ascii_lower(trim_blanks(text, " \t"));
    if (variable == "PROMETHEUS_SSL_VERIFY")
        return FieldValue{word != "0" && word != "false" && word != "no" && word != "off"};
    if (variable == "NATS_TLS_INSECURE" || variable == "DYN_ZMQ_BROKER_ENABLED")
        return FieldValue{word == "1" || word == "true" || word == "yes" || word == "on"};
    if (variable == "ETCD_LEASE_TTL") {
        const auto ttl = coerce(*row.info(), FieldValue{text});
        return ttl ? *ttl : FieldValue{std::int64_t{10}};
    }
    return std::nullopt;
}

}  // namespace

void gather_environment(const Environment& environment, Gathered& out) {
    for (const Row& row : all_rows()) {
        if (row.environment().empty()) continue;
        const auto text = environment(row.environment());
        if (!text || text->empty()) continue;
        const Origin at{Origin::Kind::environment, std::string{row.environment()}, 0, row.path()};
        Node node = node_of_text(row, *text);
        if (const auto lenient = lenient_environment(row, *text)) node.scalar = *lenient;
        take(row, node, at, out);
    }
}

void gather_document(const Document& document, bool allow_unknown, Gathered& out) {
    gather_map(document.root, {Origin::Kind::file, document.place, 0, ""}, allow_unknown, out);
}

void gather_overrides(const std::vector<Override>& overrides, Gathered& out) {
    for (const Override& o : overrides) {
        const Origin at{Origin::Kind::flag, o.flag, 0, o.field};
        if (const Row row = find_row(o.field); row.found()) {
            take(row, node_of_text(row, o.value), at, out);
        } else if (o.field.starts_with("pools.")) {  // take_pools() checks it
            const Row form = o.field.ends_with(".scrape.targets") ? find_row("scrape.targets") : Row{};
            out.settings[o.field] = {
                {}, {at.kind, at.place, 0, excerpt(o.field)}, {}, node_of_text(form, o.value)};
        } else if (is_section(o.field)) {
            report(out, at, "is a section; specify one of its fields");
        } else {
            unknown(at, false, out);
        }
    }
}

const Setting* Gathered::find(const std::string& path) const {
    const auto found = settings.find(path);
    return found == settings.end() ? nullptr : &found->second;
}

bool Gathered::has_items(const std::string& path) const {
    const Setting* setting = find(path);
    return setting != nullptr && !setting->node.items.empty();
}

void Gathered::refuse(const std::string& path, const std::string& message, const std::string& place) {
    const Setting* s = find(path);
    problems.push_back(placed(s != nullptr ? s->origin : Origin{{}, place, 0, path}, message));
}

void Gathered::warn(const std::string& path, const std::string& message, const std::string& place) {
    const Setting* s = find(path);
    warnings.push_back(line_of(placed(s != nullptr ? s->origin : Origin{{}, place, 0, path}, message)));
}

PlacedProblem placed(const Origin& at, const std::string& message) {
    return {at.place, at.line, at.name + ": " + message};
}

std::string line_of(const PlacedProblem& p) {
    std::string out = p.place;
    if (p.line > 0) out += ":" + std::to_string(p.line);
    return out.empty() ? p.message : out + ": " + p.message;
}

}  // namespace dynaplan::app
