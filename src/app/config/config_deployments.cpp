#include "app/config/config_deployments.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <deque>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "app/config/annotations.hpp"
#include "app/config/config_policy.hpp"
#include "app/config/config_value.hpp"
#include "app/config/config_words.hpp"
#include "app/config/config_workloads.hpp"
#include "core/fields/config_field.hpp"

namespace dynaplan::app {
namespace {

using Kind = Node::Kind;

constexpr std::size_t name_max = 63;
constexpr std::size_t deployments_max = 1000;

// It stands in addresses, file names and labels.
bool is_name(std::string_view name) {
    return !name.empty() && name.size() <= name_max && name.front() != '-' && name.front() != '_' &&
           std::ranges::all_of(name, [](char c) {
               return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
           });
}

// Takes the first value of the key out of the map.
std::optional<Node> take(Node& map, std::string_view key) {
    const auto at = std::ranges::find(map.keys, key);
    if (at == map.keys.end()) return std::nullopt;
    const auto i = at - map.keys.begin();
    Node value = std::move(map.items[static_cast<std::size_t>(i)]);
    map.keys.erase(at);
    map.items.erase(map.items.begin() + i);
    return value;
}

DeploymentEntry entry_of(Node node, const std::string& place, std::vector<PlacedProblem>& problems) {
    DeploymentEntry entry;
    const auto problem = [&](const std::string& what) { problems.push_back({place, node.line, what}); };
    const auto name = node.kind == Kind::map ? take(node, "name") : std::nullopt;
    const auto* text = name ? std::get_if<std::string>(&name->scalar) : nullptr;
    if (text == nullptr || !is_name(*text)) {
        problem("deployments: each entry requires a name of at most 63 lowercase letters, digits, - and _");
        return entry;
    }
    entry.name = *text;
    if (const auto weight = take(node, "weight")) {
        const auto value =
            parse_single({.type = FieldType::number, .minimum = 0.0, .above_minimum = true}, *weight);
        if (!value) problem("deployments: " + entry.name + ": weight: must be a number above 0");
        if (value) entry.weight = std::get<double>(*value);
    }
    for (const char* field : {"gpu_budgets", "namespace_budgets"}) {
        if (take(node, field))
            problem("deployments: " + entry.name + ": " + field +
                    ": applies to all deployments; set it at the top level");
    }
    entry.own = Document{place, std::move(node)};
    return entry;
}

// Takes `gpu_budgets` and `namespace_budgets` out of a document.
class QuotaReader {
public:
    QuotaReader(Document& document, std::vector<PlacedProblem>& problems)
        : document_{document}, problems_{problems} {}

    budget::Quotas read() {
        budget::Quotas quotas{read_map("gpu_budgets", true), read_map("namespace_budgets", false)};
        Node& root = document_.root;
        if (quotas.empty() || std::ranges::count(root.keys, "max_gpu_budget") > 0) return quotas;
        // The usual default would undercut the quotas.
        std::int64_t total = quotas.types.empty() ? -1 : 0;
        for (const budget::Quota& type : quotas.types) total += type.most.value_or(Gpus{0}).count();
        root.keys.emplace_back("max_gpu_budget");
        root.items.emplace_back().scalar = total;
        return quotas;
    }

private:
    static constexpr double largest = 1e6;  // keeps sums far from overflow

    void problem(const Node& node, const std::string& where, const std::string& what) {
        problems_.push_back({document_.place, node.line, excerpt(where) + ": " + what});
    }

    std::vector<budget::Quota> read_map(const std::string& field, bool types) {
        const Node map = take(document_.root, field).value_or(Node{});
        if (const auto again = take(document_.root, field)) problem(*again, field, "is given twice");
        if (map.kind == Kind::list || map.scalar != FieldValue{})
            problem(map, field,
                    types ? "must be a map, such as {H100: 16, L4: 40}"
                          : "must be a map, such as {team-a: {max_gpus: 8, weight: 2}}");
        std::vector<budget::Quota> quotas;
        std::set<std::string> seen;
        for (std::size_t i = 0; i < map.keys.size(); ++i) {
            const std::string& name = map.keys[i];
            const std::string where = (field + '.').append(name);
            const Node& item = map.items[i];
            const bool is_type =
                budget::type_words(name) != " " && name.size() <= name_max && excerpt(name) == name;
            if (name != budget::any_other && !(types ? is_type : is_name(name)))
                problem(item, where,
                        types ? R"(must name a type of GPU, such as H100, or be "*")"
                              : R"(must name a Kubernetes namespace, or be "*")");
            if (!seen.insert(types ? budget::type_words(name) : name).second)
                problem(item, where, "is given twice");
            quotas.push_back(types ? budget::Quota{name, read_gpus(item, where)}
                                   : read_namespace(name, item, where));
        }
        return quotas;
    }

