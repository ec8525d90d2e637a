// The input and output of a kubeconfig's exec credential plugin (client.authentication.k8s.io). No I/O.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/result.hpp"
#include "core/units.hpp"

namespace dynaplan::net {

struct ExecPlugin {
    std::string api_version;
    std::string command;  // looked up in PATH unless it contains a slash
    std::vector<std::string> args{};
    std::map<std::string, std::string> env{};  // added to the environment, with KUBERNETES_EXEC_INFO
    std::string install_hint{};
    std::chrono::milliseconds timeout{60'000};
};

struct ExecCredential {
    std::string token;
    std::string client_certificate;  // PEM text
    std::string client_key;
    std::optional<TimePoint> expires_at;  // Unix time; empty: valid until the server rejects it
};

// Errors never quote the output, because it holds secrets.
[[nodiscard]] Result<ExecCredential> parse_exec_credential(std::string_view output,
                                                           const std::string& api_version);

}  // namespace dynaplan::net
