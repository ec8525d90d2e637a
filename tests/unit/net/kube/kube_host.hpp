// An API server of the test's own: answers each request as a function says, remembers them all, and keeps
// watches open for as long as the test likes.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "net/http/loopback.hpp"
#include "net/kube/kube_client.hpp"

namespace dynaplan::net::testing {

class KubeHost {
public:
    struct Request {
        std::string method;
        std::string target;
        std::string body;
        std::string head;
        std::size_t peer = 0;  // numbers the connections
        [[nodiscard]] std::string line() const { return method + ' ' + target; }
    };
    struct Answer {
        unsigned status = 200;
        std::string body{};
        std::string headers{};  // each with its line end
        bool watch = false;     // the body goes out, and more may follow
        bool silent = false;    // no answer at all
    };

    KubeHost(asio::io_context& loop, std::function<Answer(const Request&)> answer)
        : answer_{std::move(answer)}, server_{loop, [this](RawPeer& peer) { take(peer); }} {}

    [[nodiscard]] std::string url() const { return server_.url(); }
    [[nodiscard]] std::size_t count(std::string_view line_part) const {
        std::size_t n = 0;
        for (const Request& request : requests)
            n += request.line().find(line_part) != std::string::npos ? 1 : 0;
        return n;
    }

    std::vector<Request> requests;
    std::vector<std::shared_ptr<RawPeer>> watches;

private:
    void take(RawPeer& peer) {
        constexpr std::string_view blank_line = "\r\n\r\n";
        for (;;) {
            const std::size_t end = peer.received.find(blank_line);
            if (end == std::string::npos) return;
            Request request;
            request.head = peer.received.substr(0, end + 2);
            std::size_t length = 0;
            if (const std::size_t at = request.head.find("Content-Length: "); at != std::string::npos)
                length = std::stoul(request.head.substr(at + 16));
            if (peer.received.size() < end + blank_line.size() + length) return;
            request.body = peer.received.substr(end + blank_line.size(), length);
            peer.received.erase(0, end + blank_line.size() + length);
            const std::size_t space = request.head.find(' ');
            request.method = request.head.substr(0, space);
            request.target = request.head.substr(space + 1, request.head.find(' ', space + 1) - space - 1);
            request.peer = peers_.try_emplace(peer.weak_from_this(), peers_.size()).first->second;
            requests.push_back(request);
            const Answer answer = answer_(request);
            if (answer.silent) continue;
            std::string text = "HTTP/1.1 " + std::to_string(answer.status) +
                               " X\r\nContent-Type: application/json\r\n" + answer.headers;
            text += answer.watch ? "Connection: close\r\n"
                                 : "Content-Length: " + std::to_string(answer.body.size()) + "\r\n";
            peer.send(text + "\r\n" + answer.body);
            if (answer.watch) watches.push_back(peer.shared_from_this());
        }
    }

    std::function<Answer(const Request&)> answer_;
    std::map<std::weak_ptr<RawPeer>, std::size_t, std::owner_less<>> peers_;
    RawServer server_;
};

inline KubeClientOptions quick() {
    KubeClientOptions options;
    options.request_timeout = std::chrono::milliseconds{2'000};
    options.backoff = {
        .first = std::chrono::milliseconds{1}, .max = std::chrono::milliseconds{5}, .attempts_max = 3};
    options.random = [] { return 0.0; };
    return options;
}

}  // namespace dynaplan::net::testing
