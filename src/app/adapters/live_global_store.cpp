#include "app/adapters/live_global_store.hpp"

#include <chrono>
#include <utility>

#include <spdlog/spdlog.h>

#include "app/adapters/source_parts.hpp"
#include "connector/global/global_store.hpp"
#include "wire/plane/endpoint_name.hpp"

namespace dynaplan::app {

namespace {

class LiveGlobalStore final : public LiveStore {
public:
    LiveGlobalStore(std::unique_ptr<LiveStore> behind, std::string consent_of)
        : behind_{std::move(behind)}, consent_of_{std::move(consent_of)} {}

    Result<void> open(boost::asio::io_context& io, connector::GlobalStoreOptions options) {
        connector::GlobalStore::Callbacks callbacks;
        callbacks.on_commit = [this](const decision::CommitAnswer& answer) { callbacks_.on_commit(answer); };
        callbacks.on_carried_out = [this](DecisionId id) { callbacks_.on_carried_out(id); };
        callbacks.on_remark = [](const std::string& what) { spdlog::warn("global planner: {}", what); };
        callbacks.predicted_load = [this] { return callbacks_.predicted_load(); };
        callbacks.may_write = [this] { return behind_->may_act() && !behind_->takes_nothing(); };
        callbacks.wall_ms = [] {
            const auto now = std::chrono::system_clock::now().time_since_epoch();
            return static_cast<std::int64_t>(
                std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
        };
        auto store =
            connector::GlobalStore::open(io, behind_->store(), std::move(options), std::move(callbacks));
        if (!store) return tl::unexpected{store.error()};
        store_ = std::move(*store);
        return {};
    }

    decision::DecisionStore& store() override { return *store_; }
    [[nodiscard]] std::string_view kind() const override { return behind_->kind(); }
    [[nodiscard]] bool takes_nothing() const override { return behind_->takes_nothing(); }
    [[nodiscard]] std::string reason() const override {
        const std::string reason = behind_->reason();
        return !reason.empty() || store_->trouble().empty() ? reason : "global planner: " + store_->trouble();
    }
    [[nodiscard]] bool may_act() const override { return behind_->may_act(); }
    [[nodiscard]] bool another_leads() const override { return behind_->another_leads(); }
    [[nodiscard]] bool hangs() const override { return behind_->hangs(); }
    [[nodiscard]] bool stale() const override { return behind_->stale() || store_->stale(); }
    [[nodiscard]] std::uint64_t acknowledged_ahead() const override { return behind_->acknowledged_ahead(); }
    [[nodiscard]] std::map<std::string, std::uint64_t, std::less<>> consents() const override {
        return store_->verdicts();
    }
    // Not before: the first address in the log is the planner's own (serve.cpp).
    void start(StoreCallbacks callbacks) override {
        spdlog::info("decisions require approval from {}", consent_of_);
        callbacks_ = std::move(callbacks);
        StoreCallbacks passed = callbacks_;
        passed.on_read = [this](const decision::ReadAnswer& answer) {
            callbacks_.on_read(store_->seen(answer));
        };
        passed.on_commit = [this](const decision::CommitAnswer& answer) { store_->committed(answer); };
        behind_->start(std::move(passed));
    }
    void share_schedules(const std::string& text) override { behind_->share_schedules(text); }
    void set_candidate(bool candidate) override { behind_->set_candidate(candidate); }
    void follow_advisory() override { behind_->follow_advisory(); }
    [[nodiscard]] bool only_follows() const override { return behind_->only_follows(); }
    void stop(std::function<void()> done) override { behind_->stop(std::move(done)); }

private:
    std::unique_ptr<LiveStore> behind_;
    std::string consent_of_;
    StoreCallbacks callbacks_;
    std::unique_ptr<connector::GlobalStore> store_;
};

}  // namespace

std::vector<std::string> global_planner_problems(const AppConfig& config) {
    std::vector<std::string> problems;
    if (config.deployment.environment != DeployedBy::global_planner) return problems;
    if (!config.global_planner.url)
        problems.emplace_back(
            "global_planner.url: is required by environment global-planner, for example http://host:9086");
    if (!config.deployment.graph_name)
        problems.emplace_back(
            "DYN_PARENT_DGD_K8S_NAME: is not set; environment global-planner needs the graph's name");
    if (!config.deployment.pod_namespace)
        problems.emplace_back(
            "POD_NAMESPACE: is not set; environment global-planner needs the graph's namespace");
    return problems;
}

Result<std::unique_ptr<LiveStore>> put_behind_global_planner(boost::asio::io_context& io,
                                                             const AppConfig& config,
                                                             std::unique_ptr<LiveStore> store) {
    const DeploymentConfig& d = config.deployment;
    connector::GlobalStoreOptions options;
    options.url = config.global_planner.url.value_or("");
    options.token_file = config.global_planner.token_file.value_or("");
    options.caller = {d.dynamo_namespace, d.graph_name, d.pod_namespace};
    options.timeout = std::chrono::duration_cast<std::chrono::milliseconds>(config.global_planner.timeout);
    for (const Role role : all_roles) {
        if (const auto names = wire::backend_names(enum_word(d.backend), role, wire::Era::april))
            options.component_names[role] = std::string{names->service};
    }
    auto live = std::make_unique<LiveGlobalStore>(
        std::move(store),
        global::endpoint_name(d.global_planner_namespace.value_or("")) + " at " + options.url);
    if (auto opened = live->open(io, std::move(options)); !opened)
        return failure("global_planner.url: " + opened.error().message);
    return std::unique_ptr<LiveStore>{std::move(live)};
}

}  // namespace dynaplan::app
