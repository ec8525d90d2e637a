#include "net/etcd/etcd_watch.hpp"

#include <optional>
#include <utility>

#include "net/http/watch_retry.hpp"

namespace dynaplan::net {

namespace asio = boost::asio;

class EtcdWatch::Impl : public WatchRetry<Impl> {
public:
    Impl(asio::io_context& loop, EtcdClient& client, EtcdWatchOptions options, std::function<double()> random,
         Callbacks callbacks)
        : WatchRetry{loop, options.backoff, std::move(random)},
          client_{client},
          options_{std::move(options)},
          callbacks_{std::move(callbacks)} {}

private:
    friend class WatchRetry<Impl>;

    void start_listing() {
        client_.list(options_.span, guarded<EtcdResult<EtcdListing>>([](Impl& self, auto listing) {
                         if (!listing) return self.broken(listing.error().message);
                         self.watch_from(std::move(*listing));
                     }));
    }

    void watch_from(EtcdListing listing) {
        const std::int64_t next = listing.revision + 1;
        listing_ = std::move(listing);
        EtcdClient::WatchCallbacks callbacks;
        callbacks.on_message = guarded<const EtcdWatchMessage&>(
            [](Impl& self, const EtcdWatchMessage& message) { self.on_message(message); });
        callbacks.on_end = guarded<std::string>([](Impl& self, std::string why) {
            self.watch_.reset();
            self.broken(why);
        });
        watch_ = client_.watch(options_.span, next, std::move(callbacks));
    }

    void on_message(const EtcdWatchMessage& message) {
        const auto round = current_round();
        if (message.created && !message.canceled && listing_) {
            stale = false;
            reset_backoff();
            relist_after(options_.relist_every);
            const EtcdListing listing = std::move(*listing_);
            listing_.reset();
            callbacks_.on_listing(listing);
            if (current_round() != round) return;
        }
        if (!message.events.empty() && !stale) {
            // A watch that catches up sends its events in parts, each with the store's newest revision in its
            // head: only the events tell how far they go.
            callbacks_.on_events(message.events.back().pair.mod_revision, message.events);
            if (current_round() != round) return;
        }
        if (!message.canceled) return;
        const std::string reason =
            !message.cancel_reason.empty() ? message.cancel_reason
            : message.compact_revision > 0
                ? "the store was compacted at revision " + std::to_string(message.compact_revision)
                : "no reason given";
        broken(client_.endpoint() + ": etcd cancelled the watch: " + reason);
    }

    void broken(const std::string& why) {
        retry_with_backoff();
        listing_.reset();
        callbacks_.on_stale(why);
    }

    void cancel_watch() {
        if (watch_) client_.cancel(*std::exchange(watch_, std::nullopt));
    }

    EtcdClient& client_;
    EtcdWatchOptions options_;
    Callbacks callbacks_;
    std::optional<EtcdClient::WatchId> watch_;
    std::optional<EtcdListing> listing_;  // until its watch stands
};

EtcdWatch::EtcdWatch(asio::io_context& loop, EtcdClient& client, EtcdWatchOptions options,
                     std::function<double()> random, Callbacks callbacks)
    : impl_{std::make_shared<Impl>(loop, client, std::move(options), std::move(random),
                                   std::move(callbacks))} {}

EtcdWatch::~EtcdWatch() { stop(); }

void EtcdWatch::start() { impl_->begin_round(); }
void EtcdWatch::stop() { impl_->stop(); }
bool EtcdWatch::stale() const { return impl_->stale; }

}  // namespace dynaplan::net
