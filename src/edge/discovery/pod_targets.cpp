#include "discovery/pod_targets.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "core/text.hpp"

namespace dynaplan::discovery {

namespace {

using wire::Pod;
using wire::RankPages;

constexpr std::array engine_paths{"/metrics", "/prometheus/metrics", "/v1/metrics"};
constexpr std::size_t max_candidate_ports = 6;

port::PodState state_of(bool terminating, bool serving) {
    if (terminating) return port::PodState::terminating;
    return serving ? port::PodState::ready : port::PodState::unready;
}

struct PortRange {
    std::int64_t first = 0;
    std::int64_t count = 1;
    bool operator==(const PortRange&) const = default;
};

template <class T>
void add_candidate(std::vector<T>& candidates, T candidate) {
    if (std::ranges::count(candidates, candidate) == 0) candidates.push_back(std::move(candidate));
}

// `text` is a name, a number or a range.
std::optional<PortRange> ports_named(const Pod& pod, const std::string& text) {
    if (const auto named = pod.ports.find(text); named != pod.ports.end()) return PortRange{named->second};
    if (const auto range = wire::port_range(text); range && !range->empty())
        return PortRange{range->front(), std::ssize(*range)};
    const std::int64_t number = parse_exact<std::uint16_t>(text).value_or(0);
    return number > 0 ? std::optional{PortRange{number}} : std::nullopt;
}

// The best sign first. A port that the pod only declares comes last.
std::vector<PortRange> candidate_ports(const Pod& pod) {
    std::vector<PortRange> ports;
    const auto add = [&](const std::string& text) {
        const auto range = ports_named(pod, text);
        if (range && ports.size() < max_candidate_ports) add_candidate(ports, *range);
    };
    add("metrics");
    add(pod.annotated_port);
    add(std::to_string(pod.engine.port));
    add("http");
    for (const auto& [name, number] : pod.ports) {
        if (wire::may_serve_http(name) || pod.ports.size() == 1) add(name);
    }
    return ports;
}

// The annotated path belongs to the annotated port, if there is one.
std::vector<std::string> candidate_paths(const Pod& pod, PortRange ports, const TargetOptions& options) {
    if (options.path) return {*options.path};
    std::vector<std::string> paths;
    if (!pod.annotated_path.empty() && ports_named(pod, pod.annotated_port).value_or(ports) == ports)
        paths.push_back(pod.annotated_path);
    if (!pod.engine.path.empty()) add_candidate(paths, pod.engine.path);
    for (const char* path : engine_paths) add_candidate(paths, std::string{path});
    return paths;
}

// Where the team sets a field of the target.
std::string setting_of(const std::string& field) {
    return "the annotation dynaplan/" + field + " (for a listed model, " + field + " in scrape.targets)";
}

// With several API servers in a pod, any one page shows only a part of the load.
bool lacks_port_range(const Pod& pod, const TargetOptions& options) {
    if (pod.engine.servers == 1) return false;
    if (!options.port) return !pod.engine.servers;
    const auto range = wire::port_range(*options.port);
    return !range || range->empty();
}

std::string port_range_problem(const Pod& pod) {
    constexpr std::int64_t example_port = 8'000;
    const std::int64_t first = pod.engine.port > 0 ? pod.engine.port : example_port;
    const std::string range =
        std::to_string(first) + '-' +
        (pod.engine.servers ? std::to_string(first + *pod.engine.servers - 1) : std::string{"LAST"});
    return "it runs one server for each data-parallel rank, and one port shows only one of them; set " +
           setting_of("port") + " to " + range;
}

Result<std::vector<PortRange>> ports_to_try(const Pod& pod, const TargetOptions& options) {
    if (options.port) {
        if (const auto range = ports_named(pod, *options.port)) return std::vector{*range};
        return failure("no TCP port is named '" + *options.port +
                       "'; set port in scrape.targets to the port's number");
    }
    if (pod.engine.servers > 1)
        return std::vector{PortRange{pod.engine.port, pod.engine.servers.value_or(1)}};
    std::vector<PortRange> ports = candidate_ports(pod);
    if (!ports.empty()) return ports;
    return failure("it shows no port; set " + setting_of("port") + ", or name a container port metrics");
}

// The pods of one replica.
struct PodGroup {
    const Pod* leader = nullptr;
    std::vector<const Pod*> workers{};
};

// Labels join the pods of a LeaderWorkerSet. With pods_per_replica, so do the names LEADER, LEADER-1 and so
// on.
std::map<std::string, PodGroup> groups_of(std::span<const Pod> pods, const TargetOptions& options) {
    std::map<std::string, const Pod*> by_name;
    std::map<std::string, std::string> leader_names;  // by group
    for (const Pod& pod : pods) {
        by_name[pod.name] = &pod;
        if (pod.leads_group && !pod.group.empty()) leader_names.emplace(pod.group, pod.name);
    }
    std::map<std::string, PodGroup> groups;
    for (const auto& [name, pod] : by_name) {
        const std::string prefix = name.substr(0, name.rfind('-'));
        if (!pod->leads_group && leader_names.contains(pod->group)) {
            groups[leader_names.at(pod->group)].workers.push_back(pod);
        } else if (options.pods_per_replica > 1 && groups.contains(prefix)) {
            groups[prefix].workers.push_back(pod);
        } else if (pod->leads_group) {
            groups[name].leader = pod;
        }
    }
    std::erase_if(groups, [](const auto& entry) { return entry.second.leader == nullptr; });
    return groups;
}

// The workers' own arguments tell. Until they exist, those of the leader stand in.
RankPages worker_pages(const PodGroup& group) {
    const Pod& pod = group.workers.empty() ? *group.leader : *group.workers.front();
    return group.workers.empty() && pod.group_size <= 1 ? RankPages::leader : pod.engine.rank_pages;
}

// A worker's engine may have other ports than the leader's.
std::vector<std::string> urls_of(std::span<const Pod* const> pods, PortRange leader_ports,
                                 const std::string& path, const TargetOptions& options) {
    std::vector<std::string> urls;
    const bool of_engine = !options.port && leader_ports.first == pods.front()->engine.port;
    for (const Pod* pod : pods) {
        const PortRange ports = pod != pods.front() && of_engine && pod->engine.port > 0
                                    ? PortRange{pod->engine.port, pod->engine.servers.value_or(1)}
                                    : leader_ports;
        const bool ipv6 = pod->address.find(':') != std::string::npos;
        const std::string origin = "http://" + (ipv6 ? '[' + pod->address + ']' : pod->address) + ':';
        for (std::int64_t i = 0; i < ports.count; ++i)
            urls.push_back((origin + std::to_string(ports.first + i)).append(path));
    }
    return urls;
}

// `pods` are those of one replica that have pages, the leader first.
Result<port::ScrapeTarget> target_of(std::span<const Pod* const> pods, const TargetOptions& options) {
    const Pod& leader = *pods.front();
    const auto ports = ports_to_try(leader, options);
    if (!ports) return tl::unexpected{ports.error()};
    port::ScrapeTarget target{
        "", leader.name, options.role,
        state_of(std::ranges::any_of(pods, &Pod::terminating), std::ranges::all_of(pods, &Pod::ready))};
    for (const PortRange range : *ports) {
        for (const std::string& path : candidate_paths(leader, range, options))
            target.places.push_back({range.first, path, urls_of(pods, range, path, options)});
    }
    target.move_to(target.places.front());
    if (target.places.size() == 1) target.places.clear();
    const RankPages pages = pods.back()->engine.rank_pages;
    if (pods.size() > 1 && (pages == RankPages::partial || pages == RankPages::by_page)) {
        target.partial_pages = true;
        target.ranks = leader.engine.ranks;
    }
    return target;
}

class PodTargetsBuilder {
public:
    explicit PodTargetsBuilder(const TargetOptions& options) : options_{options} {}

