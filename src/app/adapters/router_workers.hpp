// Polls a router's list of workers, and reports them as scrape targets. Runs on the loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

#include "app/config/config_app.hpp"
#include "port/scrape_targets.hpp"

namespace dynaplan::app {

// The URL of the list, with /workers if `text` has no path.
Result<std::string> workers_url(const std::string& text);

// A worker that leaves the list may still run requests, so it stays a terminating target until `has_drained`
// is true for its ID. The polling ends with the returned handle.
Result<std::shared_ptr<void>> watch_workers(boost::asio::io_context&, const AppConfig&, const ScrapeEntry&,
                                            std::function<bool(const std::string&)> has_drained,
                                            port::OnScrapeTargets);

}  // namespace dynaplan::app
