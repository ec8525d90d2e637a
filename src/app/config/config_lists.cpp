#include "app/config/config_lists.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>

#include "app/config/config_value.hpp"
#include "app/config/config_words.hpp"
#include "app/config/target_file.hpp"
#include "core/fields/config_field_row.hpp"
#include "core/text.hpp"

namespace dynaplan::app {
namespace {

using Json = nlohmann::ordered_json;
using Texts = std::vector<std::string>;
using Pairs = std::map<std::string, std::string>;

// One description of a list's entries, for reading, printing and the schema.
template <class Entry>
struct EntryTable {
    EntryForm form;
    std::vector<FieldOf<Entry>> fields;
    // The rules between the fields. `complete` is false if a field could not be read.
    Result<void> (*check)(Entry&, bool complete) = nullptr;
};

// An optional field is left out, not set to null.
template <class Entry, auto member>
FieldOf<Entry> entry_row(std::string_view name) {
    auto row = fields::row_of<Entry, member>("", name, {}, "");
    row.nullable = false;
    return row;
}

template <class Entry>
FieldOf<Entry> role_row() {
    return {
        {.name = "role", .type = FieldType::enumeration, .values = {"prefill", "decode", "agg"}},
        [](const Entry& e) { return e.role ? FieldValue{std::string{to_string(*e.role)}} : FieldValue{}; },
        [](Entry& e, const FieldValue& v) { e.role = role_from(text_of(v)); }};
}

FieldValue count_value(std::int64_t count) { return count; }
FieldValue count_value(Gpus gpus) { return gpus.count(); }

// It has the bounds of the same field in `capabilities.decode`.
template <auto member>
FieldOf<ListedWorker> capability_row(std::string_view name) {
    FieldOf<ListedWorker> row{*find_field("capabilities.decode." + std::string{name})};
    row.section = "capabilities";
    row.name = name;
    row.help = {};
    row.get = [](const ListedWorker& w) {
        return w.capabilities.*member ? count_value(*(w.capabilities.*member)) : FieldValue{};
    };
    row.set = [](ListedWorker& w, const FieldValue& v) {
        if (const auto* count = std::get_if<std::int64_t>(&v)) (w.capabilities.*member).emplace(*count);
    };
    return row;
}

Result<void> check_endpoint(BusEndpoint& endpoint, bool) {
    if (endpoint.url.empty() != endpoint.file.has_value())
        return failure("must have exactly one of url and file");
    if (!endpoint.file) return check_bus_url(endpoint.url);
    if (endpoint.worker_id || endpoint.pool) return failure("worker_id and pool apply only to a url");
    return endpoint.file->empty() ? failure("file must not be empty") : Result<void>{};
}

Result<void> check_pool(ListedPool& pool, bool complete) {
    if (!complete) return {};
    if (std::ranges::count(pool.graph, '/') != 1 || pool.graph.starts_with('/') || pool.graph.ends_with('/'))
        return failure("graph must be NAMESPACE/NAME");
    if (!pool.role) return failure("has no role");
    if (pool.gpus <= 0) return failure("gpus must be above 0 (GPUs per replica)");
    if (pool.replicas < 0) return failure("replicas must not be negative");
    return {};
}

EntryTable<ScrapeEntry> table_of(const std::vector<ScrapeEntry>&);

// Also completes the URL.
Result<void> check_target(ScrapeEntry& entry, bool complete) {
    if (!complete) return {};
    if ((entry.url ? 1 : 0) + (entry.file ? 1 : 0) + (entry.service ? 1 : 0) + (entry.workers ? 1 : 0) +
            (entry.workload ? 1 : 0) !=
        1)
        return failure("must have exactly one of url, file, service and workers, or name a workload");
    const bool of_pods = entry.service || entry.workload;
    if (entry.pods_per_replica && !of_pods)
        return failure("pods_per_replica applies only to a service or a workload");
    if (entry.pods_per_replica.value_or(1) < 1) return failure("pods_per_replica must be at least 1");
    if ((entry.token_file || entry.trust_workers) && !entry.workers)
        return failure(
            "token_file and trust_workers apply only to workers; for engines, set scrape.token_file");
    if (entry.port && !of_pods) return failure("port applies only to a service or a workload");
    if (entry.path && !of_pods)
        return failure("path applies only to a service or a workload; put it in the URL");
    if (entry.path && (!entry.path->starts_with('/') || !target_url("http://pod" + *entry.path)))
        return failure("path must start with / and have no spaces, such as /v1/metrics");
    if (entry.worker_id && !entry.url) return failure("worker_id applies only to a url");
    for (const auto& field : table_of(std::vector<ScrapeEntry>{}).fields) {
        if (text_of(field.get(entry)).empty()) return failure(field.path() + " must not be empty");
    }
    if (entry.workers) {
        if (entry.workers->find_first_of("@?") != std::string::npos)
            return failure("workers must not contain credentials or a query; use token_file");
        return target_url(*entry.workers).map([&entry](const std::string& url) { entry.workers = url; });
    }
    if (!entry.url) return {};
    const auto url = target_url(*entry.url);
    if (!url) return tl::unexpected{url.error()};
    entry.url = *url;
    return entry.worker_id ? check_worker_id(*entry.worker_id) : Result<void>{};
}

EntryTable<ScrapeEntry> table_of(const std::vector<ScrapeEntry>&) {
    using E = ScrapeEntry;
    return {{.single = true, .expected = "text", .schema = R"({
                "properties": {"port": {"type": ["string", "integer"]}, "worker_id": {"type": ["string", "integer"]},
                               "pods_per_replica": {"minimum": 1}},
                "oneOf": [{"required": ["url"]}, {"required": ["file"]}, {"required": ["service"]}, {"required": ["workers"]},
                          {"required": ["workload"]}]})"},
            {entry_row<E, &E::url>("url"), entry_row<E, &E::file>("file"),
             entry_row<E, &E::service>("service"), entry_row<E, &E::port>("port"),
             entry_row<E, &E::path>("path"), entry_row<E, &E::worker_id>("worker_id"), role_row<E>(),
             entry_row<E, &E::pods_per_replica>("pods_per_replica"), entry_row<E, &E::workers>("workers"),
             entry_row<E, &E::token_file>("token_file"), entry_row<E, &E::trust_workers>("trust_workers"),
             entry_row<E, &E::workload>("workload")},
            check_target};
}

EntryTable<BusEndpoint> table_of(const std::vector<BusEndpoint>&) {
    using E = BusEndpoint;
    auto url = entry_row<E, &E::url>("url");
    url.get = [](const E& e) { return e.file ? FieldValue{} : FieldValue{e.url}; };
    return {{.single = true,
             .expected = "{url, role, worker_id}, {file, role} or a url",
             .schema = R"({"oneOf": [{"required": ["url"]}, {"required": ["file"]}]})"},
            {url, role_row<E>(), entry_row<E, &E::worker_id>("worker_id"), entry_row<E, &E::pool>("pool"),
             entry_row<E, &E::file>("file")},
            check_endpoint};
}

EntryTable<ListedWorker> table_of(const std::vector<ListedWorker>&) {
    using E = ListedWorker;
    using C = Capabilities;
    return {{.single = true,
             .required = "worker_id",
             .expected = "{worker_id, role, ...} or a worker_id",
             .schema = R"({"properties": {"worker_id": {"type": ["string", "integer"]},
                                          "rank_first": {"minimum": 0}, "ranks": {"minimum": 1}}})"},
            {entry_row<E, &E::worker_id>("worker_id"), role_row<E>(),
             entry_row<E, &E::rank_first>("rank_first"), entry_row<E, &E::ranks>("ranks"),
             entry_row<E, &E::pool>("pool"), capability_row<&C::num_gpu>("num_gpu"),
             capability_row<&C::max_num_batched_tokens>("max_num_batched_tokens"),
             capability_row<&C::max_num_seqs>("max_num_seqs"),
             capability_row<&C::context_length>("context_length"),
             capability_row<&C::max_kv_tokens>("max_kv_tokens")}};
}

