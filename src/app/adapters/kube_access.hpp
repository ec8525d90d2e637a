// Where the Kubernetes API server is and who we are there, from the configuration and the environment.
#pragma once

#include <optional>
#include <string>

#include "app/config/config_app.hpp"
#include "app/config/config_load.hpp"
#include "core/result.hpp"
#include "net/kube/kube_access.hpp"
#include "net/kube/kube_client.hpp"

namespace dynaplan::app {

// kubernetes.kubeconfig where it is given; else what a pod has; else ~/.kube/config. Fails with the places
// that were looked at, or with what is wrong there.
Result<net::KubeAccess> kube_access(const KubernetesConfig&, const Environment&);

// In which the graph and its workers live.
std::string kube_namespace(const AppConfig&, const net::KubeAccess&);

net::KubeClientOptions kube_client_options(const KubernetesConfig&);
// For the requests before a start. With a start_timeout_s of 0, each is repeated only once.
net::KubeClientOptions kube_start_options(const KubernetesConfig&);

}  // namespace dynaplan::app
