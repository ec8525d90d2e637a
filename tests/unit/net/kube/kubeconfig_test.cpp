// Warnings about kubeconfig settings that the client does not apply.
#include "net/kube/kubeconfig.hpp"

#include <fstream>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "support/temp_folder.hpp"

using namespace dynaplan;

namespace {

// The warnings for these cluster and user fields, without their "kubeconfig PATH: " prefix.
std::vector<std::string> kubeconfig_warnings(const std::string& cluster, const std::string& user,
                                             const std::string& current_user = "u") {
    const support::TempFolder directory;
    const std::string path = directory / "config";
    std::ofstream{path} << "current-context: x\ncontexts: [{name: x, context: {cluster: c, user: "
                        << current_user << "}}]\n"
                        << "clusters: [{name: c, cluster: {server: 'https://api.invalid', " << cluster
                        << "}}]\n"
                        << "users: [{name: u, user: {token: secret, " << user << "}}]\n";
    auto access = net::read_kubeconfig(path);
    REQUIRE(access);
    const std::string prefix = "kubeconfig " + path + ": ";
    for (std::string& warning : access->warnings) {
        CHECK(warning.starts_with(prefix));
        CHECK(warning.find("secret") == std::string::npos);
        warning.erase(0, prefix.size());
    }
    return access->warnings;
}

}  // namespace

TEST_CASE("kubeconfig: proxy-url gets a warning that omits its password") {
    for (const char* user : {"u", "anonymous"}) {
        const auto warnings =
            kubeconfig_warnings("proxy-url: 'http://me:secret@proxy.invalid'", "as: ''", user);
        REQUIRE(warnings.size() == 1);
        CHECK(warnings[0].starts_with("cluster 'c': ignoring proxy-url"));
    }
}

TEST_CASE("kubeconfig: impersonation gets one warning that names its fields") {
    const auto warnings = kubeconfig_warnings(
        "proxy-url: ''", "as: viewer, as-uid: 7, as-groups: [a], as-user-extra: {b: [c]}");
    REQUIRE(warnings.size() == 1);
    CHECK(warnings[0].starts_with("user 'u': ignoring as, as-uid, as-groups, as-user-extra:"));
}

TEST_CASE("kubeconfig: empty fields and other users get no warning") {
    CHECK(kubeconfig_warnings("proxy-url: null", "as: null, as-groups: [], as-user-extra: {}").empty());
    CHECK(kubeconfig_warnings("proxy-url: ''", "as: viewer", "anonymous").empty());
}
