#include "net/kube/kube_access.hpp"

#include <algorithm>
#include <cstdint>

#include "net/base64.hpp"
#include "port/posix_disk.hpp"

namespace dynaplan::net {

namespace {

constexpr std::uint64_t small_file = 65'536;

std::string first_word(std::string_view text) {
    constexpr std::string_view blanks = " \t\r\n";
    const std::size_t first = std::min(text.find_first_not_of(blanks), text.size());
    text.remove_prefix(first);
    return std::string{text.substr(0, text.find_first_of(blanks))};
}

}  // namespace

Result<KubeAccess> pod_access(std::string_view host, std::string_view port, const std::string& folder) {
    KubeAccess access;
    const bool ipv6 = host.find(':') != std::string_view::npos && !host.starts_with('[');
    access.server = "https://" + (ipv6 ? '[' + std::string{host} + ']' : std::string{host});
    if (!port.empty()) access.server += ':' + std::string{port};
    access.token_file = folder + "/token";
    access.tls.certificate_authority = folder + "/ca.crt";
    std::string token;
    if (const int error = port::read_file(access.token_file, small_file, token); error != 0) {
        return failure(access.token_file + ": " + port::reason_of(error) +
                       ": this pod has no service account token; check automountServiceAccountToken");
    }
    std::string name_space;
    if (port::read_file(folder + "/namespace", small_file, name_space) == 0)
        access.name_space = first_word(name_space);
    return access;
}

Result<std::string> pem_of_base64(std::string_view text) {
    std::string encoded{text};
    std::erase_if(encoded, [](char c) { return c == '\n' || c == '\r' || c == ' '; });
    auto pem = encoded.size() <= small_file * 16 ? base64_decode(encoded) : std::nullopt;
    if (!pem) return failure("invalid base64");
    if (pem->find("-----BEGIN ") == std::string::npos) return failure("not base64-encoded PEM data");
    return std::move(*pem);
}

}  // namespace dynaplan::net
