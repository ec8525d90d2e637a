#include "app/adapters/kube_access.hpp"

#include <chrono>
#include <filesystem>

#include "app/adapters/jitter.hpp"
#include "net/kube/kubeconfig.hpp"

namespace dynaplan::app {

Result<net::KubeAccess> kube_access(const KubernetesConfig& config, const Environment& environment) {
    if (config.kubeconfig) {
        // KUBECONFIG may name several; the first that is there counts.
        std::string paths = *config.kubeconfig;
        std::string first = paths.substr(0, paths.find(':'));
        while (!paths.empty()) {
            const std::size_t end = paths.find(':');
            const std::string path = paths.substr(0, end);
            std::error_code error;
            if (std::filesystem::exists(path, error)) return net::read_kubeconfig(path);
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
    if (std::filesystem::exists(home, error)) return net::read_kubeconfig(home);
    return failure("no Kubernetes credentials: not running in a pod (KUBERNETES_SERVICE_HOST is not set), " +
                   home + " does not exist, and kubernetes.kubeconfig is not set");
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

net::KubeClientOptions kube_start_options(const KubernetesConfig& config) {
    net::KubeClientOptions options = kube_client_options(config);
    if (config.start_timeout <= Seconds{0.0}) options.backoff.attempts_max = 1;
    return options;
}

}  // namespace dynaplan::app
