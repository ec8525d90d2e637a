// The engines to scrape, as a list, a file or a Service names them.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/result.hpp"
#include "core/role.hpp"

namespace dynaplan::port {

struct ScrapeTarget {
    std::string url;
    std::string worker_id;  // the pod name on Kubernetes
    std::optional<Role> role{};
    bool terminating = false;  // still finishes requests, but is no longer a replica
    bool operator==(const ScrapeTarget&) const = default;
};

// Receives the whole list after each change. After a failure, the previous list stays in effect.
using OnScrapeTargets = std::function<void(const Result<std::vector<ScrapeTarget>>&)>;

}  // namespace dynaplan::port
