// The source of traffic that a configuration asks for: Prometheus, or the metrics pages of the frontends.
// What it reads, and what it cannot, goes to the log when it changes.
//
// The loop's thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "app/config/config_load.hpp"
#include "core/result.hpp"
#include "port/clock.hpp"
#include "port/traffic_source.hpp"

namespace dynaplan::app {

// What the configuration asks for and no source of traffic can tell, one line each.
std::vector<std::string> traffic_problems(const AppConfig&);
// Loads the CA bundle as open_traffic() would, without connecting.
Result<void> check_traffic_certificates(const LoadedConfig&);

// Null where the configuration names no source and nothing needs one. The clock must outlive it.
Result<std::unique_ptr<port::TrafficSource>> open_traffic(boost::asio::io_context&, const LoadedConfig&,
                                                          const port::Clock&);
// One line for the log, of any of them.
void say_source(const port::TrafficSource*);

}  // namespace dynaplan::app