EntryTable<ListedPool> table_of(const std::vector<ListedPool>&) {
    using E = ListedPool;
    return {{.expected = "{graph, role, replicas, gpus}", .schema = R"({
                "properties": {"graph": {"pattern": "^[^/]+/[^/]+$"}, "replicas": {"minimum": 0}, "gpus": {"minimum": 1}},
                "required": ["graph", "role", "gpus"]})"},
            {entry_row<E, &E::graph>("graph"), role_row<E>(), entry_row<E, &E::replicas>("replicas"),
             entry_row<E, &E::gpus>("gpus")},
            check_pool};
}

// schedule::read_entry reads these, because the API takes them too.
EntryTable<schedule::Entry> table_of(const std::vector<schedule::Entry>&) {
    const auto rows = schedule::entry_fields();
    return {{.required = "name"}, {rows.begin(), rows.end()}};
}

// Calls `visit` with the list that the field names.
template <class Visit>
void visit_list(const ListField& f, AppConfig& config, Visit visit) {
    const auto each = [&](auto... list) { ((list != nullptr ? visit(list(config)) : void()), ...); };
    each(f.texts, f.pairs, f.endpoints, f.workers, f.targets, f.pools, f.schedules);
}

// One field of the file that holds a list; its items are named by their place in it.
class ListReader {
public:
    ListReader(const Setting& setting, const PlannerConfig& planner, std::vector<PlacedProblem>& problems)
        : origin_{setting.origin}, planner_{planner}, problems_{problems} {}

