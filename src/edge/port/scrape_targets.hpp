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

// As its source says. A pod that is not ready can still be running requests.
enum class PodState : std::uint8_t { ready, unready, terminating };

// One place where the pages of a replica may be.
struct PagePlace {
    std::int64_t port = 0;  // of the first page
    std::string path;
    std::vector<std::string> urls;  // not empty
    bool operator==(const PagePlace&) const = default;
};

struct ScrapeTarget {
    std::string url;
    std::string worker_id;  // the pod name on Kubernetes
    std::optional<Role> role{};
    PodState state = PodState::ready;
    std::vector<std::string> more_urls{};  // the pages of the replica's other ranks
    std::vector<PagePlace> places{};       // to try, in this order; empty if the URLs are certain
    bool partial_pages = false;            // together they are the page of one server
    std::int64_t ranks = 0;                // that they must show; 0 if it is unknown
    bool probed = true;                    // false if its pod is ready as soon as it runs
    bool lacks_pods = false;               // so it is no replica, whatever its pages show

    void move_to(const PagePlace& place) {
        url = place.urls.front();
        more_urls.assign(place.urls.begin() + 1, place.urls.end());
    }
    bool operator==(const ScrapeTarget&) const = default;
};

// Receives the whole list after each change. After a failure, the previous list stays in effect.
using OnScrapeTargets = std::function<void(const Result<std::vector<ScrapeTarget>>&)>;

}  // namespace dynaplan::port
