#include "net/http/transport.hpp"

#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/connect.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/error.hpp>
#include <boost/asio/ssl/host_name_verification.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>
#include <cerrno>
#include <optional>
#include <sstream>
#include <system_error>
#include <utility>
#include <vector>

#include "net/http/blocking_call.hpp"

namespace dynaplan::net {

namespace {

namespace asio = boost::asio;
namespace ssl = boost::asio::ssl;
using asio::ip::tcp;
using boost::system::error_code;

bool is_pem(std::string_view text) { return text.find("-----BEGIN ") != std::string_view::npos; }

// A peer whose machine is gone says nothing for ever: whoever only listens, as a watch does, has to ask. It
// is given up after some eight seconds.
void keep_asking(tcp::socket& socket) {
    error_code ignored;
    socket.set_option(asio::socket_base::keep_alive{true}, ignored);
    for (const auto& [option, value] : {std::pair{TCP_KEEPIDLE, 5}, {TCP_KEEPINTVL, 1}, {TCP_KEEPCNT, 3}})
        (void)::setsockopt(socket.native_handle(), IPPROTO_TCP, option, &value, sizeof value);
}

// Blocks. Returns one address per line.
Result<std::string> resolve_host(const std::string& host) {
    asio::io_context unused;
    error_code error;
    std::string lines;
    for (const auto& entry : tcp::resolver{unused}.resolve(host, "0", tcp::resolver::numeric_service, error))
        lines += entry.endpoint().address().to_string() + '\n';
    if (error) return failure(error.message());
    return lines;
}

bool is_end(const error_code& error) {
    // A peer that closes without TLS's own farewell is common; HTTP's framing tells whether the answer was
    // whole.
    return error == asio::error::eof || error == ssl::error::stream_truncated;
}

}  // namespace

struct TlsContext {
    ssl::context context{ssl::context::tls_client};
    bool insecure = false;
    std::string server_name;
};

Result<std::shared_ptr<TlsContext>> make_tls_context(const TlsOptions& options) {
    const auto made = std::make_shared<TlsContext>();
    made->insecure = options.insecure;
    made->server_name = options.server_name;
    ssl::context& context = made->context;
    error_code error;
    const auto fail = [&](const std::string& what, const std::string& given) {
        if (is_pem(given)) return failure("TLS " + what + ": invalid PEM data: " + error.message());
        // OpenSSL has no word for a file that is not there.
        const bool readable = ::access(given.c_str(), R_OK) == 0;
        const std::string why = readable ? error.message() : std::generic_category().message(errno);
        return failure("TLS " + what + ": " + given + " failed to load: " + why);
    };
    context.set_options(ssl::context::default_workarounds | ssl::context::no_sslv2 | ssl::context::no_sslv3 |
                            ssl::context::no_tlsv1 | ssl::context::no_tlsv1_1,
                        error);
    if (const std::string& authority = options.certificate_authority; authority.empty()) {
        context.set_default_verify_paths(error);
    } else if (is_pem(authority)) {
        context.add_certificate_authority(asio::buffer(authority), error);
    } else {
        context.load_verify_file(authority, error);
    }
    if (error) return fail("certificate authority", options.certificate_authority);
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
    if (error) return fail("client key", options.client_key);
    return made;
}

struct Transport::Impl : std::enable_shared_from_this<Impl> {
    using Done = std::function<void(Result<void>)>;
    using Tls = ssl::stream<tcp::socket&>;

    Impl(asio::io_context& loop, std::shared_ptr<TlsContext> t)
        : io{loop}, socket{loop}, tls_context{std::move(t)} {}

    void connect(const HostPort& address, Done done) {
        to = address;
        error_code error;
        const asio::ip::address literal = asio::ip::make_address(to.host, error);
        // A literal address needs no resolver, which has a thread of its own.
        if (!error) return connect_to({tcp::endpoint{literal, to.port}}, std::move(done));
        // Asio's resolver has one thread, so one slow name would delay all others.
        call_blocking(
            io, "resolve " + to.host, [host = to.host] { return resolve_host(host); },
            [self = shared_from_this(), done = std::move(done)](const Result<std::string>& found) mutable {
                if (self->closed) return;
                if (!found)
                    return done(
                        failure(self->to.authority() + ": failed to resolve host: " + found.error().message));
                std::vector<tcp::endpoint> all;
                std::istringstream lines{*found};
                for (std::string line; std::getline(lines, line);)
                    all.emplace_back(asio::ip::make_address(line), self->to.port);
                self->connect_to(std::move(all), std::move(done));
            });
    }

