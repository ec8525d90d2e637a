#include "discovery/endpoint_slices.hpp"

#include <utility>

namespace dynaplan::discovery {

namespace {

net::KubeWatchOptions slice_watch_options(const EndpointSlices::Options& options) {
    return {
        "/apis/discovery.k8s.io/v1/namespaces/" + wire::path_segment(options.name_space) + "/endpointslices",
        "endpointslices", "kubernetes.io/service-name=" + options.service};
}

}  // namespace

EndpointSlices::EndpointSlices(boost::asio::io_context& io, net::KubeClient& client, Options options,
                               port::OnScrapeTargets on_targets)
    : options_{std::move(options)},
      on_targets_{std::move(on_targets)},
      watch_{io, client, slice_watch_options(options_), options_.random, callbacks()} {
    watch_.start();
}

net::KubeWatch::Callbacks EndpointSlices::callbacks() {
    net::KubeWatch::Callbacks callbacks;
    callbacks.on_listing = [this](const std::vector<net::KubeObject>& listing) {
        slices_.clear();
        for (const net::KubeObject& slice : listing)
            slices_[slice.name] = wire::parse_endpoint_slice(slice.json);
        publish();
    };
    callbacks.on_put = [this](const net::KubeObject& slice) {
        slices_[slice.name] = wire::parse_endpoint_slice(slice.json);
        publish();
    };
    callbacks.on_delete = [this](const std::string& name) {
        slices_.erase(name);
        publish();
    };
    callbacks.on_stale = [this](const net::KubeFailure& why) { fail(why.message); };
    return callbacks;
}

void EndpointSlices::publish() {
    // A Service with a selector keeps one empty slice while it has no pods.
    if (slices_.empty())
        return fail(
            "no EndpointSlices found; check the Service's name, its selector and kubernetes.namespace");
    const auto endpoints = wire::service_endpoints(slices_, options_.targets.port);
    if (!endpoints) return fail(endpoints.error().message);
    const std::vector<port::ScrapeTarget> targets = endpoint_targets(*endpoints, options_.targets);
    if (published_ == targets) return;
    error_.clear();
    published_ = targets;
    on_targets_(targets);
}

void EndpointSlices::fail(const std::string& why) {
    published_.reset();
    if (std::exchange(error_, why) != why)
        on_targets_(failure("Service " + options_.name_space + '/' + options_.service + ": " + why));
}

}  // namespace dynaplan::discovery
