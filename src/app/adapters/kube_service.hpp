// Discovers scrape targets through a Kubernetes Service.
#pragma once

#include <memory>

#include <boost/asio/io_context.hpp>

#include "app/config/config_app.hpp"
#include "core/result.hpp"
#include "discovery/pod_targets.hpp"
#include "port/scrape_targets.hpp"

namespace dynaplan::app {

discovery::TargetOptions target_options(const ScrapeEntry&);

// Watches the entry's Service until the handle is destroyed. Fails without usable credentials.
Result<std::shared_ptr<void>> watch_service(boost::asio::io_context&, const AppConfig&, const ScrapeEntry&,
                                            port::OnScrapeTargets);

}  // namespace dynaplan::app
