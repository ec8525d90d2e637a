#include "app/adapters/live_store.hpp"

#include <chrono>
#include <utility>

#include <spdlog/spdlog.h>
#include <boost/asio/steady_timer.hpp>

#include "app/adapters/live_etcd.hpp"
#include "app/adapters/live_global_store.hpp"
#include "app/adapters/live_lease.hpp"
#include "connector/file/file_store_thread.hpp"
#include "decision/memory_store.hpp"

namespace dynaplan::app {

namespace {

// Forgets everything at the end; nobody else can write to it.
class LiveMemoryStore final : public LiveStore {
public:
    decision::DecisionStore& store() override { return store_; }
    [[nodiscard]] std::string_view kind() const override { return "memory"; }
    [[nodiscard]] std::string reason() const override { return {}; }
    [[nodiscard]] bool takes_nothing() const override { return false; }
    void start(StoreCallbacks callbacks) override {
        on_lead_ = std::move(callbacks.on_lead);
        on_lead_(true);
    }
    [[nodiscard]] bool hangs() const override { return false; }
    void set_candidate(bool candidate) override { on_lead_(candidate); }
    void stop(std::function<void()> done) override { done(); }

private:
    decision::MemoryStore store_;
    std::function<void(bool)> on_lead_;
};

// The lock on the folder is what makes a leader: who does not have it asks again every second, and who has it
// looks as often whether it is still there.
class LiveFileStore final : public LiveStore {
public:
    LiveFileStore(boost::asio::io_context& io, std::string folder)
        : store_{io, {.folder = std::move(folder), .disk = nullptr}, store_callbacks()}, retry_{io} {}

    decision::DecisionStore& store() override { return store_; }
    [[nodiscard]] std::string_view kind() const override { return "file"; }
    [[nodiscard]] std::string reason() const override {
        return reason_.empty() || store_.hangs() ? store_.trouble() : reason_;
    }
    [[nodiscard]] bool takes_nothing() const override {
        return store_.hangs() || (!another_leads_ && !reason().empty());
    }
    [[nodiscard]] bool may_act() const override { return leads_; }
    [[nodiscard]] bool another_leads() const override { return another_leads_; }
    [[nodiscard]] bool hangs() const override { return store_.hangs(); }
    void share_schedules(const std::string& text) override { store_.put_schedules(text); }
    void start(StoreCallbacks callbacks) override {
        callbacks_ = std::move(callbacks);
        strive();
    }
    void set_candidate(bool candidate) override {
        candidate_ = candidate;
        if (candidate) return;
        if (std::exchange(leads_, false)) callbacks_.on_lead(false);
        store_.release(release_bound, [] {});  // also a lock that a look is taking now
    }
    void stop(std::function<void()> done) override {
        stopping_ = true;
        retry_.cancel();
        store_.release(release_bound, std::move(done));
    }

private:
    connector::FileStoreThread::Callbacks store_callbacks() {
        return {[this](const decision::ReadAnswer& answer) { callbacks_.on_read(answer); },
                [this](const decision::CommitAnswer& answer) { callbacks_.on_commit(answer); },
                [](const std::string& remark) { spdlog::warn("decisions: {}", remark); }};
    }
    void strive() {
        if (!candidate_) return strive_later();
        store_.look(
            [this](const connector::FileStoreThread::Look& look) {
                if (stopping_) return;
                if (candidate_) found(look);
                strive_later();
            },
            callbacks_.advisory && callbacks_.advisory());
    }
    void strive_later() {
        constexpr std::chrono::seconds again{1};
        retry_.expires_after(again);
        retry_.async_wait([this](const boost::system::error_code& error) {
            if (!error && !stopping_) strive();
        });
    }
    void found(const connector::FileStoreThread::Look& look) {
        if (look.reason != reason_ && !look.reason.empty()) {
            if (look.others) {
                spdlog::warn("standby: {}", look.reason);
            } else {
                spdlog::error("standby: {}; repair it, or set decisions.path to a writable directory",
                              look.reason);
            }
        }
        reason_ = look.reason;
        another_leads_ = look.others;
        if (leads_ && (!look.held || look.taken)) {  // given up, deleted or replaced
            spdlog::warn("decisions: {}", look.lost);
            leads_ = false;
            callbacks_.on_lead(false);
        }
        callbacks_.on_schedules(look.schedules);
        if (look.taken) {
            spdlog::info("storing decisions in {}", store_.path());
            leads_ = true;
            callbacks_.on_lead(true);
        }
        if (look.seen) callbacks_.on_seen(*look.seen);
        if (look.held) say_trouble();
    }
    void say_trouble() {
        const std::string trouble = store_.trouble();
        if (trouble == trouble_said_) return;
        if (trouble.empty()) spdlog::info("decisions: {} is writable again", store_.path());
        if (!trouble.empty()) spdlog::warn("decisions: {}", trouble);
        trouble_said_ = trouble;
    }

    static constexpr std::chrono::milliseconds release_bound{1000};

    StoreCallbacks callbacks_;
    std::string reason_ = "not read yet";
    std::string trouble_said_;
    bool candidate_ = true;
    bool leads_ = false;
    bool another_leads_ = false;
    bool stopping_ = false;
    connector::FileStoreThread store_;
    boost::asio::steady_timer retry_;
};

Result<std::unique_ptr<LiveStore>> make_plain_store(boost::asio::io_context& io, const AppConfig& config,
                                                    const std::string& identity) {
    switch (config.decisions.store) {
        case StoreKind::memory: return std::make_unique<LiveMemoryStore>();
        case StoreKind::file: return std::make_unique<LiveFileStore>(io, config.decisions.path);
        case StoreKind::etcd: break;
    }
    return make_etcd_store(io, config, identity);
}

bool uses_lease(const AppConfig& config) {
    return config.deployment.environment == DeployedBy::kubernetes &&
           config.decisions.store != StoreKind::etcd && config.kubernetes.leader_election.value_or(true);
}

}  // namespace

Result<std::string> check_lease(const AppConfig& config) {
    return uses_lease(config) ? check_lease_rights(config) : std::string{};
}

Result<std::unique_ptr<LiveStore>> make_store(boost::asio::io_context& io, const LoadedConfig& loaded,
                                              const std::string& identity, const std::string& lease_denial) {
    const AppConfig& config = loaded.config;
    auto store = make_plain_store(io, config, identity);
    if (!store) return store;
    if (uses_lease(config)) return with_lease(io, loaded, lease_denial, std::move(*store));
    if (config.kubernetes.leader_election.value_or(false)) {
        spdlog::warn(
            "kubernetes.leader_election has no effect: a Lease is used only with environment kubernetes and "
            "the file or memory store");
    }
    if (config.deployment.environment != DeployedBy::global_planner) return store;
    return put_behind_global_planner(io, config, std::move(*store));
}

}  // namespace dynaplan::app
