#include "app/adapters/kube_service.hpp"

#include <utility>

#include "app/adapters/jitter.hpp"
#include "app/adapters/kube_access.hpp"
#include "discovery/endpoint_slices.hpp"

namespace dynaplan::app {

namespace {

class ServiceWatch {
public:
    ServiceWatch(boost::asio::io_context& io, net::KubeClient client,
                 discovery::EndpointSlices::Options options, port::OnScrapeTargets on_targets)
        : client_{std::move(client)}, slices_{io, client_, std::move(options), std::move(on_targets)} {}

private:
    net::KubeClient client_;
    discovery::EndpointSlices slices_;
};

}  // namespace

discovery::TargetOptions target_options(const ScrapeEntry& entry) {
    return {entry.port, entry.role, entry.path, entry.pods_per_replica};
}

Result<std::shared_ptr<void>> watch_service(boost::asio::io_context& io, const AppConfig& config,
                                            const ScrapeEntry& entry, port::OnScrapeTargets on_targets) {
    const auto access = kube_access(config.kubernetes, process_environment());
    if (!access) return tl::unexpected{access.error()};
    auto client = net::KubeClient::create(io, *access, kube_client_options(config.kubernetes));
    if (!client) return failure("kubernetes: " + client.error().message);
    discovery::EndpointSlices::Options options{kube_namespace(config, *access), entry.service.value_or(""),
                                               target_options(entry), random_part};
    return std::shared_ptr<void>{
        std::make_shared<ServiceWatch>(io, std::move(*client), std::move(options), std::move(on_targets))};
}

}  // namespace dynaplan::app
