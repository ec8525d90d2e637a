#include "bus/nats/nats_options.hpp"

#include <algorithm>

#include "bus/nats/nats_key.hpp"
#include "core/text.hpp"

namespace dynaplan::bus {

namespace {

// A server closes the connection on a longer line (event plane specification 4.1); the verb, the id and the
// length take some of it.
constexpr std::size_t subject_bytes_most = 4000;

}  // namespace

std::string shown(std::string_view server) {
    const std::size_t scheme = server.find("://");
    const std::size_t begin = scheme == std::string_view::npos ? 0 : scheme + 3;
    const std::size_t at = server.rfind('@');
    if (at == std::string_view::npos || at < begin) return std::string{server};
    return std::string{server.substr(0, begin)}.append(server.substr(at + 1));
}

std::string host_of(std::string_view server) {
    const std::string plain = shown(server);
    const std::size_t scheme = plain.find("://");
    std::string host = scheme == std::string::npos ? plain : plain.substr(scheme + 3);
    host = host.substr(0, host.find('/'));
    if (host.starts_with('[')) return host.substr(1, host.find(']') - 1);
    return host.substr(0, host.find(':'));
}

std::string shown(const NatsLogin& login) {
    if (login.user && login.password) return "user " + *login.user;
    if (login.token) return "the token";
    if (login.nkey_seed) return "the nkey";
    if (login.credentials_file) return "credentials file " + *login.credentials_file;
    return "the default user 'user' (no credentials configured)";
}

std::vector<NatsOptions> one_by_one(const NatsOptions& options) {
    std::vector<NatsOptions> list;
    std::string_view rest = options.server;
    for (;;) {
        const std::size_t end = rest.find(',');
        list.push_back(options);
        list.back().server = trim_blanks(rest.substr(0, end), " ");
        if (end == std::string_view::npos) return list;
        rest.remove_prefix(end + 1);
    }
}

namespace {

Result<void> check_server(const NatsOptions& options) {
    const auto wrong = [&](const std::string& what) {
        return failure("NATS server '" + shown(options.server) + "': " + what);
    };
    const bool tls = options.server.starts_with("tls://");
    if (!tls && !options.server.starts_with("nats://"))
        return wrong("address must start with nats:// or tls://");
    if (host_of(options.server).empty()) return wrong("missing host");
    if (tls) return {};
    const std::string needs_tls = " is set, which requires a tls:// address";
    if (options.tls_client_cert_path) return wrong("a client certificate" + needs_tls);
    if (options.tls_ca_path) return wrong("a CA certificate" + needs_tls);
    if (options.tls_insecure) return wrong("insecure TLS" + needs_tls);
    return {};
}

}  // namespace

Result<void> check(const NatsOptions& options) {
    if (options.tls_client_cert_path.has_value() != options.tls_client_key_path.has_value()) {
        return failure("a NATS client certificate and its key must be set together: set " +
                       std::string{options.tls_client_cert_path
                                       ? "bus.tls_client_key (NATS_TLS_CLIENT_KEY_PATH)"
                                       : "bus.tls_client_cert (NATS_TLS_CLIENT_CERT_PATH)"});
    }
    for (const NatsOptions& one : one_by_one(options)) {
        if (auto good = check_server(one); !good) return good;
    }
    const NatsLogin& login = options.login;
    const bool earlier = (login.user && login.password) || login.token;
    if (!earlier && login.nkey_seed) {
        if (auto key = nats_public_key(*login.nkey_seed); !key) return tl::unexpected{key.error()};
    }
    return {};
}

Result<void> check_subject(std::string_view subject) {
    const auto wrong = [&](const std::string& what) {
        return failure("NATS subject '" + std::string{subject.substr(0, 200)} + "' " + what);
    };
    if (subject.empty()) return wrong("is empty");
    if (subject.size() > subject_bytes_most) return wrong("... is longer than 4000 bytes");
    const bool control = std::any_of(subject.begin(), subject.end(), [](char c) {
        const auto byte = static_cast<unsigned char>(c);
        return byte <= 0x20 || byte == 0x7f;
    });
    if (control) return wrong("contains a space or control character");
    if (subject.find_first_of("*>") != std::string_view::npos) return wrong("contains a wildcard");
    if (subject.starts_with('.') || subject.ends_with('.') || subject.find("..") != std::string_view::npos)
        return wrong("contains an empty token");
    return {};
}

}  // namespace dynaplan::bus
