#include "app/config/config_pools.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "app/config/config_value.hpp"
#include "app/config/config_words.hpp"
#include "core/fields/pool_fields.hpp"

namespace dynaplan::app {
namespace {

constexpr std::string_view pool_targets = "scrape.targets";

const std::vector<FieldOf<PoolPlace>>& place_rows() {
    using fields::row_of;
    using P = PoolPlace;
    using C = Capabilities;
    static const std::vector<FieldOf<P>> rows{
        row_of<P, &P::name>("", "name", {}, "Any text of 1 to 63 bytes."),
        row_of<P, &P::workload>("", "workload", {}, "Kubernetes workload, as KIND/NAME."),
        row_of<P, &P::component>("", "component", {},
                                 "Component of the Dynamo graph. With discovery through etcd or files, where "
                                 "the workers register."),
        row_of<P, &P::gpu_type>("", "gpu_type", {}, "Overrides the deployment's gpu_type."),
        row_of<P, &P::prepaid>("", "prepaid", {}, "Its GPUs are paid for anyway."),
        row_of<P, &P::capabilities, &C::max_num_seqs>("capabilities", "max_num_seqs",
                                                      {.unit = "requests", .minimum = 1},
                                                      "Batch limit, unless the engine states it."),
        row_of<P, &P::capabilities, &C::max_num_batched_tokens>(
            "capabilities", "max_num_batched_tokens", {.unit = "tokens", .minimum = 1}, "Likewise."),
    };
    return rows;
}

const ListField& targets_field() { return *find_row(pool_targets).list; }

EntryShape pool_shape() {
    EntryShape shape{
        {.required = "name", .schema = R"({"properties": {"name": {"type": ["string", "number", "boolean"]},
                                                   "role": {"enum": ["prefill", "decode", "agg"]}}})"},
        {place_rows().begin(), place_rows().end()}};
    auto next = shape.fields.begin() + 1;
    for (FieldInfo field : pool_fields()) {
        field.section = "";
        next = shape.fields.insert(next, std::move(field)) + 1;
    }
    return shape;
}

std::string pools_text(const AppConfig& config) {
    using PoolJson = nlohmann::ordered_json;
    PoolJson list = PoolJson::array();
    for (std::size_t i = 0; i < config.planner.pools.size(); ++i) {
        const PoolConfig& pool = config.planner.pools[i];
        PoolJson& map = list.emplace_back(PoolJson{{"name", pool.name}});
        for (const PoolField& field : pool_fields()) {
            if (const FieldValue value = field.get(pool); value != FieldValue{})
                map[std::string{field.name}] = json_value<PoolJson>(value);
        }
        // A replay takes the planner's pools from the journal, where they have no place.
        const auto place = std::ranges::find(config.pools, pool.name, &PoolPlace::name);
        if (place == config.pools.end()) continue;
        for (const auto& row : place_rows()) {
            if (const FieldValue value = row.get(*place); value != FieldValue{})
                (row.section.empty() ? map : map[std::string{row.section}])[std::string{row.name}] =
                    json_value<PoolJson>(value);
        }
        AppConfig own;
        own.scrape.targets = place->targets;
        if (!place->targets.empty())
            map["scrape"]["targets"] = PoolJson::parse(plain_list_text(targets_field(), own));
    }
    return list.dump(-1, ' ', false, PoolJson::error_handler_t::replace);
}

// The fields of one entry by their dotted names.
using PoolMembers = std::map<std::string, const Node*, std::less<>>;

class PoolReader {
public:
    PoolReader(Origin origin, Gathered& gathered, AppConfig& config)
        : origin_{std::move(origin)}, gathered_{gathered}, config_{config} {
        for (const FieldInfo& field : pool_shape().fields) names_.push_back(field.path());
        names_.emplace_back(pool_targets);
    }

