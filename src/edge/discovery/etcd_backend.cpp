#include "discovery/etcd_backend.hpp"

#include <algorithm>
#include <utility>

namespace dynaplan::discovery {

EtcdBackend::EtcdBackend(boost::asio::io_context& io, net::EtcdClient& client, EtcdBackendOptions options,
                         Roster& roster)
    : io_{io}, client_{client}, options_{std::move(options)}, roster_{roster} {
    scope_changed();
    for (const auto& entry : watched_) entry->trouble = client.endpoint() + ": etcd has not responded yet";
    state_.reason = "discovery: " + watched_.front()->trouble;
}

void EtcdBackend::scope_changed() {
    std::vector<std::string> prefixes = roster_.scope().watch_prefixes();
    std::erase_if(watched_,
                  [&](const auto& entry) { return std::ranges::count(prefixes, entry->prefix) == 0; });
    for (const auto& entry : watched_) std::erase(prefixes, entry->prefix);
    for (std::string& prefix : prefixes) {
        Watched& entry = *watched_.emplace_back(std::make_unique<Watched>());
        entry.prefix = std::move(prefix);
        net::EtcdWatchOptions watch_options{net::etcd_prefix(entry.prefix), options_.backoff,
                                            options_.relist_every};
        net::EtcdWatch::Callbacks callbacks;
        callbacks.on_listing = [this, &entry](const net::EtcdListing& listing) {
            take_listing(entry, listing);
        };
        callbacks.on_events = [this](std::int64_t, const std::vector<net::EtcdEvent>& events) {
            take_events(events);
        };
        callbacks.on_stale = [this, &entry](const std::string& why) {
            ++breaks_;
            entry.trouble = why;
            tell_state();
        };
        entry.watch = std::make_unique<net::EtcdWatch>(io_, client_, std::move(watch_options),
                                                       options_.random, std::move(callbacks));
        entry.watch->start();
    }
}

void EtcdBackend::take_listing(Watched& entry, const net::EtcdListing& listing) {
    std::vector<KeyValue> pairs;
    pairs.reserve(listing.pairs.size());
    for (const net::EtcdPair& pair : listing.pairs) pairs.push_back({pair.key, pair.value});
    roster_.replace_all(entry.prefix, pairs);
    entry.listed = true;
    entry.trouble.clear();
    tell_state();
    const PerRole<std::int64_t> found = roster_.state().workers;
    if (state_.complete && found.prefill + found.decode == 0) look_next_door();
}

// Not by replace_all(): our own namespace has been listed, and watched since.
void EtcdBackend::look_next_door() {
    const std::string cards = std::string{to_string(wire::Bucket::model_cards)} + '/';
    const auto take = [this,
                       alive = std::weak_ptr{alive_}](const net::EtcdResult<net::EtcdListing>& listing) {
        if (alive.expired() || !listing) return;
        for (const net::EtcdPair& pair : listing->pairs) {
            const auto covers = [&](const auto& entry) { return pair.key.starts_with(entry->prefix); };
            if (std::ranges::none_of(watched_, covers)) roster_.put(pair.key, pair.value);
        }
    };
    client_.list(net::etcd_prefix(cards), take);
}

void EtcdBackend::take_events(const std::vector<net::EtcdEvent>& events) {
    for (const net::EtcdEvent& event : events) {
        if (event.deleted) {
            roster_.remove(event.pair.key);
        } else {
            roster_.put(event.pair.key, event.pair.value);
        }
    }
}

void EtcdBackend::tell_state() {
    SourceState now;
    now.complete = std::all_of(watched_.begin(), watched_.end(), [](const auto& w) { return w->listed; });
    const auto stale =
        std::find_if(watched_.begin(), watched_.end(), [](const auto& w) { return !w->trouble.empty(); });
    now.stale = stale != watched_.end();
    if (now.stale) now.reason = "discovery: " + (*stale)->trouble;
    if (now == state_) return;
    state_ = now;
    if (options_.on_state) options_.on_state(now);
}

}  // namespace dynaplan::discovery
