// The engines to scrape, as a list, a file, a Service or a router names them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/result.hpp"
#include "core/role.hpp"

namespace dynaplan::port {

// Only a ready pod is a replica. The others can still be running requests.
enum class PodState : std::uint8_t { ready, unready, terminating };

struct ScrapeTarget {
    std::string url;
    std::string worker_id;  // the pod name on Kubernetes
    std::optional<Role> role{};
    PodState state = PodState::ready;
    std::vector<std::string> more_urls{};  // the pages of the replica's other ranks
    bool operator==(const ScrapeTarget&) const = default;
};

// Receives the whole list after each change. After a failure, the previous list stays in effect.
using OnScrapeTargets = std::function<void(const Result<std::vector<ScrapeTarget>>&)>;

}  // namespace dynaplan::port
