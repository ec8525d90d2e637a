// No value of NO_PROXY sends a local server through a proxy, and the URL that is logged has no login.
#include <string>

#include "fuzz/targets.hpp"
#include "net/http/proxy.hpp"

namespace dynaplan::fuzz {

std::string try_proxy(std::string_view text) {
    for (const char* host : {"10.0.0.1", "::1", "a.b.svc"}) {
        if (!net::proxy_setting({false, {host, 80}, ""}, {"p", "p", std::string{text}}).empty())
            return std::string{host} + " is proxied";
    }
    const auto proxy = net::parse_proxy(text);
    if (!proxy) return "";
    if (proxy->url.find('@') != std::string::npos) return "a login in " + proxy->url;
    return net::parse_proxy(proxy->url).value_or(net::Proxy{}).url == proxy->url
               ? ""
               : "the URL changes: " + proxy->url;
}

}  // namespace dynaplan::fuzz
