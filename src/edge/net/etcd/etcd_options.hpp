// Where etcd is and how to get in.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "core/result.hpp"
#include "net/http/tls.hpp"

namespace dynaplan::net {

struct EtcdOptions {
    std::vector<std::string> endpoints{"http://localhost:2379"};  // URLs; one without a scheme is https with
                                                                  // certificates, else http
    std::string username;                                         // empty: no authentication by name
    std::string password;
    TlsOptions tls{};                    // for https; each a path or PEM text
    std::chrono::seconds lease_ttl{10};  // of leases that the process asks for
    // Of one attempt. A question that may be repeated is asked of each endpoint once.
    std::chrono::milliseconds connect_timeout{2'000};
    std::chrono::milliseconds request_timeout{5'000};
    // While a watch is open, its endpoint is asked this often whether it still answers, and has as long to do
    // so. Long enough for the members to elect a leader.
    std::chrono::milliseconds watch_check{3'000};
    std::size_t response_max = std::size_t{64} << 20U;  // bytes of a listing or of a watch's message
};

// The form in which the HTTP client takes an endpoint, or what is wrong with it.
Result<std::string> etcd_endpoint_url(const std::string& endpoint, const TlsOptions& tls);

}  // namespace dynaplan::net