    void read(const Node& entry, std::size_t index) {
        const std::string where = "pools[" + std::to_string(index) + "]";
        if (entry.kind != Node::Kind::map)
            return problem(entry, where, "must be a map, such as {name: spot, price: 1.3}");
        PoolMembers members;
        collect(entry, where + ".", "", members);
        const auto named = members.find("name");
        if (named == members.end()) return problem(entry, where, "has no name; add one");
        const Node& name = *named->second;
        if (name.kind != Node::Kind::scalar || name.scalar == FieldValue{})
            return problem(name, where + ".name", "must be text; put it in quotes");
        PoolPlace place{text_of(name.scalar)};
        if (std::ranges::count(config_.pools, place.name, &PoolPlace::name) > 0)
            return problem(name, where + ".name",
                           '"' + excerpt(place.name) + "\" is used twice; choose another name");
        // The first setting adds the pool, and fails only for the name or the number of pools.
        if (const auto refused =
                set_pool_field(config_.planner, {pool_setting_name(place.name, "role"), "decode"}, false))
            return problem(name, where + ".name", refused->message);
        members.erase(named);
        for (const std::string& field : names_) {
            const auto member = members.find(field);
            const bool given = member != members.end();
            const Node& node = given ? *member->second : entry;
            const Origin at = origin_of(node, pool_setting_name(place.name, field));
            const auto [setting, is_new] = gathered_.settings.try_emplace(at.name, Setting{{}, at, {}, node});
            if (given || !is_new) take(field, setting->second, place);  // a flag was there first
        }
        config_.pools.push_back(std::move(place));
    }

private:
    [[nodiscard]] Origin origin_of(const Node& node, std::string name) const {
        const int line = origin_.line == 0 ? 0 : std::max(node.line, origin_.line);
        return {origin_.kind, origin_.place, line, std::move(name)};
    }

    void problem(const Node& node, const std::string& where, const std::string& what) {
        gathered_.problems.push_back(placed(origin_of(node, where), what));
    }

    void collect(const Node& map, const std::string& where, const std::string& section, PoolMembers& out) {
        for (std::size_t i = 0; i < map.items.size(); ++i) {
            const Node& item = map.items[i];
            const std::string key = section + map.keys[i];
            const auto inside = [&key](const std::string& name) { return name.starts_with(key + "."); };
            if (std::ranges::count(names_, key) > 0) {
                if (!out.emplace(key, &item).second) problem(item, where + key, "is given twice");
            } else if (std::ranges::none_of(names_, inside)) {
                const std::string near = nearest_name(key, names_);
                problem(item, where + excerpt(key),
                        "unknown field" + (near.empty() ? "" : "; did you mean " + near + "?"));
            } else if (item.kind == Node::Kind::map) {
                collect(item, where, key + ".", out);
            } else {
                problem(item, where + key, "is a section and must be a map of fields");
            }
        }
    }

    void take(const std::string& field, const Setting& setting, PoolPlace& place) {
        if (field == pool_targets) {
            AppConfig read;
            take_list(targets_field(), setting, read, gathered_.problems);
            place.targets = std::move(read.scrape.targets);
            return;
        }
        const auto own = std::ranges::find(place_rows(), field, &FieldInfo::path);
        const auto planners = std::ranges::find(pool_fields(), field, &PoolField::name);
        const bool is_own = own != place_rows().end();
        Node node = setting.node;
        if (field == "role" && node.scalar == FieldValue{"agg"}) node.scalar = "decode";
        if (is_own && own->type == FieldType::text && node.scalar != FieldValue{})
            node.scalar = text_of(node.scalar);
        const auto value = is_own ? parse_single(*own, node) : parse_single(*planners, node);
        if (field == "name") {
            gathered_.problems.push_back(
                placed(setting.origin, "a flag cannot rename a pool; edit the list"));
        } else if (!value) {
            gathered_.problems.push_back(placed(setting.origin, value.error().message));
            // A price that is wrong should not also be reported as missing.
            if (field == "price") config_.planner.pools.back().price = 0.0;
        } else if (is_own) {
            own->set(place, *value);
        } else {
            planners->set(config_.planner.pools.back(), *value);
        }
    }

    Origin origin_;
    Gathered& gathered_;
    AppConfig& config_;
    std::vector<std::string> names_;
};

// What a target points at. Two targets with the same text reach the same engines.
std::string target_text(const ScrapeEntry& target) {
    if (target.workload) return "workload " + *target.workload;
    if (target.service) return "service " + *target.service + (target.port ? ":" + *target.port : "");
    if (!target.url) return target.file.value_or(target.workers.value_or(""));
    constexpr std::string_view default_path = "/metrics";
    return target.url->substr(
        0, target.url->size() - (target.url->ends_with(default_path) ? default_path.size() : 0));
}

