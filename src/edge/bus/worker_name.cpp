#include "bus/worker_name.hpp"

#include <charconv>

namespace dynaplan::bus {

namespace {

// Returns an address that follows neither engine's pattern unchanged.
std::string address_of_rank_zero(const std::string& url, std::int64_t dp_rank) {
    if (dp_rank <= 0) return url;
    if (url.starts_with("ipc://")) {
        const std::string suffix = "." + std::to_string(dp_rank);
        return url.ends_with(suffix) ? url.substr(0, url.size() - suffix.size()) + ".0" : url;
    }
    const std::size_t port_at = url.rfind(':') + 1;
    std::int64_t port = 0;
    std::from_chars(url.data() + port_at, url.data() + url.size(), port);
    return port > dp_rank ? url.substr(0, port_at) + std::to_string(port - dp_rank) : url;
}

}  // namespace

const std::string& WorkerName::for_rank(std::int64_t dp_rank) {
    if (!configured_id_.empty()) return configured_id_;
    if (cached_rank_ != dp_rank) {
        cached_name_ = address_of_rank_zero(url_, dp_rank);
        cached_rank_ = dp_rank;
    }
    return cached_name_;
}

}  // namespace dynaplan::bus