    void connect_to(std::vector<tcp::endpoint> found, Done done) {
        endpoints = std::move(found);
        // A refusal on IPv4 says more than the last error, which may be that this host has no IPv6.
        const auto note_refusal = [this](const error_code& previous, const tcp::endpoint&) {
            if (previous == asio::error::connection_refused) refusal = previous;
            return true;
        };
        asio::async_connect(
            socket, endpoints, note_refusal,
            [self = shared_from_this(), done = std::move(done)](const error_code& failed,
                                                                const tcp::endpoint&) mutable {
                if (self->closed) return;
                if (failed)
                    return done(self->refused("failed to connect", self->refusal ? self->refusal : failed));
                error_code ignored;
                self->socket.set_option(tcp::no_delay{true}, ignored);
                keep_asking(self->socket);
                if (!self->tls_context) return done({});
                self->handshake(std::move(done));
            });
    }

    void handshake(Done done) {
        tls.emplace(socket, tls_context->context);
        const std::string& name = tls_context->server_name.empty() ? to.host : tls_context->server_name;
        error_code ignored;
        tls->set_verify_mode(tls_context->insecure ? ssl::verify_none : ssl::verify_peer, ignored);
        if (!tls_context->insecure) tls->set_verify_callback(ssl::host_name_verification{name}, ignored);
        // The name of the server is told in the hello; an address is not a name (RFC 6066, 3).
        asio::ip::make_address(name, ignored);
        if (ignored) ::SSL_set_tlsext_host_name(tls->native_handle(), name.c_str());
        tls->async_handshake(ssl::stream_base::client,
                             [self = shared_from_this(), done = std::move(done)](const error_code& failed) {
                                 if (self->closed) return;
                                 if (failed) return done(self->refused("TLS handshake failed", failed));
                                 done({});
                             });
    }

    [[nodiscard]] tl::unexpected<Error> refused(const std::string& what, const error_code& error) const {
        return failure(to.authority() + ": " + what + ": " + error.message());
    }

    template <class Handler>
    void read_some(Handler handler) {
        if (tls) return tls->async_read_some(asio::buffer(piece), std::move(handler));
        socket.async_read_some(asio::buffer(piece), std::move(handler));
    }

    template <class Handler>
    void write_all(Handler handler) {
        if (tls) return asio::async_write(*tls, asio::buffer(out), std::move(handler));
        asio::async_write(socket, asio::buffer(out), std::move(handler));
    }

    asio::io_context& io;
    tcp::socket socket;
    std::shared_ptr<TlsContext> tls_context;
    std::optional<Tls> tls;
    std::vector<tcp::endpoint> endpoints;  // being tried
    std::array<char, 16384> piece;
    std::string out;
    HostPort to;
    error_code refusal;
    bool closed = false;
};

Transport::Transport(asio::io_context& loop, std::shared_ptr<TlsContext> tls)
    : impl_{std::make_shared<Impl>(loop, std::move(tls))} {}

Transport::~Transport() { close(); }

void Transport::connect(const HostPort& to, std::function<void(Result<void>)> done) {
    impl_->connect(to, std::move(done));
}

void Transport::write(std::string bytes, std::function<void(Result<void>)> done) {
    impl_->out = std::move(bytes);
    impl_->write_all([impl = impl_, done = std::move(done)](const error_code& error, std::size_t) {
        if (impl->closed) return;
        if (error) return done(impl->refused("failed to send", error));
        done({});
    });
}

void Transport::read(std::function<void(Result<std::string_view>)> done) {
    impl_->read_some([impl = impl_, done = std::move(done)](const error_code& error, std::size_t size) {
        if (impl->closed) return;
        if (error && is_end(error)) return done(std::string_view{});
        if (error) return done(impl->refused("connection lost", error));
        done(std::string_view{impl->piece.data(), size});
    });
}

void Transport::close() {
    if (std::exchange(impl_->closed, true)) return;
    error_code ignored;
    impl_->socket.close(ignored);
}

}  // namespace dynaplan::net
