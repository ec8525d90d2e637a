// Follows the labelled workloads of some namespaces, and the autoscalers that scale them. It needs five
// watches for each namespace, or five for the whole cluster.
//
// While the API server is away, the last answer stands. The loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "connector/kube/object_reference.hpp"
#include "net/kube/kube_watch.hpp"
#include "wire/kube/managed_workload.hpp"

namespace dynaplan::connector {

class ManagedWatch {
public:
    // By namespace, so that the requests of one never wait for those of another. "*" stands for all.
    using Clients = std::map<std::string, net::KubeClient>;
    ManagedWatch(boost::asio::io_context&, Clients, const std::function<double()>& random);
    ManagedWatch(const ManagedWatch&) = delete;
    ManagedWatch& operator=(const ManagedWatch&) = delete;

    // Whether anything has changed since the last call.
    [[nodiscard]] bool take_change();
    // A namespace counts only once its workloads and its autoscalers have been read.
    [[nodiscard]] std::vector<wire::ManagedWorkload> workloads() const;
    [[nodiscard]] std::set<std::string> unread_namespaces() const;
    // One line for each namespace that cannot be read now, and for each installed kind that is forbidden.
    [[nodiscard]] std::vector<std::string> problems() const;

    struct Object {
        wire::ManagedWorkload workload;
        ObjectReference reference;
        std::string version;  // the resourceVersion at which `workload` last changed
        bool is_as_first_listed = false;
    };
    // By the key of the workload. Null if it is gone.
    [[nodiscard]] const Object* find(const std::string& key) const;

    // A watch does not tell why a workload has left it.
    struct Departure {
        enum class Cause : std::uint8_t {
            deleted,
            unlabelled,
            released,  // the label is false
            unseen,    // it has the label, or may not be read
        };
        Cause cause = Cause::deleted;
        Object object;
    };
    // By the key of the workload. `done` gets nothing if the API server fails.
    void look_up(const std::string& key, std::function<void(const std::optional<Departure>&)> done);

    struct Kind {
        const char* name;
        const char* api_version;
        const char* resource;
        bool is_autoscaler;
        bool is_optional;  // a custom resource, which need not be installed
    };

private:
    struct Collection {
        Kind kind;
        std::string name_space;
        bool read = false;
        std::string failure{};
        bool is_left_out = false;                   // an optional kind that is forbidden
        std::map<std::string, std::string> keys{};  // by NAMESPACE/NAME: its own key, or that of its target
        std::unique_ptr<net::KubeWatch> watch{};
    };
    [[nodiscard]] net::KubeWatch::Callbacks callbacks_for(Collection&);
    void take_failure(Collection&, const net::KubeFailure&);
    void put(Collection&, const net::KubeObject&);
    void erase(Collection&, const std::string& name);

    Clients clients_;
    std::map<std::string, Object> objects_;
    std::list<Collection> collections_;
    bool changed_ = false;
};

}  // namespace dynaplan::connector
