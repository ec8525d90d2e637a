// Decisions kept in etcd, written by the process whose lease stands there.
#pragma once

#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>

#include "app/adapters/live_store.hpp"
#include "app/config/config_app.hpp"
#include "core/result.hpp"

namespace dynaplan::app {

// Fails for an endpoint or a certificate that cannot be used; a server that is away is waited for.
Result<std::unique_ptr<LiveStore>> make_etcd_store(boost::asio::io_context&, const AppConfig&,
                                                   const std::string& identity);

}  // namespace dynaplan::app
