// Runs the libcurl transfers of one io_context through libcurl's multi-socket interface.
//
// libcurl's sockets are in an epoll instance of their own, which the io_context watches while a transfer
// runs.
#pragma once

#include <curl/curl.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <memory>

namespace dynaplan::net {

class CurlLoop final : public boost::asio::io_context::service {
public:
    static inline boost::asio::io_context::id id;
    explicit CurlLoop(boost::asio::io_context&);

    // `done` is called from the loop, just before the transfer is removed. Like libcurl's own callbacks, it
    // must not add or remove a transfer.
    void add(CURL* transfer, std::function<void(CURLcode)> done);
    // Ignores a transfer that has ended.
    void remove(CURL* transfer);

private:
    static int on_socket(CURL*, curl_socket_t, int what, void* self, void*);
    static int on_timer(CURLM*, long delay_ms, void* self);
    void arm(curl_socket_t);
    void act(curl_socket_t, int events);
    void serve_ready_sockets();
    void watch();
    void shutdown() override;

    boost::asio::posix::stream_descriptor sockets_;
    boost::asio::steady_timer timer_;
    std::map<CURL*, std::function<void(CURLcode)>> running_;
    std::map<curl_socket_t, int> wanted_;  // what libcurl waits for
    std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi_{nullptr, curl_multi_cleanup};
    bool watching_ = false;
};

}  // namespace dynaplan::net
