// Follows the labelled workloads of some namespaces, and the autoscalers that scale them. It needs five
// watches for each namespace, or five for the whole cluster.
//
// While the API server is away, the last answer stands. The loop's thread. The client must outlive it.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "connector/kube/object_reference.hpp"
#include "net/kube/kube_watch.hpp"
#include "wire/replicas/managed_workload.hpp"

namespace dynaplan::connector {

class ManagedWatch {
public:
    // The namespace "*" stands for all.
    ManagedWatch(boost::asio::io_context&, net::KubeClient&, const std::vector<std::string>& namespaces,
                 const std::function<double()>& random);
    ManagedWatch(const ManagedWatch&) = delete;
    ManagedWatch& operator=(const ManagedWatch&) = delete;

    // Whether anything has changed since the last call. False until every first list has succeeded or failed.
    [[nodiscard]] bool take_change();
    // A namespace counts only once its workloads and its autoscalers have been read.
    [[nodiscard]] std::vector<wire::ManagedWorkload> workloads() const;
    [[nodiscard]] bool has_read_all() const;
    // One line for each namespace that cannot be read now.
    [[nodiscard]] std::vector<std::string> problems() const;

    struct Object {
        wire::ManagedWorkload workload;
        ObjectReference reference;
        std::string version;  // the resourceVersion at which `workload` last changed
    };
    // By the key of the workload. Null if it is gone.
    [[nodiscard]] const Object* find(const std::string& key) const;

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
        std::map<std::string, std::string> keys{};  // by NAMESPACE/NAME: its own key, or that of its target
        std::unique_ptr<net::KubeWatch> watch{};
    };
    [[nodiscard]] net::KubeWatch::Callbacks callbacks_for(Collection&);
    void put(Collection&, const net::KubeObject&);
    void erase(Collection&, const std::string& name);

    std::map<std::string, Object> objects_;
    std::list<Collection> collections_;
    bool changed_ = false;
};

}  // namespace dynaplan::connector
