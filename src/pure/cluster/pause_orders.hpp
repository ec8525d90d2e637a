// Decides which pause is in force on Kubernetes: the one that an operator last ordered.
//
// The annotation alone does not say that. The Deployment controller copies annotations to the current
// ReplicaSet and never removes them there, and `kubectl rollout undo` brings that copy back. `kubectl
// replace` and `helm upgrade --force` drop annotations. So each order is remembered, and stamped on its
// object. An operator changes the annotation and leaves the stamp. The other writers change or drop both.
// An order that only a manifest has given ends when a manifest without it replaces that one.
//
// Each object has its own order, and find_pause() combines them. All times are Unix times.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/role.hpp"
#include "core/units.hpp"
#include "wire/kube/graph_pools.hpp"
#include "wire/kube/pause.hpp"
#include "wire/kube/pause_stamp.hpp"

namespace dynaplan::cluster {

struct PausePatch {
    std::string object{};  // as pause_object() names it
    Role role = Role::decode;
    wire::PauseOrder order{};
    std::map<std::string, std::optional<std::string>> annotations{};  // empty: remove it
    bool shares_ownership = false;  // a server-side apply of the value that the annotation has
};

// A change of the annotation that was not taken as an order, or only with doubt.
struct PauseNotice {
    bool doubt = false;
    std::string text{};
    bool operator==(const PauseNotice&) const = default;
};

// The name of the pool's workload, or of its graph.
const std::string& pause_object(const wire::WorkerGraph&, const wire::GraphPool&);

class PauseOrders {
public:
    // The names of the configured workloads or graph, without their kind. Other objects are not recalled.
    explicit PauseOrders(std::vector<std::string> names) : names_{std::move(names)} {}

    // Takes the orders of a record, unless it knows later ones.
    void recall(std::string_view record);
    // For the decision store. Empty while nothing was ever ordered.
    [[nodiscard]] std::string record() const;

    // The order of an object that the graph lacks stays in force. The same graph again changes nothing.
    std::vector<PauseNotice> observe(const wire::WorkerGraph&, TimePoint now);
    [[nodiscard]] std::optional<wire::Pause> in_force(TimePoint now) const;
    [[nodiscard]] std::vector<std::string> warnings(TimePoint now) const;
    // What the leader should write, so that each object shows its order.
    [[nodiscard]] std::vector<PausePatch> repairs(TimePoint now) const;

    // The patches of `dynaplan pause` or `resume`, also for objects that are missing.
    [[nodiscard]] std::vector<PausePatch> command(const std::optional<wire::Pause>&, TimePoint now) const;
    // Puts the order of one such patch in force.
    void accept(const PausePatch&);
    // Whether the object's order is only remembered, so that a command needs no write to replace it.
    [[nodiscard]] bool only_remembers(const std::string& object) const;

private:
    struct Object : wire::RememberedPause {
        std::optional<wire::PauseMarks> marks{};  // empty while it is missing

        [[nodiscard]] std::optional<wire::Pause> pause_of(const std::optional<std::string>&,
                                                          TimePoint now) const;
        [[nodiscard]] bool overrides_manifest() const;
        [[nodiscard]] PausePatch patch(const wire::PauseOrder&) const;
        [[nodiscard]] std::optional<PausePatch> repair(TimePoint now) const;
    };
    using Counts = PerRole<std::int64_t>;

    Object& object_named(const std::string& name);
    static std::optional<PauseNotice> judge(Object&, const Counts&, TimePoint now);
    static PauseNotice withdraw(Object&, TimePoint now);
    static PauseNotice settle_doubt(Object&, const Counts&, TimePoint now);

    std::vector<std::string> names_;
    std::vector<Object> objects_;
};

}  // namespace dynaplan::cluster
