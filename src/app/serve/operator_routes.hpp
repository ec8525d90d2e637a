// The routes that cover one deployment, or all deployments at the root of a process with several:
//
//     GET    /v1/status   a row for each
//     GET    /v1/engines  their engines side by side
//     GET    /v1/usage    the sums of their ledgers
//     GET    /v1/history  the past of one of them
//     PUT    /v1/pause    {"replicas": 4, "duration_s": 7200}
//     DELETE /v1/pause
//     POST   /v1/forget   {"last": "2h"}, for one of them
//     POST   /v1/batch/lease  {"dispatcher": "nightly", "in_flight": 12}, likewise
//
// The loop's thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>

#include "app/serve/models_json.hpp"
#include "app/serve/served_deployment.hpp"
#include "app/watch/shared_gpus.hpp"
#include "net/http/router.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

struct OperatorScope {
    boost::asio::io_context& io;
    boost::asio::thread_pool& ledgers;
    boost::asio::thread_pool& texts;
    std::function<std::vector<ServedDeployment*>()> deployments;
    std::function<void(wire::JsonWriter&)> write_process{};  // further members of the status; may be empty
    std::function<Unreached()> unreached{};                  // likewise
    const SharedGpus* shared_gpus = nullptr;
    std::optional<std::string> journal_dir{};  // of all deployments; it has the ledgers of removed ones too
    NodePlanner* nodes = nullptr;              // if the scope is the whole process
};

// `add` must check the token of calls that change something.
using AddRoute =
    std::function<void(const std::string& method, std::string_view path, const net::Router::Handler&)>;
void add_operator_routes(const AddRoute& add, const OperatorScope&);

}  // namespace dynaplan::app