    Gpus read_gpus(const Node& node, const std::string& where) {
        const auto value =
            parse_single({.type = FieldType::integer, .minimum = 0.0, .maximum = largest}, node);
        if (!value) problem(node, where, value.error().message);
        return Gpus{value ? std::get<std::int64_t>(*value) : 0};
    }

    budget::Quota read_namespace(const std::string& name, Node map, const std::string& where) {
        budget::Quota quota{name};
        if (map.kind != Kind::map) problem(map, where, "must be a map, such as {max_gpus: 8, weight: 2}");
        if (const auto most = take(map, "max_gpus")) quota.most = read_gpus(*most, where + ".max_gpus");
        if (const auto weight = take(map, "weight")) {
            const auto value = parse_single(
                {.type = FieldType::number, .minimum = 0.0, .above_minimum = true, .maximum = largest},
                *weight);
            if (!value) problem(*weight, where + ".weight", value.error().message);
            if (value) quota.weight = std::get<double>(*value);
        }
        for (std::size_t i = 0; i < map.keys.size(); ++i)
            problem(map.items[i], where + '.' + map.keys[i],
                    "is unknown or given twice; a namespace has max_gpus and weight");
        return quota;
    }

    Document& document_;
    std::vector<PlacedProblem>& problems_;
};

void add_new(const std::vector<std::string>& from, std::vector<std::string>& to) {
    for (const std::string& line : from) {
        if (std::ranges::find(to, line) == to.end()) to.push_back(line);
    }
}

// The same text for every spelling of a folder, which need not exist.
std::string resolved_folder(const std::string& folder) {
    std::error_code error;
    const auto resolved = std::filesystem::weakly_canonical(std::filesystem::absolute(folder, error), error);
    return ((error ? std::filesystem::path{folder} : resolved) / "").lexically_normal().string();
}

// Two planners that write to one place would take each other's decisions for their own.
void check_places(const std::vector<DeploymentNeeds>& list, std::vector<std::string>& problems) {
    std::map<std::string_view, const std::string*> taken;
    for (const DeploymentNeeds& one : list) {
        const std::string& name = one.loaded.share->name;
        if (one.loaded.config.scale_requests.enabled)
            problems.push_back("deployments: " + name +
                               ": scale_requests: is not supported with multiple deployments; run a separate "
                               "`dynaplan serve` for scale requests");
        for (const ExclusivePlace& place : one.places) {
            const std::string& holder = *taken.emplace(place.key, &name).first->second;
            if (holder != name) problems.push_back(place_conflict(holder, name, place));
        }
    }
}

// What the budget cannot be kept without: each replica's GPUs, and room for all minimums.
void check_budget(const std::vector<DeploymentNeeds>& list, const DeploymentShare& share,
                  std::vector<std::string>& problems) {
    const std::int64_t budget = share.most_gpus;
    const auto& quotas = share.quotas;
    std::int64_t all = 0;
    std::string arithmetic;
    for (const auto& [one, places, least] : list) {
        const PlannerConfig& c = one.config.planner;
        const std::string& name = one.share->name;
        const bool from_workloads = one.config.deployment.environment == DeployedBy::kubernetes;
        for (const Role role : all_roles) {
            if ((budget < 0 && quotas.empty()) || !has_role(c.mode, role) || knows_gpus(c, role) ||
                from_workloads)
                continue;
            problems.push_back("deployments: " + name + ": " + std::string{to_string(role)} +
                               "_engine_num_gpu: is required when deployments share a budget");
        }
        all += least;
        arithmetic += (arithmetic.empty() ? "" : " + ") + std::to_string(least) + " (" + name + ")";
    }
    // Among namespaces, a minimum gets only what the share allows.
    if (budget >= 0 && all > budget && quotas.namespaces.empty()) {
        problems.push_back("max_gpu_budget: deployment minimums exceed the GPU budget: " + arithmetic +
                           " = " + std::to_string(all) + " GPUs, budget " + std::to_string(budget));
    }
    const std::int64_t floor = share.least_gpus;
    if (budget >= 0 && floor > budget) {
        problems.push_back("min_gpu_budget: " + std::to_string(floor) + " exceeds max_gpu_budget, " +
                           std::to_string(budget));
    }
}

// Without `deployments`, the top level describes no model of its own, only defaults.
void add_model_defaults(const ConfigRequest& request, SplitDocument split, LoadedDeployments& loaded) {
    const AppConfig top = loaded.list.front().config;
    if (split.entries.empty()) loaded.list.clear();
    split.entries.clear();
    LoadedConfig defaults = load_discovered(request, split, defaults_entry());
    const std::string field = "kubernetes.discover_namespaces: ";
    if (loaded.list.empty() &&
        (scales_workloads(top) || top.kubernetes.graph || !top.pools.empty() || !top.scrape.targets.empty()))
        defaults.problems.push_back(field +
                                    "makes the top level the defaults of all models; move its workloads, "
                                    "graph, pools and scrape.targets to an entry of deployments");
    for (const Problem& problem : policy_problems(defaults.config, UnderClassic::not_discovered))
        defaults.problems.push_back(problem.field + ": " + problem.message);
    if (top.scrape.token_file)
        defaults.warnings.emplace_back("scrape.token_file: is not sent to the pods of discovered models");
    add_new(defaults.problems, loaded.problems);
    add_new(defaults.warnings, loaded.warnings);
    loaded.defaults = ModelDefaults{std::move(split), std::move(defaults)};
}

// Listed models can be in any namespace, so this is for a file without any.
void warn_of_unwatched_budgets(LoadedDeployments& loaded) {
    const std::vector<std::string>& watched = loaded.first().config.kubernetes.discover_namespaces;
    if (std::ranges::count(watched, "*") > 0) return;
    for (const budget::Quota& quota : loaded.document.quotas.namespaces) {
        if (quota.name != budget::any_other && std::ranges::count(watched, quota.name) == 0)
            loaded.warnings.push_back(
                "namespace_budgets." + quota.name +
                ": has no effect, because kubernetes.discover_namespaces lacks that namespace");
    }
}

}  // namespace

bool of_process(std::string_view path) {
    constexpr std::array fields{"control_api_port",
                                "metric_reporting_prometheus_port",
                                "live_dashboard_port",
                                "enable_runtime_reconfiguration",
                                "runtime_warmup_trace_dir",
                                "gpu_price",
                                "gpu_prices",
                                "kubernetes.whole_nodes"};
    return path.starts_with("http.") || path.starts_with("log.") || path.starts_with("retention.") ||
           path == "kubernetes.discover_namespaces" || path.starts_with("kubernetes.max_models") ||
           std::ranges::find(fields, path) != fields.end();
}

std::string name_of(const LoadedConfig& loaded) { return loaded.share ? loaded.share->name : ""; }

std::vector<ExclusivePlace> places_of(const LoadedConfig& loaded) {
    const AppConfig& c = loaded.config;
    std::vector<ExclusivePlace> places;
    const auto add = [&places](const std::string& field, const std::string& shown, const std::string& place) {
        places.push_back(
            {field + place, "write to " + field + " " + shown + "; use a different value for each"});
    };
    if (c.decisions.store == StoreKind::file)
        add("decisions.path", c.decisions.path, resolved_folder(c.decisions.path));
    if (c.decisions.store == StoreKind::etcd)
        add("namespace", c.deployment.dynamo_namespace + " in etcd", c.deployment.dynamo_namespace);
    if (c.journal.dir) add("journal.dir", *c.journal.dir, resolved_folder(*c.journal.dir));
    if (c.planner.advisory) return places;
    for (const std::string& object : scaled_objects(c))
        places.push_back({c.kubernetes.kubeconfig.value_or("") + ':' + object,
                          "scale " + object + "; remove one of them, or give it another workload", true});
    return places;
}

std::string place_conflict(const std::string& holder, const std::string& other, const ExclusivePlace& place) {
    return "deployments: " + holder + " and " + other + " would both " + place.conflict;
}

std::vector<std::string> deployment_conflicts(const std::vector<DeploymentNeeds>& list,
                                              const DeploymentShare& share) {
    std::vector<std::string> problems;
    check_places(list, problems);
    check_budget(list, share, problems);
    return problems;
}

std::vector<std::string> deployment_conflicts(const std::vector<LoadedConfig>& list) {
    std::deque<std::vector<ExclusivePlace>> places;
    std::vector<DeploymentNeeds> needs;
    needs.reserve(list.size());
    for (const LoadedConfig& one : list)
        needs.push_back({one, places.emplace_back(places_of(one)), minimum_gpus(one)});
    return deployment_conflicts(needs, *list.front().share);
}

std::int64_t minimum_gpus(const LoadedConfig& loaded) { return minimum_gpus(loaded, loaded.workload_gpus); }

std::int64_t minimum_gpus(const LoadedConfig& loaded, const WorkloadGpus& instead) {
    const auto told = [&instead](std::string_view name) {
        const auto found = instead.find(name);
        return found != instead.end() ? std::optional{found->second} : std::nullopt;
    };
    const PlannerConfig& c = loaded.config.planner;
    if (c.measure_only) return 0;
    std::vector<PoolConfig> pools = c.pools;
    for (PoolConfig& pool : pools) pool.gpus = pool.gpus ? pool.gpus : told(pool.name);
    constexpr double most = 1e15;  // keeps sums far from overflow
    std::int64_t all = 0;
    for (const Role role : all_roles) {
        if (!has_role(c.mode, role)) continue;
        const Gpus each{told(to_string(role)).value_or(c.gpus(role).value_or(Gpus{1}).count())};
        all += std::llround(std::min(most, minimum_gpus_of(pools, role, c.minimum(role), each)));
    }
    return all;
}

bool knows_gpus(const PlannerConfig& c, Role role) {
    const auto unknown = [role](const PoolConfig& pool) { return pool.role == role && !pool.gpus; };
    return c.gpus(role) || (!c.pools.empty() && std::ranges::none_of(c.pools, unknown));
}

SplitDocument split_document(Document document, std::vector<PlacedProblem>& problems) {
    SplitDocument split;
    const std::string place = document.place;
    auto list = document.root.kind == Kind::map ? take(document.root, "deployments") : std::nullopt;
    if (list && list->kind == Kind::list && !list->items.empty() && list->items.size() <= deployments_max) {
        std::set<std::string> names;
        for (Node& item : list->items) {
            const int line = item.line;
            split.entries.push_back(entry_of(std::move(item), place, problems));
            const std::string& name = split.entries.back().name;
            if (!name.empty() && !names.insert(name).second)
                problems.push_back({place, line, "deployments: " + name + " is listed twice"});
        }
        if (const auto least = take(document.root, "min_gpu_budget")) {
            const auto value = parse_single({.type = FieldType::integer}, *least);
            if (!value) problems.push_back({place, least->line, "min_gpu_budget: must be a whole number"});
            if (value) split.least_gpus = std::get<std::int64_t>(*value);
        }
    } else if (list) {
        problems.push_back({place, list->line, "deployments: must be a list of 1 to 1000 deployments"});
    }
    split.quotas = QuotaReader{document, problems}.read();
    split.common = std::move(document);
    return split;
}

void gather_entry(const DeploymentEntry& entry, bool allow_unknown, Gathered& out) {
    gather_document(entry.own, allow_unknown, out);
    for (const auto& [path, setting] : out.settings) {
        if (of_process(path)) out.refuse(path, "applies to the whole process; set it at the top level");
    }
}

void give_own_places(const DeploymentShare& share, const Gathered& own, AppConfig& config) {
    const auto below = [&](const char* field, std::string& folder) {
        if (!own.settings.contains(field)) folder += "/" + share.name;
    };
    below("decisions.path", config.decisions.path);
    below("report_output_dir", config.report.output_dir);
    JournalConfig& journal = config.journal;
    if (journal.dir) below("journal.dir", *journal.dir);
    constexpr std::int64_t segments_least = 4;
    if (!own.settings.contains("journal.kept_mb"))
        journal.kept_mb = std::max(journal.kept_mb / share.among, segments_least);
    if (!own.settings.contains("journal.segment_mb"))
        journal.segment_mb =
            std::clamp(journal.kept_mb / segments_least, std::int64_t{1}, journal.segment_mb);
}

LoadedDeployments load_deployments(const ConfigRequest& request) {
    LoadedDeployments loaded;
    SplitDocument split;
    std::vector<std::string> names;
    if (request.config) {
        if (auto document = read_document(*request.config)) {
            std::vector<PlacedProblem> problems;
            split = split_document(std::move(*document), problems);
            for (const DeploymentEntry& e : split.entries) names.push_back(e.name);
            for (const PlacedProblem& p : problems) loaded.problems.push_back(line_of(p));
            if (!problems.empty()) return loaded;
        }
    }
    if (names.empty()) {
        loaded.list.push_back(load_config(request));
    } else if (request.deployment && std::ranges::count(names, *request.deployment) == 0) {
        loaded.warnings.push_back("--deployment: unknown deployment " + *request.deployment +
                                  "; checking all deployments");
    }
    for (const std::string& name : names) loaded.list.push_back(load_listed(request, split, name));
    loaded.document = split;
    if (!loaded.first().config.kubernetes.discover_namespaces.empty())
        add_model_defaults(request, std::move(split), loaded);
    for (const LoadedConfig& one : loaded.list) {
        add_new(one.problems, loaded.problems);
        add_new(one.warnings, loaded.warnings);
    }
    if (names.empty() && loaded.defaults) warn_of_unwatched_budgets(loaded);
    if (!names.empty() && loaded.ok()) loaded.problems = deployment_conflicts(loaded.list);
    return loaded;
}

}  // namespace dynaplan::app
