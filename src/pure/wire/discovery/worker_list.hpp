// Reads the response to `GET /workers` of vllm-router, smg and sglang-router.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "core/role.hpp"

namespace dynaplan::wire {

struct RouterWorker {
    std::string url;  // as listed, without a rank; it may be invalid
    std::optional<Role> role{};
    bool healthy = true;
    bool draining = false;
    bool operator==(const RouterWorker&) const = default;
};

// Whether the text begins like such a response.
bool is_worker_list(std::string_view text);

// One entry for each server, sorted by URL. With a `model`, the workers of other models are left out. Without
// one, a list of several models is an error. No error quotes a URL.
Result<std::vector<RouterWorker>> parse_worker_list(std::string_view text, std::string_view model,
                                                    std::size_t max_workers);

// The first few models of the list's workers, quoted and joined. Empty if it names none.
std::string listed_models(std::string_view text);

}  // namespace dynaplan::wire