    void read(const Node& map, Pairs& out) {
        out.clear();
        for (std::size_t i = 0; i < map.items.size(); ++i) {
            const Node& item = map.items[i];
            const std::string where = "." + excerpt(map.keys[i]);
            if (is_text(item, where) && !out.emplace(map.keys[i], text_of(item.scalar)).second)
                problem(item, where, "is given twice");
        }
    }

    template <class Entry>
    void read(const Node& list, std::vector<Entry>& out) {
        out.clear();
        if (std::is_same_v<Entry, schedule::Entry> && list.items.size() > schedule::max_entries)
            return problem(list, "", "must have at most 100 entries");
        for (std::size_t i = 0; i < list.items.size(); ++i)
            add(list.items[i], "[" + std::to_string(i) + "]", out);
    }

    void problem(const Node& node, const std::string& where, const std::string& what) {
        const int line = origin_.line == 0 ? 0 : std::max(node.line, origin_.line);
        problems_.push_back({origin_.place, line, origin_.name + where + ": " + what});
    }

private:
    void add(const Node& item, const std::string& where, Texts& out) {
        if (is_text(item, where)) out.push_back(text_of(item.scalar));
    }

    template <class Entry>
    void add(const Node& item, const std::string& where, std::vector<Entry>& out) {
        const auto [form, rows, check] = table_of(out);
        const std::size_t before = problems_.size();
        Entry entry;
        if (item.kind == Node::Kind::map) {
            read_members(item, where, "", rows, entry);
            if (*form.required != '\0' && std::ranges::count(item.keys, form.required) == 0)
                return problem(item, where, std::string{"has no "} + form.required);
        } else if (item.kind == Node::Kind::list || !form.single) {
            return problem(item, where, std::string{"must be "} + form.expected);
        } else if (is_text(item, where)) {
            rows.front().set(entry, text_of(item.scalar));
        } else {
            return;
        }
        const auto valid = check != nullptr ? check(entry, problems_.size() == before) : Result<void>{};
        if (!valid) problem(item, where, valid.error().message);
        if (problems_.size() == before) out.push_back(std::move(entry));
    }

    void add(const Node& item, const std::string& where, std::vector<schedule::Entry>& out) {
        const auto is_scalar = [](const Node& value) { return value.kind == Node::Kind::scalar; };
        if (item.kind != Node::Kind::map || !std::ranges::all_of(item.items, is_scalar))
            return problem(item, where,
                           "must be a map of single values, such as {name, cron, duration_s, min_endpoint}");
        std::vector<NamedValue> values;
        for (std::size_t k = 0; k < item.items.size(); ++k)
            values.emplace_back(item.keys[k], item.items[k].scalar);
        auto entry = schedule::read_entry(values, planner_);
        if (entry && std::ranges::count(out, entry->name, &schedule::Entry::name) > 0)
            entry = tl::unexpected{std::vector<Problem>{{"name", "is used twice; choose another"}}};
        if (entry) return out.push_back(std::move(*entry));
        for (const Problem& p : entry.error()) {
            constexpr std::size_t max_length = 300;
            const auto k =
                static_cast<std::size_t>(std::ranges::find(item.keys, p.field) - item.keys.begin());
            problem(k < item.items.size() ? item.items[k] : item,
                    p.field.empty() ? where : where + "." + excerpt(p.field),
                    printable(p.message, max_length));
        }
    }

    // Reads the map of an entry, or of one of its sections.
    template <class Entry>
    void read_members(const Node& map, const std::string& where, std::string_view section,
                      const std::vector<FieldOf<Entry>>& rows, Entry& entry) {
        Texts names;
        for (const auto& row : rows) {
            if (row.section == section || section.empty())
                names.emplace_back(row.section == section ? row.name : row.section);
        }
        std::set<std::string_view> seen;
        for (std::size_t i = 0; i < map.items.size(); ++i) {
            const std::string& key = map.keys[i];
            const Node& item = map.items[i];
            const std::string name = where + "." + excerpt(key);
            const auto row = std::ranges::find_if(
                rows, [&](const auto& r) { return r.section == section && r.name == key; });
            if (std::ranges::count(names, key) == 0) {
                const auto near = nearest_name(key, names);
                problem(item, name, "unknown field" + (near.empty() ? "" : "; did you mean " + near + "?"));
            } else if (!seen.insert(key).second) {
                problem(item, name, "is given twice");
            } else if (row != rows.end()) {
                if (const auto value = read_value(item, name, *row)) row->set(entry, *value);
            } else if (item.kind == Node::Kind::map) {
                read_members(item, name, key, rows, entry);
            } else {
                problem(item, name, "must be a map");
            }
        }
    }

