// Which proxy a request takes. The variables mean what they mean to Go programs such as kubectl, but
// addresses and names that are local to the machine, its network or its cluster are never proxied.
#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "net/http/url.hpp"

namespace dynaplan::net {

struct ProxyVariables {
    std::string http_proxy{};
    std::string https_proxy{};
    std::string no_proxy{};
    std::string kubernetes_service_host{};  // set in every pod
};
// The value of the variable that applies to the server, or an empty string. A pure function.
std::string proxy_setting(const Url& server, const ProxyVariables&);

struct Proxy {
    std::string url{};    // "scheme://host:port", safe to log; empty: no proxy
    std::string login{};  // "user:password", percent-encoded
};
// Reads "[scheme://][login@]host[:port]". The schemes are http, https, socks5 and socks5h.
std::optional<Proxy> parse_proxy(std::string_view text);

// The proxy of `setting`, or else of the environment. Logs once per server that it is used, or is invalid.
Proxy choose_proxy(const Url& server, const std::optional<std::string>& setting);
// Takes those lines, on any thread. By default, they go to standard error.
extern std::atomic<void (*)(const std::string&)> log_proxy;

}  // namespace dynaplan::net