    void add(const PodGroup& group) {
        const Pod& leader = *group.leader;
        const std::vector<const Pod*> pods = pods_with_pages(group);
        if (pods.empty() || std::ranges::any_of(pods, [](const Pod* pod) { return pod->address.empty(); }))
            return;
        for (const Pod* pod : pods) {
            if (!lacks_port_range(*pod, options_)) continue;
            found_.hides_load = true;
            return leave_out(*pod, port_range_problem(*pod));
        }
        auto target = target_of(pods, options_);
        if (!target) return leave_out(leader, target.error().message);
        found_.targets.push_back(std::move(*target));
    }

    [[nodiscard]] PodTargets finish() { return std::move(found_); }

private:
    // Empty if some are missing, because the others would show only a part of the replica.
    std::vector<const Pod*> pods_with_pages(const PodGroup& group) {
        const Pod& leader = *group.leader;
        std::vector<const Pod*> pods{&leader};
        const auto stated = options_.pods_per_replica;
        RankPages pages = worker_pages(group);
        if (pages == RankPages::by_page) {
            found_.undecided_leaders.insert(leader.name);
            pages = options_.ranked_leaders.contains(leader.name) ? RankPages::partial : RankPages::leader;
        }
        if (!stated && pages == RankPages::unclear)
            warn("the workers of pod " + leader.name +
                 " are not scraped, because a script decides whether they serve metrics; set " +
                 setting_of("pods_per_replica") + " to the size of a group if they do, and otherwise to 1");
        if (stated ? *stated == 1 : pages == RankPages::leader || pages == RankPages::unclear) return pods;
        pods.insert(pods.end(), group.workers.begin(), group.workers.end());
        if (std::ssize(pods) >= stated.value_or(leader.group_size)) return pods;
        if (leader.ready && !leader.terminating && std::ssize(pods) >= leader.group_size) {
            found_.hides_load = true;
            leave_out(leader, "its replica has " + std::to_string(pods.size()) + " of " +
                                  std::to_string(stated.value_or(1)) + " pods; correct " +
                                  setting_of("pods_per_replica"));
        }
        return {};
    }

    void leave_out(const Pod& pod, const std::string& why) {
        warn("pod " + pod.name + " is not scraped: " + why);
    }
    void warn(std::string problem) {
        if (found_.problem.empty()) found_.problem = std::move(problem);
    }

    const TargetOptions& options_;
    PodTargets found_;
};

}  // namespace

std::vector<port::ScrapeTarget> endpoint_targets(std::vector<wire::ServiceEndpoint> endpoints,
                                                 const TargetOptions& options) {
    std::vector<port::ScrapeTarget> targets;
    const auto url_of = [&options](const std::string& authority) {
        return "http://" + authority + options.path.value_or("/metrics");
    };
    for (const wire::ServiceEndpoint& endpoint :
         wire::join_groups(std::move(endpoints), options.pods_per_replica.value_or(1))) {
        targets.push_back({url_of(endpoint.authority), endpoint.name, options.role,
                           state_of(endpoint.terminating, endpoint.serving)});
        targets.back().lacks_pods = endpoint.lacks_pods;
        for (const std::string& authority : endpoint.more_authorities)
            targets.back().more_urls.push_back(url_of(authority));
    }
    return targets;
}

PodTargets pod_targets(std::span<const wire::Pod> pods, const TargetOptions& options) {
    PodTargetsBuilder builder{options};
    for (const auto& [name, group] : groups_of(pods, options)) builder.add(group);
    return builder.finish();
}

}  // namespace dynaplan::discovery
