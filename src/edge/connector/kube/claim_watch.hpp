// Watches the ResourceClaims of a namespace, and keeps their GPUs.
// Runs on the loop's thread. No callback comes after destruction.
#pragma once

#include <functional>
#include <string>

#include <boost/asio/io_context.hpp>

#include "net/kube/kube_watch.hpp"
#include "wire/kube/resource_claim.hpp"

namespace dynaplan::connector {

class ClaimWatch {
public:
    ClaimWatch(boost::asio::io_context&, net::KubeClient, const std::string& name_space,
               std::function<double()> random, wire::AcceleratorNames);

    [[nodiscard]] const wire::ResourceClaims& claims() const { return claims_; }
    // Why the claims cannot be read. The last ones then stay. Empty while all is well.
    [[nodiscard]] const std::string& problem() const { return problem_; }

private:
    net::KubeWatch::Callbacks callbacks();

    net::KubeClient client_;
    wire::AcceleratorNames accelerators_;
    wire::ResourceClaims claims_;
    std::string problem_;
    net::KubeWatch watch_;
};

}  // namespace dynaplan::connector
