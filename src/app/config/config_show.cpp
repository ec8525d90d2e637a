#include <algorithm>
#include <nlohmann/json.hpp>

#include "app/config/config_describe.hpp"
#include "app/config/config_pools.hpp"
#include "app/config/config_value.hpp"

namespace dynaplan::app {
namespace {

using Json = nlohmann::ordered_json;

std::string dumped(const Json& json, int indent = -1) {
    return json.dump(indent, ' ', false, Json::error_handler_t::replace);
}

constexpr const char* hidden = "(hidden)";

// "file planner.yaml:3", "flag --ttft", "environment PROMETHEUS_ENDPOINT", "preset dynaplan" or "default".
std::string origin_text(const Origin& o) {
    constexpr std::array kinds{"default", "preset ", "environment ", "file ", "flag "};
    const std::string place = o.place + (o.line > 0 ? ":" + std::to_string(o.line) : "");
    return kinds.at(static_cast<std::size_t>(o.kind)) + (o.kind == Origin::Kind::standard ? "" : place);
}

// A field of the effective configuration.
struct Shown {
    std::string path;
    std::string section;  // at most two levels deep
    std::string name;
    std::string origin;
    Json value;
    std::string yaml;
    bool secret = false;  // `value` does not hold it
};

Shown shown_of(const Row& row, const LoadedConfig& loaded) {
    const std::string path = row.path();
    const auto dot = path.rfind('.');
    const auto origin = loaded.origins.find(path);
    Shown s{path,
            dot == std::string::npos ? "" : path.substr(0, dot),
            path.substr(dot + 1),  // npos + 1 is 0
            origin == loaded.origins.end() ? "default" : origin_text(origin->second),
            {},
            {}};
    if (row.list != nullptr) {
        s.yaml = list_text(*row.list, loaded.config);
        s.value = Json::parse(s.yaml);
        s.secret = path == "traffic.headers" && !s.value.empty();  // any header can carry a credential
    } else {
        const FieldInfo& info = *row.info();
        const FieldValue v =
            written_form(info, row.planner != nullptr ? row.planner->get(loaded.config.planner)
                                                      : row.app->get(loaded.config));
        s.value = json_value<Json>(v);
        // Text is quoted, so that any YAML reader takes it as text; numbers, switches and enumerated words
        // stand bare.
        s.yaml = info.type == FieldType::text ? dumped(s.value) : text_of(v);
        // A certificate and its key are often kept in one PEM text.
        s.secret =
            (info.secret && !s.value.is_null()) || s.yaml.find("PRIVATE KEY-----") != std::string::npos;
    }
    if (s.secret) std::fill(s.value.begin(), s.value.end(), hidden);  // a single value is a range of one
    return s;
}

// In the order of the tables, sections together in the order of their first row.
std::vector<Shown> by_section(const LoadedConfig& loaded) {
    std::vector<Shown> all;
    std::map<std::string, std::size_t> rank{{"", 0}};
    for (const Row& row : all_rows()) {
        if (row.later == nullptr) rank.emplace(all.emplace_back(shown_of(row, loaded)).section, rank.size());
    }
    std::ranges::stable_sort(all, {}, [&rank](const Shown& s) { return rank[s.section]; });
    return all;
}

Json config_json(const LoadedConfig& loaded) {
    Json config;
    Json origins;
    for (const Shown& s : by_section(loaded)) {
        std::string pointer = "/" + s.path;
        std::ranges::replace(pointer, '.', '/');
        config[Json::json_pointer{pointer}] = s.value;
        const auto space = s.origin.find(' ');
        origins[s.path]["from"] = s.origin.substr(0, space);
        if (space != std::string::npos) origins[s.path]["place"] = s.origin.substr(space + 1);
    }
    return {{"config", config}, {"origins", origins}};
}

}  // namespace

std::string show_config(const LoadedConfig& loaded) {
    constexpr std::size_t comment_column = 56;
    std::string out;
    std::string section;
    for (const Shown& s : by_section(loaded)) {
        const auto dot = s.section.find('.');
        const std::string top = s.section.substr(0, dot);
        if (top != section.substr(0, section.find('.'))) out += top + ":\n";
        if (s.section != section && top != s.section) out += "  " + s.section.substr(dot + 1) + ":\n";
        section = s.section;
        std::string line(2 * static_cast<std::size_t>(std::ranges::count(s.path, '.')), ' ');
        // A hidden value would load as text: it stands in a comment only.
        line += s.secret ? "# " + s.name + ": " + hidden : s.name + ": " + s.yaml;
        if (line.size() < comment_column) line.resize(comment_column, ' ');
        out += line + "  # " + s.origin + "\n";
    }
    return out;
}

std::string show_config_json(const LoadedConfig& loaded) { return dumped(config_json(loaded), 2) + "\n"; }

std::string header_config(const LoadedConfig& loaded) { return dumped(config_json(loaded)["config"]); }

}  // namespace dynaplan::app
