// Names the worker behind an endpoint whose reports have an empty worker_id.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace dynaplan::bus {

class WorkerName {
public:
    WorkerName(std::string url, std::string configured_id)
        : url_{std::move(url)}, configured_id_{std::move(configured_id)} {}

    // The configured id, or else the address of the worker's rank 0, so that all its ranks count as one
    // replica. vLLM adds the rank to a TCP port, and SGLang appends ".RANK" to an IPC path.
    [[nodiscard]] const std::string& for_rank(std::int64_t dp_rank);

private:
    std::string url_;
    std::string configured_id_;
    std::optional<std::int64_t> cached_rank_;
    std::string cached_name_;
};

}  // namespace dynaplan::bus
