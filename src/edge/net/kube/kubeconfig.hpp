#pragma once

#include <string>

#include "core/result.hpp"
#include "net/kube/kube_access.hpp"

namespace dynaplan::net {

// Of the current context: a token, a token file, a client certificate, or an exec credential plugin.
Result<KubeAccess> read_kubeconfig(const std::string& path);

}  // namespace dynaplan::net
