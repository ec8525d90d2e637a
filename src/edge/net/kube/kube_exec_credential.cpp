#include "net/kube/kube_exec_credential.hpp"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "wire/base/date_time.hpp"

namespace dynaplan::net {

namespace {

std::string text_at(const nlohmann::json& object, const char* name) {
    const auto found = object.find(name);
    return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

bool is_pem(const std::string& text) { return text.find("-----BEGIN ") != std::string::npos; }

}  // namespace

Result<ExecCredential> parse_exec_credential(std::string_view output, const std::string& api_version) {
    const auto object = nlohmann::json::parse(output, nullptr, false);
    if (text_at(object, "kind") != "ExecCredential")
        return failure("the output is not an ExecCredential in JSON");
    if (text_at(object, "apiVersion") != api_version)
        return failure("the output's apiVersion is not " + api_version);
    const auto status = object.find("status");
    if (status == object.end()) return failure("the output has no status");
    ExecCredential credential{text_at(*status, "token"), text_at(*status, "clientCertificateData"),
                              text_at(*status, "clientKeyData"), std::nullopt};
    if (credential.client_certificate.empty() && credential.client_key.empty()) {
        if (credential.token.empty())
            return failure("the output has neither a token nor a client certificate");
    } else if (!is_pem(credential.client_certificate) || !is_pem(credential.client_key)) {
        return failure("status.clientCertificateData and status.clientKeyData must both be PEM text");
    }
    if (std::any_of(credential.token.begin(), credential.token.end(),
                    [](unsigned char c) { return c < ' '; }))
        return failure("status.token contains a control character");
    if (const std::string expiry = text_at(*status, "expirationTimestamp"); !expiry.empty()) {
        credential.expires_at = wire::read_date_time(expiry);
        if (!credential.expires_at) return failure("status.expirationTimestamp is not an RFC 3339 time");
    }
    return credential;
}

}  // namespace dynaplan::net
