// Runs calls that can block, such as name lookups, each on its own thread. A slow call delays neither other
// calls nor the destruction of the loop.
#pragma once

#include <functional>
#include <string>

#include <boost/asio/io_context.hpp>

#include "core/result.hpp"

namespace dynaplan::net {

using OnBlockingResult = std::function<void(const Result<std::string>&)>;

// Call this on the loop's thread, where `done` also runs. `work` can outlive the loop, so it must own all
// that it uses. While a call is running, further calls with the same `name` share its result.
void call_blocking(boost::asio::io_context&, const std::string& name,
                   std::function<Result<std::string>()> work, OnBlockingResult done);

}  // namespace dynaplan::net
