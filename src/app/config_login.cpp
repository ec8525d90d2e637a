#include "app/config_login.hpp"

#include <algorithm>
#include <string>
#include <variant>

namespace dynaplan::app {

using Kind = Origin::Kind;

void keep_one_login(Gathered& gathered) {
    const std::vector<std::vector<std::string>> ways{
        {"bus.username", "bus.password"}, {"bus.token"}, {"bus.nkey"}, {"bus.credentials_file"}};
    const auto strength = [&](const std::vector<std::string>& way) {
        Kind strongest = Kind::standard;
        for (const std::string& path : way) {
            const auto found = gathered.settings.find(path);
            const bool there = found != gathered.settings.end() &&
                               !std::holds_alternative<std::monostate>(found->second.value);
            if (!there) return Kind::standard;  // half a login is none
            strongest = std::max(strongest, found->second.origin.kind);
        }
        return strongest;
    };
    Kind strongest = Kind::standard;
    for (const auto& way : ways) strongest = std::max(strongest, strength(way));
    for (const auto& way : ways) {
        if (strength(way) == strongest) continue;
        for (const std::string& path : way) gathered.settings.erase(path);
    }
}

std::vector<Problem> login_problems(const AppConfig& c) {
    std::vector<Problem> problems;
    const auto no_login = [&](const std::string& path, const std::string& url, const std::string& instead) {
        if (url.find('@') != std::string::npos) {
            problems.push_back(
                {path, "must not hold a user or a password, which would be shown; give " + instead});
        }
    };
    no_login("bus.server", c.bus.server, "bus.username and bus.password, or bus.token");
    for (const std::string& url : c.etcd.endpoints)
        no_login("etcd.endpoints", url, "etcd.username and etcd.password");

    const auto both = [&](const std::string& one, bool has_one, const std::string& other, bool has_other) {
        if (has_one != has_other)
            problems.push_back({has_one ? one : other, "is of no use without " + (has_one ? other : one)});
    };
    both("etcd.username", c.etcd.username.has_value(), "etcd.password", c.etcd.password.has_value());
    both("etcd.client_cert", c.etcd.client_cert.has_value(), "etcd.client_key",
         c.etcd.client_key.has_value());
    both("bus.tls_client_cert", c.bus.tls_client_cert.has_value(), "bus.tls_client_key",
         c.bus.tls_client_key.has_value());
    return problems;
}

}  // namespace dynaplan::app
