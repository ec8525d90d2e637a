#include "net/kube/kubeconfig.hpp"

#include <filesystem>
#include <memory>
#include <utility>

#include <yaml-cpp/yaml.h>
#include <nlohmann/json.hpp>

#include "net/base64.hpp"
#include "net/kube/kube_exec_credential.hpp"
#include "port/posix_disk.hpp"

namespace dynaplan::net {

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
        auto pem = pem_of_base64(data);
        if (!pem) return failure(name + "-data: " + pem.error().message);
        return pem;
    }
    const std::string path = text_at(node, name.c_str());
    return path.empty() ? path : (folder / path).string();
}

// `budget` counts the values that may still be converted, since YAML aliases can form a cycle.
nlohmann::json json_of(const YAML::Node& node, int& budget) {
    if (--budget < 0 || node.IsNull()) return nullptr;
    if (node.IsScalar()) {
        const bool quoted = node.Tag() == "!";
        auto value = nlohmann::json::parse(node.Scalar(), nullptr, false);
        if (!quoted && (value.is_number() || value.is_boolean())) return value;
        return node.Scalar();
    }
    auto out = node.IsMap() ? nlohmann::json::object() : nlohmann::json::array();
    for (const auto& item : node) {
        if (node.IsMap()) {
            out[item.first.Scalar()] = json_of(item.second, budget);
        } else {
            out.push_back(json_of(item, budget));
        }
    }
    return out;
}

// What a plugin with provideClusterInfo learns about the cluster.
Result<void> describe_cluster(const YAML::Node& cluster, const KubeAccess& access, nlohmann::json& info) {
    info["server"] = access.server;
    if (!access.tls.server_name.empty()) info["tls-server-name"] = access.tls.server_name;
    if (!access.proxy_url.empty()) info["proxy-url"] = access.proxy_url;
    if (access.tls.insecure) info["insecure-skip-tls-verify"] = true;
    const std::string& authority = access.tls.certificate_authority;
    if (!text_at(cluster, "certificate-authority-data").empty()) {
        info["certificate-authority-data"] = base64_encode(authority);
    } else if (!authority.empty()) {
        constexpr std::uint64_t pem_bytes_max = 1U << 20U;
        std::string pem;
        if (const int error = port::read_file(authority, pem_bytes_max, pem))
            return failure(authority + ": " + port::reason_of(error));
        info["certificate-authority-data"] = base64_encode(pem);
    }
    const YAML::Node extension =
        named(cluster["extensions"], "client.authentication.k8s.io/exec", "extension");
    int budget = 1000;
    if (extension.IsDefined()) info["config"] = json_of(extension, budget);
    if (budget < 0) return failure("the cluster's exec extension has more than 1000 values");
    return {};
}

Result<ExecPlugin> exec_plugin(const YAML::Node& exec, const YAML::Node& cluster, const KubeAccess& access,
                               const fs::path& folder) {
    ExecPlugin plugin{text_at(exec, "apiVersion"), text_at(exec, "command")};
    if (plugin.command.empty()) return failure("exec.command is missing");
    if (plugin.api_version != "client.authentication.k8s.io/v1" &&
        plugin.api_version != "client.authentication.k8s.io/v1beta1")
        return failure("exec.apiVersion must be client.authentication.k8s.io/v1 or v1beta1");
    if (text_at(exec, "interactiveMode") == "Always")
        return failure(
            "exec.interactiveMode is Always, but the planner has no terminal; use Never or IfAvailable");
    if (plugin.command.find('/') != std::string::npos) plugin.command = (folder / plugin.command).string();
    for (const char* list : {"args", "env"}) {
        if (exec[list] && !exec[list].IsNull() && !exec[list].IsSequence())
            return failure(std::string{"exec."} + list + " must be a list");
    }
    for (const YAML::Node& word : exec["args"]) plugin.args.push_back(word.as<std::string>());
    for (const YAML::Node& entry : exec["env"]) plugin.env[text_at(entry, "name")] = text_at(entry, "value");
    plugin.install_hint = text_at(exec, "installHint");
    nlohmann::json input{
        {"apiVersion", plugin.api_version}, {"kind", "ExecCredential"}, {"spec", {{"interactive", false}}}};
    if (text_at(exec, "provideClusterInfo") == "true") {
        const auto described = describe_cluster(cluster, access, input["spec"]["cluster"]);
        if (!described) return tl::unexpected{described.error()};
    }
    plugin.env["KUBERNETES_EXEC_INFO"] = input.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
    return plugin;
}

