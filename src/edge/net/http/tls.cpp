#include "net/http/tls.hpp"

#include <openssl/ssl.h>
#include <unistd.h>

#include <boost/asio/buffer.hpp>
#include <boost/asio/ssl/context.hpp>
#include <cerrno>
#include <map>
#include <mutex>
#include <system_error>
#include <vector>

#include "port/posix_disk.hpp"

namespace dynaplan::net {

namespace {

namespace asio = boost::asio;
namespace ssl = boost::asio::ssl;

bool is_pem(std::string_view text) { return text.find("-----BEGIN ") != std::string_view::npos; }

bool copy_certificates(SSL_CTX* from, SSL_CTX* to) {
    // Many servers close without a close_notify alert. HTTP's framing tells whether the response is complete.
    SSL_CTX_set_options(to, SSL_OP_IGNORE_UNEXPECTED_EOF);
    // An idle connection then holds no buffers.
    SSL_CTX_set_mode(to, SSL_MODE_RELEASE_BUFFERS);
    // Not as the main store of `to`, to which libcurl may add authorities.
    X509_STORE* authorities = SSL_CTX_get_cert_store(from);
    if (SSL_CTX_set1_verify_cert_store(to, authorities) != 1 ||
        SSL_CTX_set1_chain_cert_store(to, authorities) != 1)
        return false;
    X509* certificate = SSL_CTX_get0_certificate(from);
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get_extra_chain_certs(from, &chain);
    return certificate == nullptr ||
           SSL_CTX_use_cert_and_key(to, certificate, SSL_CTX_get0_privatekey(from), chain, 1) == 1;
}

Result<std::shared_ptr<TlsContext>> load_tls_context(const TlsOptions& options) {
    const auto loaded = std::make_shared<ssl::context>(ssl::context::tls_client);
    ssl::context& context = *loaded;
    boost::system::error_code error;
    const auto fail = [&](const std::string& what, const std::string& given) {
        if (is_pem(given)) return failure("TLS " + what + ": invalid PEM data: " + error.message());
        // OpenSSL has no word for a file that is not there.
        const bool readable = ::access(given.c_str(), R_OK) == 0;
        const std::string why = readable ? error.message() : std::generic_category().message(errno);
        return failure("TLS " + what + ": " + given + " failed to load: " + why);
    };
    if (const std::string& authority = options.certificate_authority; authority.empty()) {
        context.set_default_verify_paths(error);
    } else if (is_pem(authority)) {
        context.add_certificate_authority(asio::buffer(authority), error);
    } else {
        context.load_verify_file(authority, error);
    }
    if (error) return fail("certificate authority", options.certificate_authority);
    // As in curl and Go, an authority need not be a root. Some clusters give out only an intermediate.
    X509_STORE_set_flags(SSL_CTX_get_cert_store(context.native_handle()), X509_V_FLAG_PARTIAL_CHAIN);
    if (options.client_certificate.empty() != options.client_key.empty())
        return failure("TLS: a client certificate and its key must be set together");
    if (const std::string& certificate = options.client_certificate; is_pem(certificate)) {
        context.use_certificate_chain(asio::buffer(certificate), error);
    } else if (!certificate.empty()) {
        context.use_certificate_chain_file(certificate, error);
    }
    if (error) return fail("client certificate", options.client_certificate);
    if (const std::string& key = options.client_key; is_pem(key)) {
        context.use_private_key(asio::buffer(key), ssl::context::pem, error);
    } else if (!key.empty()) {
        context.use_private_key_file(key, ssl::context::pem, error);
    }
    // A value that names no file may be the key itself, in another encoding.
    if (error && !is_pem(options.client_key) && ::access(options.client_key.c_str(), F_OK) != 0)
        return failure(
            "TLS client key: is neither the path of an existing file nor PEM data; decode a key that is in "
            "base64");
    if (error) return fail("client key", options.client_key);
    // OpenSSL compares the two on loading only if their keys are of one type.
    if (!options.client_key.empty() && SSL_CTX_check_private_key(context.native_handle()) != 1)
        return failure("TLS client key: does not belong to the client certificate");
    return std::make_shared<TlsContext>(
        [loaded](void* to) { return copy_certificates(loaded->native_handle(), static_cast<SSL_CTX*>(to)); });
}

// With the content of the files, which may be rotated.
std::vector<std::string> certificates_of(const TlsOptions& options) {
    constexpr std::uint64_t file_bytes_max = std::uint64_t{16} << 20U;
    std::vector<std::string> certificates;
    for (const std::string& given :
         {options.certificate_authority, options.client_certificate, options.client_key}) {
        certificates.push_back(given);
        if (!is_pem(given)) (void)port::read_file(given, file_bytes_max, certificates.emplace_back());
    }
    return certificates;
}

}  // namespace

Result<std::shared_ptr<TlsContext>> make_tls_context(const TlsOptions& options) {
    static std::mutex mutex;
    static std::map<std::vector<std::string>, std::weak_ptr<TlsContext>> in_use;
    const std::vector<std::string> certificates = certificates_of(options);
    std::unique_lock lock{mutex};
    std::erase_if(in_use, [](const auto& entry) { return entry.second.expired(); });
    if (auto shared = in_use[certificates].lock()) return shared;
    lock.unlock();  // the loop must not wait for another thread's disk
    auto loaded = load_tls_context(options);
    lock.lock();
    if (loaded) in_use[certificates] = *loaded;
    return loaded;
}

}  // namespace dynaplan::net
