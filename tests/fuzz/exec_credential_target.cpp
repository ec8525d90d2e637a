// The output of a credential plugin gives a usable credential or an error of one line.
#include <string>

#include "fuzz/one_line.hpp"
#include "fuzz/targets.hpp"
#include "net/kube/kube_exec_credential.hpp"

namespace dynaplan::fuzz {

std::string try_exec_credential(std::string_view bytes) {
    const auto credential = net::parse_exec_credential(bytes, "client.authentication.k8s.io/v1");
    if (!credential) return one_line_problem(credential.error().message);
    if (credential->token.find_first_of("\r\n") != std::string::npos) return "a token with a line break";
    if (credential->client_certificate.empty() != credential->client_key.empty()) return "half a key pair";
    return credential->token.empty() && credential->client_key.empty() ? "an empty credential" : "";
}

}  // namespace dynaplan::fuzz