// The names of the user's non-empty impersonation fields, separated by commas.
std::string impersonation_fields(const YAML::Node& user) {
    std::string names;
    for (const char* name : {"as", "as-uid", "as-groups", "as-user-extra"}) {
        const bool has_items = user[name] && user[name].size() > 0;
        if (has_items || !text_at(user, name).empty()) names.append(names.empty() ? "" : ", ").append(name);
    }
    return names;
}

Result<KubeAccess> access_of(const YAML::Node& root, const fs::path& folder) {
    const std::string current = text_at(root, "current-context");
    if (current.empty()) return failure("has no current-context");
    const YAML::Node context = named(root["contexts"], current, "context");
    if (!context.IsDefined()) return failure("has no context '" + current + "'");
    const std::string cluster_name = text_at(context, "cluster");
    const YAML::Node cluster = named(root["clusters"], cluster_name, "cluster");
    if (!cluster.IsDefined()) return failure("has no cluster '" + cluster_name + "'");
    KubeAccess access;
    access.server = text_at(cluster, "server");
    if (access.server.empty()) return failure("cluster '" + cluster_name + "' has no server");
    access.name_space = text_at(context, "namespace");
    access.tls.insecure = text_at(cluster, "insecure-skip-tls-verify") == "true";
    access.tls.server_name = text_at(cluster, "tls-server-name");
    auto authority = certificate(cluster, "certificate-authority", folder);
    if (!authority) return tl::unexpected{authority.error()};
    access.tls.certificate_authority = std::move(*authority);
    access.proxy_url = text_at(cluster, "proxy-url");

    const std::string user_name = text_at(context, "user");
    const YAML::Node user = named(root["users"], user_name, "user");
    if (!user.IsDefined()) return access;  // as for a proxy that needs nobody
    if (const std::string fields = impersonation_fields(user); !fields.empty()) {
        access.warnings.push_back("user '" + user_name + "': ignoring " + fields +
                                  ": impersonation is not supported, so requests use this user's own "
                                  "permissions; use the credentials of the intended account instead");
    }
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
    if (none && user["exec"] && !user["exec"].IsNull()) {
        auto plugin = exec_plugin(user["exec"], cluster, access, folder);
        if (!plugin) return failure("user '" + user_name + "': " + plugin.error().message);
        access.exec = std::make_shared<const ExecPlugin>(std::move(*plugin));
    } else if (none && (user["auth-provider"] || user["username"])) {
        return failure("user '" + user_name +
                       "': auth-provider and passwords are not supported; use exec, token, tokenFile or a "
                       "client certificate");
    }
    return access;
}

}  // namespace

Result<KubeAccess> read_kubeconfig(const std::string& path) {
    try {
        auto access = access_of(YAML::LoadFile(path), fs::path{path}.parent_path());
        if (!access) return failure("kubeconfig " + path + ": " + access.error().message);
        for (std::string& warning : access->warnings) warning.insert(0, "kubeconfig " + path + ": ");
        return access;
    } catch (const YAML::ParserException& error) {
        // After a colon, the library quotes the input, which may be a token.
        const YAML::Exception unquoted{error.mark, error.msg.substr(0, error.msg.find(": "))};
        return failure("kubeconfig " + path + ": " + unquoted.what());
    } catch (const YAML::Exception& error) {
        return failure("kubeconfig " + path + ": " + error.what());
    }
}

}  // namespace dynaplan::net
