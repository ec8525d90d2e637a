#include "connector/kube/kube_graphs.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <nlohmann/json.hpp>

#include "cluster/graph_reading.hpp"
#include "cluster/graph_state.hpp"
#include "net/http/http_status.hpp"

namespace dynaplan::connector {

namespace {

using port::FleetOutcome;
using port::GraphApplied;
using Clock = std::chrono::steady_clock;

GraphApplied applied_of(const FleetOutcome& outcome) {
    switch (outcome.kind) {
        case FleetOutcome::Kind::applied:
        case FleetOutcome::Kind::unchanged: return {};
        case FleetOutcome::Kind::not_ready: return {GraphApplied::Kind::not_ready, outcome.text};
        case FleetOutcome::Kind::failed: break;
    }
    return {GraphApplied::Kind::failed, outcome.text};
}

std::optional<std::set<GraphId>> names_in(const std::string& body, const std::string& name_space) {
    const auto list = nlohmann::json::parse(body, nullptr, false);
    const auto items = list.is_object() ? list.find("items") : list.end();
    if (!list.is_object() || items == list.end() || !items->is_array()) return std::nullopt;
    std::set<GraphId> names;
    for (const auto& item : *items) {
        const nlohmann::json::json_pointer place{"/metadata/name"};
        if (!item.is_object() || !item.contains(place) || !item.at(place).is_string()) return std::nullopt;
        names.insert({name_space, item.at(place).get<std::string>()});
    }
    return names;
}

}  // namespace

struct KubeGraphs::Wait {
    GraphId graph;
    std::function<void(GraphApplied)> done;
    Clock::time_point until;
    boost::asio::steady_timer timer;
};

KubeFleet& KubeGraphs::fleet(const GraphId& id) {
    Graph& graph = graphs_[id];
    if (!graph.fleet) {
        KubeFleetOptions options;
        options.graph = {"", id.k8s_namespace, id.name};
        options.pools.needed = {false, false};  // nobody here wants its inventory
        options.grow_when_not_ready = options_.grow_when_not_ready;
        options.shrink_when_not_ready = options_.shrink_when_not_ready;
        options.poll_every = options_.poll_every;
        KubeFleet::Callbacks callbacks;
        callbacks.on_remark = [this, name = to_string(id)](const std::string& remark) {
            if (options_.on_remark) options_.on_remark(name + ": " + remark);
        };
        graph.fleet = std::make_unique<KubeFleet>(io_, client_, std::move(options), std::move(callbacks));
    }
    return *graph.fleet;
}

void KubeGraphs::read_one(const GraphId& id,
                          std::function<void(const net::KubeResult<wire::WorkerGraph>&)> done) {
    KubeFleet& one = fleet(id);
    ++graphs_[id].reads;
    one.read([this, id, done = std::move(done)](const net::KubeResult<wire::WorkerGraph>& read) {
        Graph& graph = graphs_[id];
        --graph.reads;
        graph.gone = !read && read.error().status == net::http_status::not_found;
        done(read);
    });
}

void KubeGraphs::read_each(const std::set<GraphId>& graphs, Readings done) {
    if (graphs.empty()) return done({});
    struct Gathered {
        std::vector<GraphReading> readings;
        std::size_t missing = 0;
        Readings done;
    };
    const auto all = std::make_shared<Gathered>(Gathered{{}, graphs.size(), std::move(done)});
    for (const GraphId& id : graphs) {
        read_one(id, [all, id](const net::KubeResult<wire::WorkerGraph>& graph) {
            if (graph) {
                all->readings.push_back(cluster::reading_of(id, *graph));
            } else {
                const bool gone = graph.error().status == net::http_status::not_found;
                all->readings.push_back(
                    {id, gone ? GraphState::gone : GraphState::unreadable, graph.error().message, {}});
            }
            if (--all->missing == 0) all->done(std::move(all->readings));
        });
    }
}

void KubeGraphs::list(const std::string& version, const std::string& name_space,
                      std::function<void(net::KubeResult<std::set<GraphId>>)> done) {
    wire::KubeCall call;
    call.path = "/apis/nvidia.com/" + wire::path_segment(version) + "/namespaces/" +
                wire::path_segment(name_space) + "/dynamographdeployments";
    call.verb = "list";
    call.resource = "dynamographdeployments";
    client_.call(std::move(call),
                 [this, name_space, done = std::move(done)](const net::KubeResult<std::string>& body) {
                     if (!body) return done(tl::unexpected{body.error()});
                     auto names = names_in(*body, name_space);
                     if (!names)
                         return done(tl::unexpected{
                             net::KubeFailure{0, client_.server() + " returned an invalid graph list"}});
                     done(std::move(*names));
                 });
}

void KubeGraphs::read(const std::set<GraphId>& graphs, const std::optional<std::string>& whole_namespace,
                      std::function<void(std::vector<GraphReading>)> done) {
    std::erase_if(graphs_, [](const auto& entry) {
        const Graph& graph = entry.second;
        return graph.gone && graph.reads == 0 && !graph.fleet->busy();
    });
    if (!whole_namespace) return read_each(graphs, std::move(done));
    read_each(graphs, [this, graphs, name_space = *whole_namespace,
                       done = std::move(done)](std::vector<GraphReading> found) {
        // The version is found out with the first graph.
        const std::string version = graphs.empty() ? "" : fleet(*graphs.begin()).address().version;
        if (version.empty()) {
            found.push_back({{name_space, "*"}, GraphState::unreadable, "failed to read any graph", {}});
            return done(std::move(found));
        }
        list(version, name_space,
             [this, graphs, name_space, found = std::move(found),
              done](const net::KubeResult<std::set<GraphId>>& names) mutable {
                 if (!names) {
                     found.push_back({{name_space, "*"}, GraphState::unreadable, names.error().message, {}});
                     return done(std::move(found));
                 }
                 std::set<GraphId> others;
                 std::ranges::set_difference(*names, graphs, std::inserter(others, others.end()));
                 read_each(others, [found = std::move(found), done](std::vector<GraphReading> more) mutable {
                     std::ranges::move(more, std::back_inserter(found));
                     done(std::move(found));
                 });
             });
    });
}

void KubeGraphs::apply(const GraphId& graph, const std::vector<PoolTarget>& targets,
                       std::function<void(GraphApplied)> done) {
    port::FleetTargets counts{{Role::prefill}, {Role::decode}};
    PerRole<std::string> names;
    for (const PoolTarget& target : targets) {
        std::ranges::find(counts, target.role, &port::FleetTarget::role)->replicas = target.desired;
        names[target.role] = target.component_name.value_or("");
    }
    KubeFleet& one = fleet(graph);
    one.name_pools(std::move(names));
    one.apply({counts}, [done = std::move(done)](const FleetOutcome& outcome) { done(applied_of(outcome)); });
}

void KubeGraphs::await(const GraphId& graph, std::function<void(GraphApplied)> done) {
    look(std::make_shared<Wait>(
        Wait{graph, std::move(done), Clock::now() + options_.await_max, boost::asio::steady_timer{io_}}));
}

void KubeGraphs::look(const std::shared_ptr<Wait>& wait) {
    read_one(wait->graph, [this, wait](const net::KubeResult<wire::WorkerGraph>& graph) {
        const bool run = graph && cluster::is_ready(*graph) && !cluster::is_rolling(*graph) &&
                         cluster::unstable_pools(*graph).empty();
        if (run) return wait->done({});
        const bool gone = !graph && graph.error().status == net::http_status::not_found;
        if (gone || Clock::now() >= wait->until) {
            return wait->done(
                {GraphApplied::Kind::failed, to_string(wait->graph) + ": replicas are not ready yet" +
                                                 (graph ? std::string{} : ": " + graph.error().message)});
        }
        wait->timer.expires_after(options_.poll_every);
        wait->timer.async_wait(
            [this, wait, alive = std::weak_ptr{alive_}](const boost::system::error_code& error) {
                if (!error && !alive.expired()) look(wait);
            });
    });
}

}  // namespace dynaplan::connector
