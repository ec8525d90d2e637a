#include "app/kube_access.hpp"

#include <chrono>
#include <filesystem>
#include <utility>

#include <yaml-cpp/yaml.h>

#include "app/live_etcd.hpp"

namespace dynaplan::app {

namespace {

namespace fs = std::filesystem;

// The entry of this name in a list of {name, KIND: {...}}.
YAML::Node named(const YAML::Node& list, const std::string& name, const char* kind) {
    for (const YAML::Node& entry : list) {
        if (entry["name"] && entry["name"].as<std::string>() == name && entry[kind]) return entry[kind];
    }
    return YAML::Node{YAML::NodeType::Undefined};
}

std::string text_at(const YAML::Node& node, const char* name) {
    return node && node[name] && node[name].IsScalar() ? node[name].as<std::string>() : std::string{};
}

// `NAME-data` holds the PEM text in base64, `NAME` a path, which counts from the file's own folder.
Result<std::string> certificate(const YAML::Node& node, const std::string& name, const fs::path& folder) {
    const std::string data = text_at(node, (name + "-data").c_str());
    if (!data.empty()) {
        auto pem = net::pem_of_base64(data);
        if (!pem) return failure(name + "-data: " + pem.error().message);
        return pem;
    }
    const std::string path = text_at(node, name.c_str());
    return path.empty() ? path : (folder / path).string();
}

Result<net::KubeAccess> access_of(const YAML::Node& root, const fs::path& folder) {
    const std::string current = text_at(root, "current-context");
    if (current.empty()) return failure("has no current-context");
    const YAML::Node context = named(root["contexts"], current, "context");
    if (!context.IsDefined()) return failure("has no context '" + current + "'");
    const std::string cluster_name = text_at(context, "cluster");
    const YAML::Node cluster = named(root["clusters"], cluster_name, "cluster");
    if (!cluster.IsDefined()) return failure("has no cluster '" + cluster_name + "'");
    net::KubeAccess access;
    access.server = text_at(cluster, "server");
    if (access.server.empty()) return failure("cluster '" + cluster_name + "' has no server");
    access.name_space = text_at(context, "namespace");
    access.tls.insecure = text_at(cluster, "insecure-skip-tls-verify") == "true";
    access.tls.server_name = text_at(cluster, "tls-server-name");
    auto authority = certificate(cluster, "certificate-authority", folder);
    if (!authority) return tl::unexpected{authority.error()};
    access.tls.certificate_authority = std::move(*authority);

    const std::string user_name = text_at(context, "user");
    const YAML::Node user = named(root["users"], user_name, "user");
    if (!user.IsDefined()) return access;  // as for a proxy that needs nobody
    auto own = certificate(user, "client-certificate", folder);
    if (!own) return tl::unexpected{own.error()};
    auto key = certificate(user, "client-key", folder);
    if (!key) return tl::unexpected{key.error()};
    access.tls.client_certificate = std::move(*own);
    access.tls.client_key = std::move(*key);
    access.token = text_at(user, "token");
    const std::string token_file = text_at(user, "tokenFile");
    if (!token_file.empty()) access.token_file = (folder / token_file).string();
    const bool none =
        access.token.empty() && access.token_file.empty() && access.tls.client_certificate.empty();
    if (none && (user["exec"] || user["auth-provider"] || user["username"])) {
        return failure("user '" + user_name +
                       "' has neither a token nor a client certificate; plug-ins and passwords are not used");
    }
    return access;
}

}  // namespace

Result<net::KubeAccess> read_kubeconfig(const std::string& path) {
    try {
        auto access = access_of(YAML::LoadFile(path), fs::path{path}.parent_path());
        if (!access) return failure("kubeconfig " + path + ": " + access.error().message);
        return access;
    } catch (const YAML::Exception& error) {
        return failure("kubeconfig " + path + ": " + error.what());
    }
}

Result<net::KubeAccess> kube_access(const KubernetesConfig& config, const Environment& environment) {
    if (config.kubeconfig) {
        // KUBECONFIG may name several; the first that is there counts.
        std::string paths = *config.kubeconfig;
        std::string first = paths.substr(0, paths.find(':'));
        while (!paths.empty()) {
            const std::size_t end = paths.find(':');
            const std::string path = paths.substr(0, end);
            std::error_code error;
            if (fs::exists(path, error)) return read_kubeconfig(path);
            paths = end == std::string::npos ? "" : paths.substr(end + 1);
        }
        return failure("kubernetes.kubeconfig: no such file: " + first);
    }
    const std::string host = environment("KUBERNETES_SERVICE_HOST").value_or("");
    if (!host.empty()) {
        return net::pod_access(host, environment("KUBERNETES_SERVICE_PORT").value_or(""),
                               std::string{net::service_account_folder});
    }
    const std::string home = environment("HOME").value_or("") + "/.kube/config";
    std::error_code error;
    if (fs::exists(home, error)) return read_kubeconfig(home);
    return failure(
        "no credentials for Kubernetes: this is no pod (KUBERNETES_SERVICE_HOST is not set), there is no " +
        home + ", and kubernetes.kubeconfig names no file");
}

std::string kube_namespace(const AppConfig& config, const net::KubeAccess& access) {
    if (config.kubernetes.name_space) return *config.kubernetes.name_space;
    if (config.deployment.pod_namespace) return *config.deployment.pod_namespace;
    return access.name_space.empty() ? "default" : access.name_space;
}

net::KubeClientOptions kube_client_options(const KubernetesConfig& config) {
    net::KubeClientOptions options;
    options.request_timeout = std::chrono::ceil<std::chrono::milliseconds>(config.request_timeout);
    options.random = random_part;
    return options;
}

}  // namespace dynaplan::app