void check_distinct(const AppConfig& config, std::vector<Problem>& out) {
    std::map<std::string, std::string> owners;
    for (std::size_t i = 0; i < config.pools.size(); ++i) {
        const PoolPlace& pool = config.pools[i];
        const auto claim = [&](std::string_view field, const std::string& what, std::string_view remedy) {
            const auto owner = owners.emplace(std::string{field} + what, pool.name).first;
            if (owner->second != pool.name)
                out.push_back(
                    {pool_setting_name(pool.name, field), excerpt(what) + " already belongs to pool " +
                                                              owner->second + "; " + std::string{remedy}});
        };
        if (pool.component) claim("component", *pool.component, "give each pool its own component");
        for (const ScrapeEntry& target : pool.targets) {
            claim(pool_targets, target_text(target),
                  target.workers
                      ? "move the router to the top-level scrape.targets, and list each pool's URLs"
                      : "give each pool its own targets");
            if (target.role && target.role != config.planner.pools[i].role)
                out.push_back({pool_setting_name(pool.name, pool_targets),
                               "has a target whose role differs from the pool's; set role on the pool only"});
        }
    }
}

// `Listed` is a worker of the static list or an endpoint.
template <class Listed>
void check_listed(const AppConfig& config, const std::string& field, const std::vector<Listed>& list,
                  std::vector<Problem>& out) {
    for (const Listed& listed : list) {
        if (!listed.pool) continue;
        const auto pool = std::ranges::find(config.planner.pools, *listed.pool, &PoolConfig::name);
        const std::string name = "pool " + excerpt(*listed.pool);
        if (pool == config.planner.pools.end()) {
            out.push_back({field, name + " is not in pools; add it there, or correct the name"});
        } else if (listed.role && listed.role != pool->role) {
            out.push_back({field, name + " has another role than its worker; correct one of them"});
        }
    }
}

}  // namespace

void take_pools(Gathered& gathered, AppConfig& config) {
    std::set<std::string> flags;
    for (const auto& [path, setting] : gathered.settings) {
        if (path.starts_with("pools.")) flags.insert(path);
    }
    if (const Setting* list = gathered.find("pools")) {
        const Node& node = list->node;
        PoolReader reader{list->origin, gathered, config};
        if (node.kind == Node::Kind::map || node.scalar != FieldValue{})
            gathered.refuse("pools", "must be a list, such as [{name: spot, price: 1.3}]");
        for (std::size_t i = 0; node.kind == Node::Kind::list && i < node.items.size(); ++i)
            reader.read(node.items[i], i);
    }
    for (const PoolPlace& pool : config.pools) {
        for (const FieldInfo& field : pool_shape().fields)
            flags.erase(pool_setting_name(pool.name, field.path()));
        flags.erase(pool_setting_name(pool.name, pool_targets));
    }
    for (const std::string& flag : flags)
        gathered.refuse(
            flag, "no such pool or field; write pools.NAME.FIELD for a pool of the file that --config names");
}

void add_pool_targets(AppConfig& config) {
    for (std::size_t i = 0; i < config.pools.size(); ++i) {
        for (ScrapeEntry target : config.pools[i].targets) {
            target.pool = config.pools[i].name;
            target.role = config.planner.pools[i].role;
            config.scrape.targets.push_back(std::move(target));
        }
    }
}

std::vector<Problem> pool_source_problems(const AppConfig& config) {
    std::vector<Problem> problems;
    check_distinct(config, problems);
    check_listed(config, "discovery.workers", config.discovery.workers, problems);
    check_listed(config, "bus.endpoints", config.bus.endpoints, problems);
    const bool lists_endpoints =
        config.discovery.backend == DiscoveryBackend::static_list && config.discovery.workers.empty();
    for (const BusEndpoint& endpoint : config.bus.endpoints) {
        if (endpoint.pool && !(lists_endpoints && endpoint.worker_id))
            problems.push_back({"bus.endpoints",
                                "pool needs a worker_id and discovery.backend static; with "
                                "discovery.workers, set pool there"});
    }
    return problems;
}

std::string list_text(const ListField& field, const AppConfig& config) {
    return field.is_pools ? pools_text(config) : plain_list_text(field, config);
}

EntryShape entry_shape(const ListField& field) {
    return field.is_pools ? pool_shape() : plain_entry_shape(field);
}

}  // namespace dynaplan::app
