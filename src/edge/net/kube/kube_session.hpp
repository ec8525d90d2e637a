// HTTP requests to the Kubernetes API server with current credentials: a token, a token file, a client
// certificate, or the result of an exec plugin.
//
// A plugin runs again shortly before its credential expires, and after a 401. Requests wait for it only if
// there is no valid credential; they get a 401 with the plugin's message if it fails.
//
// The loop's thread only. Callbacks come from the loop, and none comes after cancel() or destruction.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "net/http/http_client.hpp"
#include "net/kube/kube_access.hpp"
#include "net/kube/kube_exec_process.hpp"

namespace dynaplan::net {

class KubeSession : public std::enable_shared_from_this<KubeSession> {
public:
    using Id = HttpClient::CallId;
    struct Exchange {
        ClientRequest request;
        HttpClient::Stream handlers;  // without on_line: a plain request, whose response goes to on_end
        // Gets the reason, instead of on_end, if the request is not sent.
        std::function<void(unsigned status, const std::string& why)> on_unsent;
        std::function<bool()> may_send;  // checked once credentials are at hand; empty: true
    };

    // `client` was created from `options`. The session must be owned by a shared_ptr.
    KubeSession(boost::asio::io_context&, KubeAccess given, HttpClientOptions options, HttpClient client);

    Id send(Exchange);
    void cancel(Id);
    [[nodiscard]] const KubeAccess& access() const { return access_; }

private:
    struct Entry {
        Exchange exchange;
        std::shared_ptr<HttpClient>
            client{};  // set once sent; a new certificate replaces the session's client
        HttpClient::CallId call = 0;
        bool waiting = true;
    };

    void dispatch(Id, Entry&);
    void refuse(Id, Entry&, unsigned status, std::string why);
    [[nodiscard]] std::string token() const;
    void poll_plugin_at(std::chrono::steady_clock::time_point);
    void poll_plugin();
    [[nodiscard]] Result<void> adopt(Result<ExecCredential>);

    boost::asio::io_context& loop_;
    KubeAccess access_;
    HttpClientOptions options_;
    std::shared_ptr<HttpClient> client_;
    std::map<Id, Entry> entries_;
    Id last_id_ = 0;

    std::uint64_t generation_ = 0;  // counts the plugin's credentials
    TimePoint expires_at_{};        // Unix time
    TimePoint refresh_at_{};
    bool refreshing_ = false;
    std::chrono::steady_clock::time_point next_run_{};
    std::unique_ptr<ExecProcess> process_;
    boost::asio::steady_timer timer_;
};

}  // namespace dynaplan::net
