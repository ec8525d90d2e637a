// Graphs that nobody can be asked about, such as those of schedulers without Kubernetes: a book of what each
// was granted. It begins with the counts that it is given; from then on apply() writes, and whoever asked for
// the replicas starts them. What has been written survives a restart.
//
// The loop's thread, which waits for the disk at each change.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/result.hpp"
#include "port/disk.hpp"
#include "port/graph_fleet.hpp"
#include "port/posix_disk.hpp"

namespace dynaplan::connector {

class GraphBook final : public port::GraphFleet {
public:
    // `graphs`: those that there are; the counts in the file come before theirs. `path`: the file; its folder
    // is made where it is missing. Fails where the file cannot be read or is no book: better than to forget
    // what was granted.
    static Result<std::unique_ptr<GraphBook>> open(std::vector<GraphReading> graphs, std::string path,
                                                   std::shared_ptr<port::Disk> disk = port::posix_disk());

    void read(const std::set<GraphId>& graphs, const std::optional<std::string>& whole_namespace,
              std::function<void(std::vector<GraphReading>)> done) override;
    void apply(const GraphId& graph, const std::vector<PoolTarget>& targets,
               std::function<void(port::GraphApplied)> done) override;
    // Nobody tells whether replicas run: answers at once.
    void await(const GraphId& graph, std::function<void(port::GraphApplied)> done) override;

private:
    GraphBook(std::vector<GraphReading> graphs, std::string path, std::shared_ptr<port::Disk> disk)
        : graphs_{std::move(graphs)}, path_{std::move(path)}, disk_{std::move(disk)} {}

    [[nodiscard]] std::string text() const;
    Result<void> take(const std::string& text);
    [[nodiscard]] std::string write() const;  // what is wrong; empty when all is on the disk

    std::vector<GraphReading> graphs_;
    std::string path_;
    std::shared_ptr<port::Disk> disk_;
};

}  // namespace dynaplan::connector
