// The store of decisions under environment global-planner: one of the usual ones, to which a new decision
// gets only after the planner that owns the GPUs has agreed.
//
// The loop's thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "app/adapters/live_store.hpp"
#include "app/config/config_app.hpp"
#include "core/result.hpp"

namespace dynaplan::app {

// What cannot work, one line each with the remedy; none under another environment.
std::vector<std::string> global_planner_problems(const AppConfig&);

[[nodiscard]] Result<std::unique_ptr<LiveStore>> put_behind_global_planner(boost::asio::io_context&,
                                                                           const AppConfig&,
                                                                           std::unique_ptr<LiveStore> store);

}  // namespace dynaplan::app
