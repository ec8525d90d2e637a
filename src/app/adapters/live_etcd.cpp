#include "app/adapters/live_etcd.hpp"

#include <chrono>
#include <utility>

#include <spdlog/spdlog.h>

#include "app/adapters/etcd_access.hpp"
#include "app/adapters/jitter.hpp"
#include "connector/etcd/etcd_leader.hpp"
#include "connector/etcd/etcd_store.hpp"
#include "net/etcd/etcd_client.hpp"

namespace dynaplan::app {

namespace {

// The lease is given back at a stop, so that the next one need not wait for its end.
constexpr std::chrono::milliseconds release_bound{1000};

// An advisory planner takes no part in the election. It plans alone, on a store that is empty and takes
// nothing.
class LiveEtcdStore final : public LiveStore, private decision::DecisionStore {
public:
    LiveEtcdStore(boost::asio::io_context& io, net::EtcdClient client, const AppConfig& config,
                  const std::string& identity)
        : client_{std::move(client)},
          leader_{io, client_, leader_options(config, identity), random_part, leader_callbacks()},
          store_{io, client_, store_options(config), random_part, store_callbacks()} {}

    decision::DecisionStore& store() override { return *this; }
    [[nodiscard]] std::string_view kind() const override { return "etcd"; }
    [[nodiscard]] std::string reason() const override {
        if (!watch_trouble_.empty()) return watch_trouble_;
        if (alone_) return {};
        if (!leads_) {
            if (!leader_trouble_.empty()) return leader_trouble_;
            return leader_.holder().empty() ? "no leader yet" : "the leader is " + leader_.holder();
        }
        return store_.trouble();
    }
    [[nodiscard]] bool takes_nothing() const override {
        return !alone_ && (!leader_trouble_.empty() || (!leads_ && !watch_trouble_.empty()));
    }
    [[nodiscard]] bool may_act() const override { return leads_; }
    [[nodiscard]] bool another_leads() const override {
        return !alone_ && !leads_ && !leader_.holder().empty();
    }
    [[nodiscard]] bool only_follows() const override { return alone_; }
    [[nodiscard]] bool hangs() const override { return false; }
    [[nodiscard]] bool stale() const override { return store_.stale(); }
    [[nodiscard]] std::uint64_t acknowledged_ahead() const override {
        return store_.future_acknowledgements();
    }
    void share_schedules(const std::string& text) override {
        if (!alone_) store_.put_schedules(text);
    }
    void start(StoreCallbacks callbacks) override {
        callbacks_ = std::move(callbacks);
        store_.start();
        leader_.start();
        follow_advisory();
    }
    void set_candidate(bool candidate) override {
        candidate_ = candidate;
        leader_.set_candidate(candidate_ && !alone_);
    }
    // Every change passes through standby, which makes the coordinator read the store again.
    void follow_advisory() override {
        const bool advises = callbacks_.advisory();
        if (advises == alone_ || stopping_) return;
        leader_.set_candidate(candidate_ && !advises);
        alone_ = advises;
        callbacks_.on_lead(alone_);
        if (!alone_) callbacks_.on_seen(seen_);
    }
    void stop(std::function<void()> done) override {
        stopping_ = true;
        leader_.release(release_bound, std::move(done));
    }

private:
    std::optional<decision::ReadAnswer> read() override {
        return alone_ ? decision::ReadAnswer{decision::StoredState{}} : store_.read();
    }
    std::optional<decision::CommitAnswer> commit(const decision::Transaction& transaction) override {
        if (alone_) return decision::CommitAnswer{decision::CommitResult::failed, 0, std::nullopt};
        return store_.commit(transaction);
    }

    static connector::EtcdLeaderOptions leader_options(const AppConfig& config, const std::string& identity) {
        connector::EtcdLeaderOptions options;
        options.name_space = config.deployment.dynamo_namespace;
        options.identity = identity;
        options.ttl = std::chrono::seconds{static_cast<std::int64_t>(config.etcd.lease_ttl.count())};
        return options;
    }
    connector::EtcdStoreOptions store_options(const AppConfig& config) {
        connector::EtcdStoreOptions options;
        options.name_space = config.deployment.dynamo_namespace;
        options.fence = [this] { return leader_.fence(); };
        if (config.decisions.attach_lease) options.lease = [this] { return leader_.lease(); };
        return options;
    }

    connector::EtcdLeader::Callbacks leader_callbacks() {
        connector::EtcdLeader::Callbacks callbacks;
        callbacks.on_lead = [this](bool leads, const std::string&) {
            leads_ = leads;
            if (leads) leader_trouble_.clear();  // else it says why
            if (!stopping_) callbacks_.on_lead(leads);
        };
        callbacks.on_trouble = [this](const std::string& what) {
            if (!what.empty() && what != leader_trouble_) spdlog::warn("decisions: {}", what);
            leader_trouble_ = what;
        };
        return callbacks;
    }
    connector::EtcdStore::Callbacks store_callbacks() {
        connector::EtcdStore::Callbacks callbacks;
        callbacks.on_read = [this](const decision::ReadAnswer& answer) {
            remark();
            callbacks_.on_schedules(store_.schedules());
            callbacks_.on_read(alone_ ? decision::ReadAnswer{decision::StoredState{}} : answer);
        };
        callbacks.on_commit = [this](const decision::CommitAnswer& answer) {
            remark();
            callbacks_.on_commit(answer);
        };
        callbacks.on_observed = [this](const decision::StoredState& state) {
            remark();
            callbacks_.on_schedules(store_.schedules());
            seen_ = state;
            if (!alone_) callbacks_.on_seen(state);
        };
        callbacks.on_watch = [this](const std::string& why) {
            if (why != watch_trouble_ && !why.empty()) spdlog::warn("decisions: {}", why);
            if (why.empty() && !watch_trouble_.empty())
                spdlog::info("decisions: the store is available again");
            watch_trouble_ = why;
        };
        callbacks.on_fenced = [this] { leader_.deposed(); };
        return callbacks;
    }
    void remark() {
        for (const std::string& line : store_.take_remarks()) spdlog::warn("decisions: {}", line);
    }

    net::EtcdClient client_;
    StoreCallbacks callbacks_;
    std::string watch_trouble_;
    std::string leader_trouble_;
    decision::StoredState seen_;
    bool candidate_ = true;
    bool alone_ = false;
    bool leads_ = false;
    bool stopping_ = false;
    connector::EtcdLeader leader_;
    connector::EtcdStore store_;
};

}  // namespace

Result<std::unique_ptr<LiveStore>> make_etcd_store(boost::asio::io_context& io, const AppConfig& config,
                                                   const std::string& identity) {
    auto client = net::EtcdClient::create(io, etcd_options(config));
    if (!client) return failure("etcd: " + client.error().message);
    return std::unique_ptr<LiveStore>{
        std::make_unique<LiveEtcdStore>(io, std::move(*client), config, identity)};
}

}  // namespace dynaplan::app
