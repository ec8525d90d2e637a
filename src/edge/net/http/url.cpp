#include "net/http/url.hpp"

#include <algorithm>
#include <boost/asio/ip/address.hpp>

#include "core/printable.hpp"
#include "core/text.hpp"
#include "wire/base/percent.hpp"

namespace dynaplan::net {

namespace {

namespace ip = boost::asio::ip;

constexpr const char* login_in_url =
    "a URL must not contain a user and password; use their separate settings";

std::string quoted(std::string_view text) {
    // An address is short; the message stays one line whatever was handed in.
    constexpr std::size_t shown = 120;
    return "'" + printable(text, shown) + "'";
}

bool is_name(std::string_view host) {
    return !host.empty() && host.size() <= 253 && std::all_of(host.begin(), host.end(), [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
               c == '.' || c == '_';
    });
}

bool is_ipv6(std::string_view host) {
    boost::system::error_code error;
    ip::make_address_v6(std::string{host}, error);
    return !error;
}

}  // namespace

std::string HostPort::authority() const {
    const bool bracketed = host.find(':') != std::string::npos;
    return (bracketed ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<HostPort> parse_host_port(std::string_view text, std::optional<std::uint16_t> default_port) {
    if (text.find('@') != std::string_view::npos) return failure(login_in_url);
    const auto bad = [&](std::string_view what) {
        return failure(quoted(text) + ": " + std::string{what} +
                       "; expected an address such as 127.0.0.1:9086, [::1]:9086 or name:9086");
    };
    if (text.empty()) return bad("empty address");
    std::string_view host;
    std::optional<std::string_view> port_text;
    if (text.front() == '[') {
        const std::size_t close = text.find(']');
        if (close == std::string_view::npos) return bad("missing closing bracket");
        host = text.substr(1, close - 1);
        if (!is_ipv6(host)) return bad("invalid IPv6 address");
        const std::string_view rest = text.substr(close + 1);
        if (!rest.empty()) {
            if (rest.front() != ':') return bad("a ':' and a port must follow the bracket");
            port_text = rest.substr(1);
        }
    } else {
        const std::size_t colon = text.find(':');
        if (colon != std::string_view::npos && text.find(':', colon + 1) != std::string_view::npos)
            return bad("an IPv6 address must be in brackets");
        const bool only_port =
            colon == std::string_view::npos && !default_port && parse_exact<std::uint16_t>(text);
        host = only_port ? std::string_view{} : text.substr(0, colon);
        if (only_port) port_text = text;
        if (colon != std::string_view::npos) port_text = text.substr(colon + 1);
        if (!host.empty() && !is_name(host)) return bad("invalid character in host");
    }
    if (!port_text) {
        if (!default_port) return bad("missing port");
        return HostPort{std::string{host}, *default_port};
    }
    const auto port = parse_exact<std::uint16_t>(*port_text);
    if (!port) return bad("port must be a number from 0 to 65535");
    return HostPort{std::string{host}, *port};
}

std::string Url::text() const { return (tls ? "https://" : "http://") + at.authority() + path; }

Result<Url> parse_url(std::string_view text) {
    // A password can contain "/", "?" and "#", so an "@" anywhere may end one.
    const auto bad = [&](const std::string& what) {
        return failure(text.find('@') == std::string_view::npos ? quoted(text) + ": " + what : login_in_url);
    };
    Url url;
    const std::string scheme = ascii_lower(text.substr(0, text.find('/') + 2));
    if (scheme != "http://" && scheme != "https://") return bad("must start with http:// or https://");
    url.tls = scheme == "https://";
    const std::string_view rest = text.substr(scheme.size());
    const std::size_t slash = std::min(rest.find_first_of("/?#"), rest.size());
    const std::string_view authority = rest.substr(0, slash);
    std::string_view path = rest.substr(slash);
    const auto at = parse_host_port(authority, static_cast<std::uint16_t>(url.tls ? 443 : 80));
    if (!at) return bad(at.error().message);
    if (at->host.empty()) return bad("missing host");
    if (at->port == 0) return bad("cannot connect to port 0");
    if (path.find_first_of("?#") != std::string_view::npos)
        return bad("a base URL must not have a query or fragment");
    for (const char c : path) {
        if (static_cast<unsigned char>(c) <= 0x20 || static_cast<unsigned char>(c) >= 0x7f)
            return bad("the path has a character that must be percent-encoded");
    }
    while (path.ends_with('/')) path.remove_suffix(1);
    url.at = *at;
    url.path = path;
    return url;
}

bool has_same_origin(std::string_view a, std::string_view b) {
    const auto first = parse_url(a);
    const auto second = parse_url(b);
    return first && second && first->tls == second->tls && first->at == second->at;
}

bool is_loopback(std::string_view host) {
    if (host == "localhost") return true;
    boost::system::error_code error;
    const ip::address address = ip::make_address(std::string{host}, error);
    if (error) return false;
    if (address.is_v6() && address.to_v6().is_v4_mapped())
        return ip::make_address_v4(ip::v4_mapped, address.to_v6()).is_loopback();
    return address.is_loopback();
}

std::optional<std::string> percent_decoded(std::string_view text, bool plus_is_space) {
    std::string encoded{text};
    if (plus_is_space) std::replace(encoded.begin(), encoded.end(), '+', ' ');
    return wire::percent_decoded(encoded);
}

std::string percent_encoded(std::string_view text) {
    return wire::percent_encoded(text, wire::Kept::url_unreserved);
}

std::optional<std::vector<QueryItem>> parse_query(std::string_view text) {
    std::vector<QueryItem> items;
    while (!text.empty()) {
        const std::size_t end = std::min(text.find('&'), text.size());
        const std::string_view item = text.substr(0, end);
        text.remove_prefix(std::min(end + 1, text.size()));
        if (item.empty()) continue;
        const std::size_t equals = std::min(item.find('='), item.size());
        auto name = percent_decoded(item.substr(0, equals), true);
        auto value = percent_decoded(item.substr(std::min(equals + 1, item.size())), true);
        if (!name || !value) return std::nullopt;
        items.push_back({std::move(*name), std::move(*value)});
    }
    return items;
}

}  // namespace dynaplan::net
