#include "connector/kube/claim_watch.hpp"

#include <chrono>
#include <utility>
#include <vector>

namespace dynaplan::connector {

namespace {

net::KubeWatchOptions claim_watch_options(const std::string& name_space) {
    constexpr std::chrono::seconds longest_wait{30};
    net::KubeWatchOptions options{
        "/apis/resource.k8s.io/v1/namespaces/" + wire::path_segment(name_space) + "/resourceclaims",
        "resourceclaims"};
    options.backoff.max = longest_wait;
    options.needs_version = true;
    return options;
}

}  // namespace

ClaimWatch::ClaimWatch(boost::asio::io_context& io, net::KubeClient client, const std::string& name_space,
                       std::function<double()> random, wire::AcceleratorNames accelerators)
    : client_{std::move(client)},
      accelerators_{std::move(accelerators)},
      watch_{io, client_, claim_watch_options(name_space), std::move(random), callbacks()} {
    watch_.start();
}

net::KubeWatch::Callbacks ClaimWatch::callbacks() {
    net::KubeWatch::Callbacks callbacks;
    callbacks.on_put = [this](const net::KubeObject& claim) {
        claims_[claim.name] = wire::parse_resource_claim(claim.json, accelerators_);
    };
    callbacks.on_listing = [this, put = callbacks.on_put](const std::vector<net::KubeObject>& listing) {
        claims_.clear();
        problem_.clear();
        for (const net::KubeObject& claim : listing) put(claim);
    };
    callbacks.on_delete = [this](const std::string& name) { claims_.erase(name); };
    callbacks.on_resumed = [this] { problem_.clear(); };
    callbacks.on_stale = [this](const net::KubeFailure& why) {
        problem_ =
            "ResourceClaims cannot be read, so their GPUs are not counted; allow list and watch on "
            "resourceclaims.resource.k8s.io, or set the GPUs of a replica in the configuration (" +
            why.message + ')';
    };
    return callbacks;
}

}  // namespace dynaplan::connector
