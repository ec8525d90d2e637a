// Where the Kubernetes API server is, and as whom we speak to it.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "net/http/tls.hpp"

namespace dynaplan::net {

struct ExecPlugin;  // net/kube/kube_exec_credential.hpp

struct KubeAccess {
    std::string server;  // "https://10.0.0.1:443"
    TlsOptions tls{};
    std::string token{};
    std::string token_file{};  // comes before `token`; read for each request, since such tokens are renewed
    std::string name_space{};  // the one that these credentials belong to; empty where they name none
    std::shared_ptr<const ExecPlugin> exec{};  // if set, it supplies the token or client certificate
    std::string proxy_url{};                   // empty: the environment decides
    std::vector<std::string> warnings{};       // about ignored kubeconfig settings; the caller logs them
};

// Where every pod finds the credentials of its service account.
inline constexpr std::string_view service_account_folder = "/var/run/secrets/kubernetes.io/serviceaccount";

// Of a pod: `host` and `port` are KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT. Fails where the folder
// has no token, as with automountServiceAccountToken: false.
Result<KubeAccess> pod_access(std::string_view host, std::string_view port, const std::string& folder);

// Certificates and keys as a kubeconfig holds them: PEM text in base64. Fails for anything else.
Result<std::string> pem_of_base64(std::string_view text);

}  // namespace dynaplan::net
