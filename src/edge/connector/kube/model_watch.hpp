// Watches the workloads of one model and the pods that their selectors match.
//
// Where the Role allows only a list of pods, they are listed at each poll. Where it allows no watch of a
// workload, watches_workloads() is false, and the caller polls.
// Runs on the loop's thread. The client must outlive it. No callback comes after destruction.
#pragma once

#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "net/kube/kube_watch.hpp"
#include "wire/kube/pod_list.hpp"
#include "wire/kube/workload.hpp"

namespace dynaplan::connector {

class ModelWatch {
public:
    struct Options {
        std::string name_space;
        std::chrono::milliseconds poll_every{};
        std::function<double()> random;
        wire::AcceleratorNames accelerators{};
    };
    struct Callbacks {
        std::function<void()> on_workload;  // one may have changed
        std::function<void()> on_pods;
        std::function<void(const std::string&)> warn;  // once for each kind of problem
    };

    ModelWatch(boost::asio::io_context& io, net::KubeClient& client, Options options, Callbacks callbacks)
        : io_{io}, client_{client}, options_{std::move(options)}, callbacks_{std::move(callbacks)} {}

    // Call these two after each read. A workload that is created again may have another selector. Its
    // earlier pods are followed until they are gone.
    void follow_workloads(const std::vector<wire::WorkloadAddress>&);
    void follow_pods(const std::string& pool, const std::string& selector);

    [[nodiscard]] bool watches_workloads() const;
    // The first list of some pool has not been answered yet.
    [[nodiscard]] bool awaits_pods() const;
    // Empty if they are not followed, cannot be listed, or were last seen too long ago.
    [[nodiscard]] std::optional<std::vector<wire::Pod>> pods_of(const std::string& pool) const;
    // The newest that was seen, also if it has been deleted since.
    [[nodiscard]] std::optional<wire::FailedPod> failed_pod_of(const std::string& pool) const;
    // Why some pods are unknown. Empty if none are.
    [[nodiscard]] std::string problem() const;

private:
    struct Selection {
        std::string selector;
        std::map<std::string, wire::Pod> pods{};  // by name
        bool answered = false;
        bool listed = false;
        std::optional<TimePoint> stale_since{};
        std::string failure{};
        std::optional<TimePoint> replaced_at{};
        std::optional<wire::FailedPod> failed_pod{};
        std::unique_ptr<net::KubeWatch> watch{};

        void take(const net::KubeObject&, const wire::AcceleratorNames&);
        [[nodiscard]] bool known() const;
    };
    [[nodiscard]] net::KubeWatch::Callbacks pod_callbacks(Selection&);
    void take_failure(Selection&, const net::KubeFailure&);
    void warn_once(const std::string& kind, const std::string& text);

    boost::asio::io_context& io_;
    net::KubeClient& client_;
    Options options_;
    Callbacks callbacks_;
    std::map<std::string, std::unique_ptr<net::KubeWatch>> workloads_;  // by path
    std::map<std::string, std::list<Selection>> selections_;            // by pool, the newest last
    std::set<std::string> warned_;
};

}  // namespace dynaplan::connector
