// A client of the Kubernetes API (connectors specification 2.1, rule K-1): requests with one answer, tried
// again within bounds, and watches as streams of lines.
//
// Repeated is what may succeed later: no answer, 429, 5xx, and once a 401, since a token may have been
// renewed just now. Every request that is made here may reach the server twice: reads, and patches that set a
// value. A failure says in one line what was asked, what the server said, and, for a 403, which verb and
// resource the service account's role has to allow.
//
// The loop's thread only. Callbacks come from the loop, never from within a call; after destruction none
// comes.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <boost/asio/io_context.hpp>
#include <tl/expected.hpp>

#include "core/result.hpp"
#include "net/http/http_client.hpp"
#include "net/http/retry.hpp"
#include "net/kube/kube_access.hpp"
#include "wire/kube/kube_api.hpp"

namespace dynaplan::net {

struct KubeFailure {
    unsigned status = 0;  // 0: no answer came
    std::string message;
};
template <class T>
using KubeResult = tl::expected<T, KubeFailure>;

struct KubeClientOptions {
    std::chrono::milliseconds request_timeout{10'000};  // of each attempt
    BackoffOptions backoff{
        .first = std::chrono::milliseconds{200}, .max = std::chrono::milliseconds{5'000}, .attempts_max = 4};
    std::function<double()> random;  // a number in [0, 1), for the spread of the delays
    // Checked before every attempt of a request other than GET. On false the request fails unsent, so a
    // former leader does not retry its writes. Empty: always true.
    std::function<bool()> may_write{};
    // Gets the failure of each attempt that will be repeated. It must not destroy the client.
    std::function<void(const std::string&)> on_retry{};
};

struct KubeCounts {
    std::uint64_t answered = 0;  // with 2xx
    std::uint64_t refused = 0;   // with another status, repeated ones included
    std::uint64_t unanswered = 0;
    std::uint64_t repeated = 0;
};

class KubeClient {
public:
    using Done = std::function<void(KubeResult<std::string>)>;  // the answer's body

    // Fails for an address or certificates that cannot be used. Nothing is connected yet.
    static Result<KubeClient> create(boost::asio::io_context&, KubeAccess, KubeClientOptions);
    KubeClient(KubeClient&&) noexcept;
    KubeClient& operator=(KubeClient&&) noexcept;
    ~KubeClient();

    void call(wire::KubeCall, Done);

    struct Lines {
        std::function<void(std::string_view)> on_line;
        std::function<void(KubeResult<void>)> on_end;  // once; no error when the server ended it in order
        std::chrono::milliseconds silence_max{0};
        std::function<void()> on_open{};  // the server has accepted the request
    };
    using StreamId = HttpClient::CallId;
    StreamId stream(const wire::KubeCall&, Lines);
    void cancel(StreamId);

    [[nodiscard]] const std::string& server() const;
    [[nodiscard]] const KubeCounts& counts() const;

private:
    class Impl;
    explicit KubeClient(std::shared_ptr<Impl> impl);

    std::shared_ptr<Impl> impl_;
};

// What an answer with another status than 2xx means, in one line.
std::string refusal_text(const wire::KubeCall&, unsigned status, std::string_view body);

}  // namespace dynaplan::net
