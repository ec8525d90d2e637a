#include "connector/kube/kube_graph.hpp"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "net/http/http_status.hpp"

namespace dynaplan::connector {

namespace {

// The group can list v1beta1 for its other resources while graphs exist only in v1alpha1.
bool lists_graphs(const std::string& resource_list) {
    const auto list = nlohmann::json::parse(resource_list, nullptr, false);
    if (!list.is_object() || !list.contains("resources")) return false;
    const nlohmann::json& resources = list.at("resources");
    return std::any_of(resources.begin(), resources.end(), [](const nlohmann::json& resource) {
        return resource.contains("name") && resource.at("name") == "dynamographdeployments";
    });
}

}  // namespace

KubeGraph::KubeGraph(net::KubeClient& client, wire::GraphAddress address)
    : client_{client}, address_{std::make_shared<wire::GraphAddress>(std::move(address))} {}

void KubeGraph::read(Read done) {
    if (!address_->version.empty()) return read_version(address_->version, done);
    wire::KubeCall call;
    call.path = "/apis/nvidia.com/v1beta1";
    call.resource = "(API discovery)";
    client_.call(call, [this, alive = std::weak_ptr{address_},
                        done = std::move(done)](const net::KubeResult<std::string>& list) {
        if (alive.expired()) return;
        // After a refusal, reading the graph gives the more useful error.
        if (!list && list.error().status != net::http_status::not_found &&
            list.error().status != net::http_status::forbidden)
            return done(tl::unexpected{list.error()});
        if (list) address_->version = lists_graphs(*list) ? "v1beta1" : "v1alpha1";
        read_version(list ? address_->version : "v1alpha1", done);
    });
}

wire::WorkloadAddress KubeGraph::scale_target(const std::string& pool) const {
    return {{"nvidia.com/" + address_->version, "dynamographdeploymentscalingadapters",
             "DynamoGraphDeploymentScalingAdapter"},
            address_->name_space,
            wire::object_of_pool(address_->name, pool)};
}

// A guessed version is kept only once it has worked: a server that is starting refuses requests for a moment.
void KubeGraph::read_version(const std::string& version, const Read& done) {
    const wire::KubeCall call = wire::read_graph({version, address_->name_space, address_->name});
    client_.call(call, [this, alive = std::weak_ptr{address_}, version,
                        done](const net::KubeResult<std::string>& body) {
        if (alive.expired()) return;
        if (!body) {
            net::KubeFailure failure = body.error();
            if (failure.status == net::http_status::not_found) {
                failure.message = "DynamoGraphDeployment '" + address_->name + "' not found in namespace '" +
                                  address_->name_space +
                                  "'; check DYN_PARENT_DGD_K8S_NAME, kubernetes.namespace and that the "
                                  "Dynamo operator's CRDs are installed: " +
                                  failure.message;
            }
            return done(tl::unexpected{std::move(failure)});
        }
        address_->version = version;
        auto graph = wire::parse_worker_graph(*body);
        if (!graph)
            return done(tl::unexpected{net::KubeFailure{0, client_.server() + ": " + graph.error().message}});
        object_ = reference_to(*body);
        done(std::move(*graph));
    });
}

}  // namespace dynaplan::connector
