#include "bus/zmq/zmq_subscriber.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <zmq.hpp>

#include "bus/zmq/sub_socket.hpp"

namespace dynaplan::bus {

namespace {

// ZeroMQ gives a peer up for good that breaks the protocol or sends what is too large, and does not say so.
// When it means to try again it does say so, at once.
constexpr auto given_up_after = std::chrono::seconds{1};

}  // namespace

class ZmqSubscriber::Publishers : public std::enable_shared_from_this<Publishers> {
public:
    Publishers(boost::asio::io_context& io, zmq::context_t& context, ZmqOptions options, OnMessage on_message,
               OnLink on_link)
        : io_{io},
          context_{context},
          options_{std::move(options)},
          on_message_{std::move(on_message)},
          on_link_{std::move(on_link)} {}

    void open() {
        shared_ = SubSocket::open(io_, context_, options_, on_message_,
                                  [weak = weak_from_this()](const std::string& url, News news) {
                                      if (const auto self = weak.lock()) self->take_shared(url, news);
                                  });
    }
    // May be called from one of the callbacks.
    void close() {
        closed_ = true;
        shared_->close();
        for (auto& [url, publisher] : publishers_) {
            if (publisher.own) publisher.own->close();
        }
    }

    void connect(std::string_view key, const std::string& url) {
        shared_->hear();
        const auto [place, is_new] = publishers_.try_emplace(url, io_, ++last_number_);
        Publisher& publisher = place->second;
        if (publisher.own) publisher.own->hear();
        if (is_new) {
            try {
                begin(url, publisher);
            } catch (const zmq::error_t&) {
                publishers_.erase(place);
                throw;
            }
        } else if (publisher.up) {
            tell(url, publisher, true);
        } else if (!publisher.undecided) {  // somebody new may be there: no waiting for the next attempt
            SubSocket& socket = publisher.own ? *publisher.own : *shared_;
            socket.disconnect(url);
            socket.connect(url);
        }
        publisher.keys.emplace_back(key);
    }
    void disconnect(std::string_view key, const std::string& url) {
        shared_->hear();
        const auto place = publishers_.find(url);
        if (place == publishers_.end()) return;
        Publisher& publisher = place->second;
        std::erase(publisher.keys, key);
        if (!publisher.keys.empty()) return;
        if (publisher.own) {
            publisher.own->close();
        } else if (publisher.undecided) {
            return;  // take() or give_up() ends it
        } else {
            shared_->disconnect(url);
        }
        publishers_.erase(place);
    }

private:
    using News = SubSocket::News;

    struct Publisher {
        Publisher(boost::asio::io_context& io, std::uint64_t n) : number{n}, decision{io} {}
        std::uint64_t number;  // an address that comes again is another publisher
        std::vector<std::string> keys;
        bool up = false;
        std::shared_ptr<SubSocket> own;  // none: the shared one
        // Lost a moment ago: ZeroMQ may try again or have given it up.
        bool undecided = false;
        boost::asio::steady_timer decision;
    };

    void begin(const std::string& url, Publisher& publisher) {
        if (keeps_its_spelling(url) && !given_up_.contains(url)) return shared_->connect(url);
        // On a socket of its own there is no doubt whom news are of.
        auto own = SubSocket::open(io_, context_, options_, on_message_,
                                   [weak = weak_from_this(), url](const std::string&, News news) {
                                       if (const auto self = weak.lock()) self->take(url, news);
                                   });
        own->connect(url);
        if (publisher.own) publisher.own->close();
        publisher.own = std::move(own);
    }

