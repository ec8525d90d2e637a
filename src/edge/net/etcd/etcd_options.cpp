#include "net/etcd/etcd_options.hpp"

#include "net/http/url.hpp"

namespace dynaplan::net {

Result<std::string> etcd_endpoint_url(const std::string& endpoint, const TlsOptions& tls) {
    const bool has_scheme = endpoint.find("://") != std::string::npos;
    const bool certificates = !tls.certificate_authority.empty() || !tls.client_certificate.empty();
    std::string url = has_scheme ? endpoint : (certificates ? "https://" : "http://") + endpoint;
    if (const auto parsed = parse_url(url); !parsed) {
        const bool has_login = endpoint.find('@') != std::string::npos;
        return failure("etcd endpoint" + (has_login ? "" : " \"" + endpoint + "\"") + ": " +
                       parsed.error().message);
    }
    return url;
}

}  // namespace dynaplan::net
