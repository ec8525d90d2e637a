#include "net/http/curl_loop.hpp"

#include <sys/epoll.h>

#include <array>
#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

#include "core/assert.hpp"

namespace dynaplan::net {

CurlLoop::CurlLoop(boost::asio::io_context& io)
    : service{io}, sockets_{io, ::epoll_create1(EPOLL_CLOEXEC)}, timer_{io} {
    static const CURLcode initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
    multi_.reset(curl_multi_init());
    DYNAPLAN_ASSERT(initialized == CURLE_OK && multi_);
    curl_multi_setopt(multi_.get(), CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(multi_.get(), CURLMOPT_SOCKETDATA, this);
    curl_multi_setopt(multi_.get(), CURLMOPT_TIMERFUNCTION, on_timer);
    curl_multi_setopt(multi_.get(), CURLMOPT_TIMERDATA, this);
}

void CurlLoop::add(CURL* transfer, std::function<void(CURLcode)> done) {
    running_.emplace(transfer, std::move(done));
    const CURLMcode added = curl_multi_add_handle(multi_.get(), transfer);
    DYNAPLAN_ASSERT(added == CURLM_OK);
}

void CurlLoop::remove(CURL* transfer) {
    if (running_.erase(transfer) == 0) return;
    curl_multi_remove_handle(multi_.get(), transfer);
    boost::system::error_code ignored;
    if (running_.empty() && watching_) sockets_.cancel(ignored);
}

// libcurl may have closed a socket before it asks for its removal, and another thread may have got the
// number. So a socket is never taken out of the epoll instance: it reports once, and leaves when it is
// closed.
int CurlLoop::on_socket(CURL*, curl_socket_t socket, int what, void* self, void*) {
    auto* loop = static_cast<CurlLoop*>(self);
    if (what == CURL_POLL_REMOVE) {
        loop->wanted_.erase(socket);
    } else {
        loop->wanted_[socket] = what;
        loop->arm(socket);
    }
    return 0;
}

void CurlLoop::arm(curl_socket_t socket) {
    const auto wanted = wanted_.find(socket);
    if (wanted == wanted_.end()) return;
    epoll_event event{.events = EPOLLONESHOT, .data = {.fd = socket}};
    if ((wanted->second & CURL_POLL_IN) != 0) event.events |= EPOLLIN;
    if ((wanted->second & CURL_POLL_OUT) != 0) event.events |= EPOLLOUT;
    // If this fails, the transfer times out. An error for libcurl would end all transfers.
    if (::epoll_ctl(sockets_.native_handle(), EPOLL_CTL_MOD, socket, &event) != 0 && errno == ENOENT)
        ::epoll_ctl(sockets_.native_handle(), EPOLL_CTL_ADD, socket, &event);
}

int CurlLoop::on_timer(CURLM*, long delay_ms, void* self) {
    auto* loop = static_cast<CurlLoop*>(self);
    loop->timer_.cancel();
    // Each transfer starts with a delay of 0, which needs no system timer.
    if (delay_ms == 0)
        boost::asio::post(loop->get_io_context(), [loop] { loop->act(CURL_SOCKET_TIMEOUT, 0); });
    if (delay_ms <= 0) return 0;
    loop->timer_.expires_after(std::chrono::milliseconds{delay_ms});
    loop->timer_.async_wait([loop](const boost::system::error_code& error) {
        if (!error) loop->act(CURL_SOCKET_TIMEOUT, 0);
    });
    return 0;
}

void CurlLoop::act(curl_socket_t socket, int events) {
    int unused = 0;
    curl_multi_socket_action(multi_.get(), socket, events, &unused);
    while (const CURLMsg* ended = curl_multi_info_read(multi_.get(), &unused)) {
        running_.at(ended->easy_handle)(ended->data.result);
        remove(ended->easy_handle);
    }
    watch();
}

// A step of a TLS handshake takes milliseconds, and hundreds can be ready at once. Those that are left go
// first in the next turn, because epoll hands its sockets out in rotation.
void CurlLoop::serve_ready_sockets() {
    constexpr std::chrono::milliseconds time_slice{5};
    const auto until = std::chrono::steady_clock::now() + time_slice;
    std::array<epoll_event, 4> ready{};
    const auto most = static_cast<int>(ready.size());
    for (int count = most; count == most && std::chrono::steady_clock::now() < until;) {
        count = ::epoll_wait(sockets_.native_handle(), ready.data(), most, 0);
        for (int i = 0; i < count; ++i) {
            const epoll_event event = ready[static_cast<std::size_t>(i)];
            if (!wanted_.contains(event.data.fd)) continue;
            // After an error, libcurl reads on: it then finds the cause, or the rest of the response.
            act(event.data.fd, (event.events != EPOLLOUT ? CURL_CSELECT_IN : 0) |
                                   (event.events != EPOLLIN ? CURL_CSELECT_OUT : 0));
            arm(event.data.fd);
        }
    }
}

void CurlLoop::watch() {
    if (running_.empty() || std::exchange(watching_, true)) return;
    sockets_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                        [this](const boost::system::error_code&) {
                            serve_ready_sockets();
                            watching_ = false;
                            watch();
                        });
}

// Handlers that the io_context destroys after this may still own transfers.
void CurlLoop::shutdown() {
    curl_multi_setopt(multi_.get(), CURLMOPT_TIMERFUNCTION, curl_multi_timer_callback{});
}

}  // namespace dynaplan::net
