// Dynamo's runtime reconfiguration API: /engine/planner/config and /engine/planner/operations/{id}. See
// docs/reference/system-port.md.
//
// An update without a warm-up trace is applied before it is answered. With one, it is applied once the trace
// has been read, unless the revision changed meanwhile. Runs on the loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/result.hpp"
#include "core/traffic.hpp"
#include "net/http/router.hpp"
#include "runtime/api/control.hpp"
#include "runtime/service.hpp"

namespace dynaplan::runtime {

class ConfigUpdates {
public:
    static constexpr std::size_t max_body_bytes = std::size_t{64} << 10U;
    static constexpr std::size_t kept_operations = 32;
    static constexpr Seconds warm_up_timeout{120.0};

    using Windows = Result<std::vector<Traffic>>;
    // Reads a trace off the loop for the given configuration. Calls back on the loop, while this object
    // exists.
    using ReadTrace =
        std::function<void(const std::string& path, const PlannerConfig&, std::function<void(Windows)>)>;

    ConfigUpdates(Service& service, Control& control, ReadTrace read_trace);

    void add_to(net::Router&);

    [[nodiscard]] net::HttpResponse get_config() const;
    [[nodiscard]] net::HttpResponse patch_config(const std::string& body);
    [[nodiscard]] net::HttpResponse get_operation(const std::string& id);

private:
    struct Operation;

    [[nodiscard]] const Operation* find(const std::string& id) const;
    void expire();
    void apply(Operation&, Windows);

    Service& service_;
    Control& control_;
    ReadTrace read_trace_;
    std::string instance_id_;
    std::deque<std::shared_ptr<Operation>> operations_;  // oldest first; only the last can be unfinished
};

}  // namespace dynaplan::runtime