    std::optional<FieldValue> read_value(const Node& item, const std::string& where, const FieldInfo& field) {
        Result<FieldValue> value = FieldValue{text_of(item.scalar)};
        if (field.type == FieldType::integer || field.type == FieldType::boolean) {
            value = parse_single(field, item);
        } else if (!is_text(item, where)) {
            return std::nullopt;
        } else if (field.name == "role" && !role_from(text_of(item.scalar))) {
            value = failure("must be prefill, decode or agg, not \"" + excerpt(text_of(item.scalar)) + "\"");
        }
        if (value) return *value;
        problem(item, where, value.error().message);
        return std::nullopt;
    }

    bool is_text(const Node& item, const std::string& where) {
        const bool text = item.kind == Node::Kind::scalar && item.scalar != FieldValue{};
        if (!text) problem(item, where, "must be text");
        return text;
    }

    const Origin& origin_;
    const PlannerConfig& planner_;
    std::vector<PlacedProblem>& problems_;
};

template <class List>
concept HasTable = requires(const List& list) {
    table_of(list);
};

// An entry that can be a single value is shown without the numbers that it has by default.
template <class Entry>
Json entries_json(const std::vector<Entry>& entries) {
    const EntryTable<Entry> table = table_of(entries);
    Json list = Json::array();
    for (const Entry& entry : entries) {
        Json& map = list.emplace_back();
        for (const auto& row : table.fields) {
            const FieldValue value = row.get(entry);
            const bool text = std::holds_alternative<std::string>(value);
            if (value == FieldValue{} || (table.form.single && !text && value == row.get({}))) continue;
            (row.section.empty() ? map : map[std::string{row.section}])[std::string{row.name}] =
                text ? Json(text_of(value)) : Json::parse(text_of(value));
        }
    }
    return list;
}

}  // namespace

void take_list(const ListField& f, const Setting& s, AppConfig& config,
               std::vector<PlacedProblem>& problems) {
    if (f.is_pools) return;
    ListReader reader{s, config.planner, problems};
    const bool wants_map = f.pairs != nullptr;
    const bool none = s.node.kind == Node::Kind::scalar && s.node.scalar == FieldValue{};
    if (!none && s.node.kind != (wants_map ? Node::Kind::map : Node::Kind::list))
        return reader.problem(s.node, "", wants_map ? "must be a map of strings" : "must be a list");
    visit_list(f, config, [&](auto& list) { reader.read(s.node, list); });
}

std::string plain_list_text(const ListField& f, const AppConfig& config) {
    AppConfig copy = config;  // the accessors are for writing
    std::erase_if(copy.scrape.targets, [](const ScrapeEntry& target) { return !target.pool.empty(); });
    Json json;
    visit_list(f, copy, [&]<class List>(const List& list) {
        if constexpr (HasTable<List>) {
            json = entries_json(list);
        } else {
            json = list;
        }
    });
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

EntryShape plain_entry_shape(const ListField& f) {
    AppConfig config;
    EntryShape shape;
    visit_list(f, config, [&]<class List>(const List& list) {
        if constexpr (HasTable<List>) {
            const auto table = table_of(list);
            shape = {table.form, {table.fields.begin(), table.fields.end()}};
        }
    });
    return shape;
}

std::optional<HostPort> host_port(const std::string& listen) {
    const auto colon = listen.rfind(':');
    if (colon == std::string::npos || colon == 0) return std::nullopt;
    const auto port = parse_exact<std::int64_t>(std::string_view{listen}.substr(colon + 1));
    if (!port || *port < 0 || *port > 65535) return std::nullopt;
    const bool bracketed = colon > 2 && listen.front() == '[' && listen[colon - 1] == ']';
    return HostPort{bracketed ? listen.substr(1, colon - 2) : listen.substr(0, colon), *port};
}

bool is_loopback(const std::string& host) {
    const std::string as_v6 = host.find(':') == std::string::npos ? "::ffff:" + host : host;
    in6_addr address{};
    if (::inet_pton(AF_INET6, as_v6.c_str(), &address) != 1) return host == "localhost";
    return IN6_IS_ADDR_LOOPBACK(&address) || (IN6_IS_ADDR_V4MAPPED(&address) && address.s6_addr[12] == 127);
}

}  // namespace dynaplan::app
