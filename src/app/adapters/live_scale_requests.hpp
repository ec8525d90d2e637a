// The global planner of `serve`: answers the scale requests of other planners as `scale_requests` says.
//
// The loop's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "app/config/config_app.hpp"
#include "core/result.hpp"
#include "runtime/scale_requests.hpp"

namespace dynaplan::app {

// What cannot work, one line each with the remedy.
std::vector<std::string> scale_request_problems(const AppConfig&);

class LiveScaleRequests {
public:
    // Null where the configuration does not ask for them. The graphs are those that it lists, kept in a book,
    // or else those on Kubernetes, which are scaled. Fails where the book cannot be read, or where there are
    // no credentials.
    static Result<std::unique_ptr<LiveScaleRequests>> open(boost::asio::io_context&, const AppConfig&,
                                                           std::function<TimePoint()> now);

    [[nodiscard]] runtime::ScaleRequests& requests() { return *requests_; }

private:
    std::unique_ptr<port::GraphFleet> fleet_;
    std::unique_ptr<runtime::ScaleRequests> requests_;
};

}  // namespace dynaplan::app