    void take_shared(const std::string& url, News news) {
        if (!given_up_.contains(url)) return take(url, news);
        if (news != News::down)
            shared_->disconnect(url);  // it was only slow: there is another connection now
    }
    void take(const std::string& url, News news) {
        if (closed_) return;
        if (news == News::ended) return end();
        const auto place = publishers_.find(url);
        if (place == publishers_.end()) return;  // it has been disconnected since
        Publisher& publisher = place->second;
        if (news == News::down) {
            decide_later(url, publisher);
            return tell(url, publisher, false);
        }
        if (std::exchange(publisher.undecided, false)) publisher.decision.cancel();
        if (publisher.keys.empty()) {
            shared_->disconnect(url);
            publishers_.erase(place);
        } else if (news == News::up) {
            tell(url, publisher, true);
        }
    }
    void decide_later(const std::string& url, Publisher& publisher) {
        publisher.undecided = true;
        publisher.decision.expires_after(given_up_after);
        publisher.decision.async_wait([weak = weak_from_this(), url](const boost::system::error_code& error) {
            const auto self = weak.lock();
            if (!error && self && !self->closed_) self->give_up(url);
        });
    }
    // ZeroMQ has: it is connected by a new socket, and by the shared one never again, which still knows the
    // address, answers that it is connected, and would end another publisher's connection in its place.
    void give_up(const std::string& url) {
        shared_->hear();
        const auto place = publishers_.find(url);
        if (place == publishers_.end() || !place->second.undecided) return;
        Publisher& publisher = place->second;
        if (publisher.decision.expiry() > std::chrono::steady_clock::now()) return;  // it has begun anew
        given_up_.insert(url);
        if (publisher.keys.empty()) {
            publishers_.erase(place);
            return;
        }
        try {
            begin(url, publisher);
            publisher.undecided = false;
            if (options_.counts != nullptr) options_.counts->reject_publisher(url);
        } catch (const zmq::error_t&) {  // no more sockets, for now
            decide_later(url, publisher);
        }
    }

    // From the loop, whoever called: those who are told may connect, disconnect and close.
    void tell(const std::string& url, Publisher& publisher, bool up) {
        publisher.up = up;
        boost::asio::post(io_, [weak = weak_from_this(), url, number = publisher.number, up] {
            const auto self = weak.lock();
            if (!self) return;
            const auto place = self->publishers_.find(url);
            if (place == self->publishers_.end() || place->second.number != number) return;
            const std::vector<std::string> keys = place->second.keys;
            for (const std::string& key : keys) {
                if (!self->closed_) self->on_link_(key, up);
            }
        });
    }
    // The context has ended, and with it all sockets.
    void end() {
        for (auto& [url, publisher] : publishers_) tell(url, publisher, false);
    }

    boost::asio::io_context& io_;
    zmq::context_t& context_;
    ZmqOptions options_;
    OnMessage on_message_;
    OnLink on_link_;
    std::map<std::string, Publisher> publishers_;  // by address
    std::set<std::string> given_up_;               // addresses
    std::shared_ptr<SubSocket> shared_;
    std::uint64_t last_number_ = 0;
    bool closed_ = false;
};

Result<std::unique_ptr<ZmqSubscriber>> ZmqSubscriber::open(boost::asio::io_context& io,
                                                           zmq::context_t& context, const ZmqOptions& options,
                                                           OnMessage on_message, OnLink on_link) {
    auto publishers =
        std::make_shared<Publishers>(io, context, options, std::move(on_message), std::move(on_link));
    // cppzmq reports by exceptions; they end here.
    try {
        publishers->open();
    } catch (const zmq::error_t& e) {
        if (e.num() == EMFILE)
            return failure("failed to create a bus socket; raise the open file limit (ulimit -n)");
        return failure(std::string{"failed to create ZeroMQ socket: "} + e.what());
    }
    return std::unique_ptr<ZmqSubscriber>{new ZmqSubscriber{std::move(publishers)}};
}

ZmqSubscriber::~ZmqSubscriber() { publishers_->close(); }

Result<void> ZmqSubscriber::connect(std::string_view key, const std::string& url) {
    const auto wrong = [&](const std::string& what) {
        return failure("bus endpoint '" + url + "': " + what + "; expected tcp://HOST:PORT or ipc://PATH");
    };
    if (!url.starts_with("tcp://") && !url.starts_with("ipc://")) return wrong("unsupported scheme");
    try {
        publishers_->connect(key, url);
        return {};
    } catch (const zmq::error_t& e) {
        if (e.num() == EMFILE)
            return failure("bus endpoint '" + url +
                           "': failed to create a socket; raise the open file limit (ulimit -n)");
        return wrong(e.what());
    }
}

void ZmqSubscriber::disconnect(std::string_view key, const std::string& url) {
    publishers_->disconnect(key, url);
}

}  // namespace dynaplan::bus
