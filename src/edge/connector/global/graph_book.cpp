#include "connector/global/graph_book.hpp"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include <nlohmann/json.hpp>

namespace dynaplan::connector {

namespace {

using nlohmann::json;
using port::GraphApplied;

template <class Graphs>
auto find_graph(Graphs& graphs, const GraphId& id) {
    return std::ranges::find(graphs, id, &GraphReading::id);
}

PoolReading* pool_of(GraphReading& graph, const PoolTarget& target) {
    const auto pool =
        std::ranges::find_if(graph.pools, [&](const PoolReading& p) { return p.role == target.role; });
    return pool == graph.pools.end() ? nullptr : &*pool;
}

}  // namespace

Result<std::unique_ptr<GraphBook>> GraphBook::open(std::vector<GraphReading> graphs, std::string path,
                                                   std::shared_ptr<port::Disk> disk) {
    const std::string folder = std::filesystem::path{path}.parent_path().string();
    if (const int error = folder.empty() ? 0 : port::make_folder(folder); error != 0)
        return failure(folder + ": " + port::reason_of(error));
    std::unique_ptr<GraphBook> book{new GraphBook{std::move(graphs), std::move(path), std::move(disk)}};
    constexpr std::uint64_t size_max = std::uint64_t{1} << 24U;
    std::string text;
    const int error = port::read_file(book->path_, size_max, text);
    if (error == ENOENT) return book;
    if (error != 0) return failure(book->path_ + ": " + port::reason_of(error));
    if (auto taken = book->take(text); !taken) return tl::unexpected{taken.error()};
    return book;
}

// {"NAMESPACE/NAME": {"decode": 3}}
std::string GraphBook::text() const {
    json all = json::object();
    for (const GraphReading& graph : graphs_) {
        for (const PoolReading& pool : graph.pools)
            all[to_string(graph.id)][pool.name] = pool.replicas.count();
    }
    return all.dump(1) + "\n";
}

// A graph that is no longer listed is forgotten.
Result<void> GraphBook::take(const std::string& text) {
    const json all = json::parse(text, nullptr, false);
    const auto nonsense = [this] {
        return failure(path_ +
                       ": invalid replica grants file; remove it to start from the configured counts");
    };
    if (!all.is_object()) return nonsense();
    for (GraphReading& graph : graphs_) {
        const auto pools = all.find(to_string(graph.id));
        if (pools == all.end()) continue;
        if (!pools->is_object()) return nonsense();
        for (PoolReading& pool : graph.pools) {
            const auto count = pools->find(pool.name);
            if (count == pools->end()) continue;
            if (!count->is_number_unsigned() || !std::in_range<std::int64_t>(count->get<std::uint64_t>()))
                return nonsense();
            pool.replicas = Replicas{count->get<std::int64_t>()};
        }
    }
    return {};
}

std::string GraphBook::write() const {
    const std::string fresh = path_ + ".new";
    const std::string parent = std::filesystem::path{path_}.parent_path().string();
    port::FileDescriptor file;
    int error = disk_->create(fresh, file);
    if (error == 0) error = disk_->write_all(file.get(), text());
    if (error == 0) error = disk_->sync(file.get());
    if (error == 0) error = disk_->rename(fresh, path_);
    if (error == 0) error = disk_->sync_folder(parent.empty() ? "." : parent);
    return error == 0 ? std::string{} : path_ + ": " + port::reason_of(error);
}

void GraphBook::read(const std::set<GraphId>& graphs, const std::optional<std::string>& whole_namespace,
                     std::function<void(std::vector<GraphReading>)> done) {
    std::vector<GraphReading> found;
    for (const GraphReading& graph : graphs_) {
        if (graphs.contains(graph.id) || graph.id.k8s_namespace == whole_namespace) found.push_back(graph);
    }
    for (const GraphId& id : graphs) {
        if (find_graph(graphs_, id) == graphs_.end())
            found.push_back({id, GraphState::gone, "is not listed in scale_requests.pools", {}});
    }
    done(std::move(found));
}

void GraphBook::apply(const GraphId& id, const std::vector<PoolTarget>& targets,
                      std::function<void(GraphApplied)> done) {
    using enum GraphApplied::Kind;
    const auto graph = find_graph(graphs_, id);
    if (graph == graphs_.end()) return done({failed, "is not listed in scale_requests.pools"});
    const GraphReading before = *graph;
    for (const PoolTarget& target : targets) {
        PoolReading* pool = pool_of(*graph, target);
        if (pool == nullptr) {
            *graph = before;
            return done(
                {failed, "has no " + std::string{to_string(target.role)} + " pool in scale_requests.pools"});
        }
        pool->replicas = target.desired;
    }
    const bool changed =
        !std::ranges::equal(graph->pools, before.pools, {}, &PoolReading::replicas, &PoolReading::replicas);
    const std::string trouble = changed ? write() : std::string{};
    if (!trouble.empty()) {
        *graph = before;
        return done({failed, trouble});
    }
    done({applied, {}});
}

void GraphBook::await(const GraphId&, std::function<void(GraphApplied)> done) { done({}); }

}  // namespace dynaplan::connector
