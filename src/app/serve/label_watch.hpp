// The cluster's side of labelled models: which workloads have the label, what became of those that no longer
// have it, and the Events that answer their teams.
//
// The loop's thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "app/models/model_table.hpp"
#include "connector/kube/kube_events.hpp"
#include "connector/kube/managed_watch.hpp"

namespace dynaplan::app {

class LabelWatch {
public:
    static Result<std::unique_ptr<LabelWatch>> open(boost::asio::io_context&, const AppConfig& defaults,
                                                    const Environment&);
    LabelWatch(boost::asio::io_context&, const AppConfig& defaults, connector::ManagedWatch::Clients,
               net::KubeClient event_client, std::string home);

    // The planner's namespace.
    [[nodiscard]] const std::string& home() const { return home_; }
    // Whether anything has changed since the last call. Call it a few times a second.
    [[nodiscard]] bool take_change();
    [[nodiscard]] std::vector<wire::ManagedWorkload> workloads();
    [[nodiscard]] WatchedNamespaces namespaces() const;
    [[nodiscard]] std::vector<std::string> problems() const { return watch_.problems(); }
    // A pod of the model has answered with an engine's metrics.
    void note_engine(const LabelledModel&);

    // Writes an Event on each workload whose verdict is new, and on each that has lost its label. `listed` is
    // from DesiredModels.
    void announce(const ModelTable&, const std::map<std::string, std::string>& listed);
    // Why the workloads of a removed model have left. Empty until they have been looked up.
    [[nodiscard]] std::optional<ModelRemoval> explain(const ModelRecord&);

private:
    using Clock = std::chrono::steady_clock;
    using Departure = connector::ManagedWatch::Departure;
    struct Told {
        connector::ManagedWatch::Object object{};
        ModelVerdict verdict{};
        std::int64_t count = 0;  // of Events at that version of the workload
        Clock::time_point at{};
        std::optional<Clock::time_point> write_at{};  // while its Event is not written
        int failures = 0;
    };
    struct LookUp {
        std::optional<Departure> found{};
        int count = 0;
        Clock::time_point again_at{};
        Clock::time_point needed_at{};
    };
    void tell(const std::string& key, const connector::ManagedWatch::Object&, const ModelVerdict&);
    void write_event(const std::string& key, Told&);
    [[nodiscard]] const Departure* departure_of(const std::string& key);
    void tell_departure(const std::string& key, const Departure&);

    std::string home_;
    std::string instance_;
    std::string begun_;  // as a creationTimestamp
    std::set<std::string> namespaces_;
    connector::ManagedWatch watch_;
    net::KubeClient event_client_;
    std::map<std::string, connector::KubeEvents> events_;  // by namespace, so that none waits for another
    std::set<std::string> with_engine_;                    // UIDs of workloads
    bool found_engine_ = false;
    std::map<std::string, Told> told_;        // by the key of the workload
    std::map<std::string, LookUp> look_ups_;  // likewise
    std::vector<std::string> logged_problems_;
};

}  // namespace dynaplan::app
