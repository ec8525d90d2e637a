#include "net/http/proxy.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <set>

#include "core/text.hpp"

namespace dynaplan::net {

namespace {

// In the syntax of NO_PROXY: loopback, private, shared (RFC 6598) and link-local addresses, and local
// domains.
constexpr std::string_view never_proxied =
    "127.0.0.0/8,0.0.0.0,10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,100.64.0.0/10,169.254.0.0/16,"
    "::1,::,fc00::/7,fe80::/10,.localhost,.local,.internal,.svc";

using IpBytes = std::array<unsigned char, 16>;  // IPv4 is mapped into IPv6

std::optional<IpBytes> ip_bytes(const std::string& text) {
    const std::string address = text.find(':') == std::string::npos ? "::ffff:" + text : text;
    IpBytes bytes{};
    if (::inet_pton(AF_INET6, address.substr(0, address.find('%')).c_str(), bytes.data()) != 1) return {};
    return bytes;
}

bool in_network(const IpBytes& address, const std::string& base, std::string_view length) {
    const auto network = ip_bytes(base);
    std::uint8_t prefix = 0;
    if (!network || std::from_chars(length.data(), length.data() + length.size(), prefix).ec != std::errc{})
        return false;
    const std::size_t bits = prefix + (base.find(':') == std::string::npos ? 96U : 0U);
    for (std::size_t i = 0; i < bits; ++i) {
        if (i == 128 || ((address[i / 8] ^ (*network)[i / 8]) & (0x80 >> (i % 8))) != 0) return false;
    }
    return true;
}

// An entry is "*", a CIDR range, an address or a domain. The last two may have a port. A domain includes its
// subdomains; after "." or "*.", it means only those.
bool entry_matches(const std::string& entry, const HostPort& server) {
    if (entry == "*") return true;
    const auto address = ip_bytes(server.host);
    if (const std::size_t slash = entry.find('/'); slash != std::string::npos)
        return address && in_network(*address, entry.substr(0, slash), entry.substr(slash + 1));
    const HostPort listed =
        parse_host_port(entry.substr(entry.starts_with("*.") ? 1 : 0), 0).value_or(HostPort{entry, 0});
    if (listed.host.empty() || (listed.port != 0 && listed.port != server.port)) return false;
    if (address) return address == ip_bytes(listed.host);
    return server.host == listed.host ||
           server.host.ends_with((listed.host[0] == '.' ? "" : ".") + listed.host);
}

std::string first_variable(const char* name) {
    for (const std::string& spelling : {std::string{name}, ascii_lower(name)}) {
        if (const char* value = std::getenv(spelling.c_str()); value != nullptr && *value != '\0')
            return value;
    }
    return "";
}

}  // namespace

std::atomic<void (*)(const std::string&)> log_proxy{
    +[](const std::string& line) { std::fprintf(stderr, "dynaplan: %s\n", line.c_str()); }};

std::string proxy_setting(const Url& server, const ProxyVariables& variables) {
    const std::string& setting = server.tls ? variables.https_proxy : variables.http_proxy;
    HostPort at{ascii_lower(server.at.host), server.at.port};
    if (at.host.ends_with('.')) at.host.pop_back();
    // In a pod, SERVICE.NAMESPACE is a name in the cluster. A cluster's domain need not be cluster.local.
    const int local_dots = variables.kubernetes_service_host.empty() ? 0 : 1;
    if (!ip_bytes(at.host) &&
        (std::ranges::count(at.host, '.') <= local_dots || at.host.find(".svc.") != std::string::npos))
        return "";
    std::string list = ascii_lower(variables.no_proxy + "," + variables.kubernetes_service_host + ",");
    std::ranges::replace_if(
        list, [](char c) { return c == ' ' || c == '\t' || c == '\n'; }, ',');
    list.append(never_proxied).append(",");
    for (std::size_t from = 0; from < list.size(); from = list.find(',', from) + 1) {
        if (entry_matches(list.substr(from, list.find(',', from) - from), at)) return "";
    }
    return setting;
}

std::optional<Proxy> parse_proxy(std::string_view text) {
    const std::size_t mark = text.find("://");
    std::string scheme = mark == std::string_view::npos ? "http" : ascii_lower(text.substr(0, mark));
    if (mark != std::string_view::npos) text.remove_prefix(mark + 3);
    if (scheme == "socks5") scheme = "socks5h";  // as in Go, the proxy looks up the server's name
    if (scheme != "http" && scheme != "https" && scheme != "socks5h") return {};
    const std::size_t host = text.rfind('@') + 1;  // 0 without a login
    const std::uint16_t usual_port = scheme == "http" ? 80 : scheme == "https" ? 443 : 1080;
    const auto at = parse_host_port(text.substr(host, text.find('/', host) - host), usual_port);
    if (!at || at->host.empty() || at->port == 0) return {};
    return Proxy{scheme + "://" + at->authority(), std::string{text.substr(0, host == 0 ? 0 : host - 1)}};
}

Proxy choose_proxy(const Url& server, const std::optional<std::string>& setting) {
    const std::string text =
        setting
            ? *setting
            : proxy_setting(server, {first_variable("HTTP_PROXY"), first_variable("HTTPS_PROXY"),
                                     first_variable("NO_PROXY"), first_variable("KUBERNETES_SERVICE_HOST")});
    if (text.empty()) return {};
    const auto proxy = parse_proxy(text);
    const std::string source = setting ? "proxy-url" : server.tls ? "HTTPS_PROXY" : "HTTP_PROXY";
    std::string line = "connecting to " + server.at.authority();
    line += proxy ? " through the proxy " + proxy->url + " of " + source
                  : " directly: " + source + " is not a URL such as http://proxy:3128";
    if (proxy && !setting) line += "; to connect directly, add the host to NO_PROXY";
    static std::mutex mutex;
    static std::set<std::string> logged;
    if (const std::lock_guard lock{mutex}; logged.insert(line).second) log_proxy.load()(line);
    return proxy.value_or(Proxy{});
}

}  // namespace dynaplan::net
