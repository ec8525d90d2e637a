// Connects cluster::PauseOrders to a deployment's workloads and to its decision store.
//
// Only the leader keeps what it concludes, and writes it back. Any other planner concludes anew from the
// leader's record each time, so nothing that it saw before the store was read can become an order.
//
// The loop's thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/pause_orders.hpp"
#include "connector/kube/kube_fleet.hpp"
#include "core/result.hpp"
#include "net/kube/kube_client.hpp"

namespace dynaplan::app {

class KubePauses {
public:
    struct Planner {
        std::function<bool()> leads;  // and has read the store
        std::function<bool()> advisory;
        std::function<TimePoint()> settled_wall;  // by which a pause ends
        std::function<std::string()> stored_record;
        std::function<void(const std::string&)> store_record;
        std::function<void(const std::optional<wire::Pause>&)> on_pause;  // the pause in force; it may repeat
        std::function<void(const cluster::PauseNotice&)> on_notice;
        std::function<void(const std::string&)> on_trouble;  // one line for the log
    };

    // The client must write without being the leader. The fleet must outlive this object.
    KubePauses(net::KubeClient client, connector::KubeFleet& fleet)
        : client_{std::move(client)}, fleet_{fleet} {}

    // Before the fleet starts, with the graph of the start. `workloads`: as configured, such as
    // "deployment/chat"; empty for a graph. Calls only `stored_record`.
    void start(Planner, const std::vector<std::string>& workloads, wire::WorkerGraph);
    void stop() { planner_.reset(); }
    // For KubeFleet's callbacks.
    void observe(const wire::WorkerGraph&);
    [[nodiscard]] std::optional<wire::Pause> in_force() const;
    // Call about once a second, and when the store has changed.
    void refresh();
    [[nodiscard]] std::vector<std::string> warnings() const;

    // Pauses or resumes, also as a standby, and reads the workloads again. An error says on how many of them
    // the annotation was changed.
    void write(const std::optional<wire::Pause>&, std::function<void(Result<void>)> done);

private:
    struct Write;
    // Limits the writes to one object, in case they fail or another program undoes each of them.
    struct Repairs {
        bool busy = false;
        TimePoint paid_until{};
        TimePoint refused_until{};
        std::string trouble{};
    };

    std::vector<cluster::PauseNotice> conclude();
    void publish();
    [[nodiscard]] std::optional<wire::KubeCall> call_of(const cluster::PausePatch&, bool if_unchanged) const;
    void repair(const cluster::PausePatch&);
    void repaired(const std::string& object, const net::KubeResult<std::string>&);
    void patch_next(const std::shared_ptr<Write>&);

    net::KubeClient client_;
    connector::KubeFleet& fleet_;
    std::optional<Planner> planner_;  // from start() to stop()
    wire::WorkerGraph graph_;
    cluster::PauseOrders kept_{{}};
    cluster::PauseOrders concluded_{{}};  // `kept_` after it has seen `graph_`
    std::string record_;                  // as last read or written
    bool read_as_leader_ = false;
    std::optional<cluster::PauseNotice> told_;
    std::map<std::string, Repairs> repairs_;  // by object
};

}  // namespace dynaplan::app
