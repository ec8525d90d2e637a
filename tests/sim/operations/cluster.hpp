// A model on Kubernetes in virtual time: a Deployment with its controller, its pods, and the Service in
// front. The engines are those of the fluid fleet. There is always a free node, so a pod has one as soon as
// it is created.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/event.hpp"
#include "sim/random.hpp"
#include "wire/kube/graph_pools.hpp"
#include "wire/kube/pod_list.hpp"

namespace dynaplan::operations {

inline constexpr double itl_s = 0.05;
inline constexpr double isl = 1000.0;
inline constexpr double osl = 200.0;
inline constexpr std::int64_t batch_slots = 256;

// A pod template. A replica with twice the GPUs is twice as fast.
struct Version {
    int image = 0;
    std::int64_t gpus = 1;
    bool crashes = false;
    auto operator<=>(const Version&) const = default;
};

class Engine;

struct Pod {
    std::string name;
    Version version;
    double ready_at = 0.0;
    std::optional<double> gone_at{};  // once it terminates
    double crashes_until = 0.0;
    bool foreign = false;  // of a canary, or of the other side of blue/green
    bool ready = false;
    std::shared_ptr<Engine> engine{};  // while it is in service
    double batch = 0.0;
    double queue = 0.0;
    PassTotals done{};  // in the last call of serve()

    [[nodiscard]] bool serves() const { return ready && !gone_at; }
};

enum class Probe : std::uint8_t { sound, missing, fails_under_load };

using Annotations = std::map<std::string, std::string>;

struct Model {
    std::string name;
    double load = 0.0;  // in replicas of 1 GPU, at the ITL target
    double weight = 1.0;
    double startup_s = 60.0;
    double drain_s = 0.0;
    double unavailable_share = 0.25;  // of a rolling update; the surge is a quarter
    bool scrapes_service = false;
    bool switched = false;  // the Service selects only the foreign pods
    Probe probe = Probe::sound;
    double page_delay_s = 0.0;  // while an engine has a queue
    bool pages_blocked = false;
    bool has_dispatcher = false;
    double lease = 0.0;
    double batch_requests = 0.0;  // in flight

    bool exists = true;
    int uid = 0;
    std::int64_t replicas = 1;
    Version version{};
    std::optional<Version> previous{};
    int revision = 1;
    Annotations annotations{};
    std::map<Version, Annotations> replica_sets{};
    std::vector<Pod> pods{};
    int created = 0;
    double queue = 0.0;

    void update(Version);
    // As kubectl does it: the annotations become those of the earlier ReplicaSet.
    void undo();
    void create(std::int64_t count);
    void set_foreign_pods(std::int64_t count, double now);
    // The controller and the kubelet.
    void reconcile(double now);
    // Each call has the same length.
    void serve(double seconds, sim::Random&);

    [[nodiscard]] bool in_service(const Pod& pod) const { return pod.serves() && (pod.foreign || !switched); }
    // The load that the pods behind the Service carry in time. With `soon`, also those that will start.
    [[nodiscard]] double capacity(bool soon = false) const;
    [[nodiscard]] std::int64_t gpus() const;  // of its own pods
    [[nodiscard]] std::int64_t serving() const;
    [[nodiscard]] bool is_updating() const;

    // What the planner reads.
    [[nodiscard]] bool seems_ready(const Pod&) const;
    [[nodiscard]] std::string object() const;
    [[nodiscard]] std::vector<wire::Pod> selected_pods(double now) const;

private:
    void terminate(Pod&, double now) const;
    [[nodiscard]] double dispatch();
};

}  // namespace dynaplan::operations
