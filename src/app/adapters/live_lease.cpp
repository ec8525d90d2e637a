#include "app/adapters/live_lease.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <ctime>
#include <optional>
#include <random>
#include <string>
#include <utility>

#include <unistd.h>

#include <spdlog/spdlog.h>
#include <boost/asio/steady_timer.hpp>

#include "app/adapters/kube_access.hpp"
#include "app/adapters/kube_pools.hpp"
#include "app/adapters/kube_start.hpp"
#include "connector/kube/lease_election.hpp"
#include "connector/kube/lease_history.hpp"
#include "connector/kube/lease_rights.hpp"

namespace dynaplan::app {

namespace {

using connector::LeaseElection;
using decision::CommitAnswer;
using decision::CommitResult;
using decision::ReadAnswer;
using decision::StoredState;
using std::chrono::milliseconds;

// Unlike the steady clock, this one also counts the time in which the machine was suspended.
TimePoint boot_time() {
    timespec time{};
    ::clock_gettime(CLOCK_BOOTTIME, &time);
    return TimePoint{std::chrono::seconds{time.tv_sec} + std::chrono::nanoseconds{time.tv_nsec}};
}

std::int64_t wall_ms() {
    return std::chrono::duration_cast<milliseconds>(std::chrono::system_clock::now().time_since_epoch())
        .count();
}

// The deployments of a process share one.
std::shared_ptr<connector::LeaseGroup> lease_group() {
    thread_local const auto group = std::make_shared<connector::LeaseGroup>();
    return group;
}

class LiveLeaseStore final : public LiveStore, private decision::DecisionStore {
public:
    LiveLeaseStore(boost::asio::io_context& io, net::KubeClient client, LeaseElection::Options options,
                   std::string denial, std::unique_ptr<LiveStore> local)
        : name_{"Lease " + options.address.name_space + '/' + options.address.name},
          denial_{std::move(denial)},
          local_{std::move(local)},
          client_{std::move(client)},
          group_{options.group},
          member_{group_->join([this] {
              if (callbacks_.on_lead) schedule();
          })},
          election_{std::move(options)},
          timer_{io},
          stop_timer_{io} {}
    ~LiveLeaseStore() override { group_->leave(member_); }
    LiveLeaseStore(const LiveLeaseStore&) = delete;
    LiveLeaseStore& operator=(const LiveLeaseStore&) = delete;

    decision::DecisionStore& store() override { return *this; }
    [[nodiscard]] std::string_view kind() const override { return local_->kind(); }
    [[nodiscard]] std::string reason() const override {
        if (status_ == Status::alone || local_->takes_nothing()) return local_->reason();
        if (!election_.problem().empty()) return name_ + ": " + election_.problem();
        if (!election_.other_holder().empty())
            return "the leader is " + election_.other_holder() + " (" + name_ + ')';
        return status_ == Status::standby && has_lock_ ? "waiting for the " + name_ : local_->reason();
    }
    [[nodiscard]] bool takes_nothing() const override {
        return local_->takes_nothing() || (status_ != Status::alone && !election_.problem().empty());
    }
    [[nodiscard]] bool may_act() const override {
        return status_ != Status::standby && status_ == current_status() && !advisory() && !stopping_;
    }
    [[nodiscard]] bool another_leads() const override {
        return status_ == Status::standby && (local_->another_leads() || !election_.other_holder().empty());
    }
    [[nodiscard]] bool hangs() const override { return local_->hangs(); }

    void share_schedules(const std::string& text) override {
        if (status_ == Status::alone) return local_->share_schedules(text);
        election_.share_schedules(text);
        schedule();
    }

    void start(StoreCallbacks callbacks) override {
        if (!denial_.empty())
            spdlog::warn("running without leader election, so run only 1 replica: {}", denial_);
        callbacks_ = std::move(callbacks);
        StoreCallbacks inner = callbacks_;
        inner.on_lead = [this](bool leads) {
            has_lock_ = leads;
            step();
        };
        inner.on_read = [this](const ReadAnswer& answer) { callbacks_.on_read(merged(answer)); };
        inner.on_commit = [this](const CommitAnswer& answer) { local_committed(answer); };
        inner.on_seen = [this](const StoredState& seen) { local_state_ = seen; };
        inner.on_schedules = [this](const std::string& text) {
            if (has_local_schedules()) callbacks_.on_schedules(text);
        };
        local_->start(std::move(inner));
        step();
    }

    // Only the leader of the local store competes for the Lease.
    void set_candidate(bool candidate) override { local_->set_candidate(candidate); }

    void stop(std::function<void()> done) override {
        static constexpr std::chrono::seconds release_timeout{2};
        stopping_ = true;
        on_stopped_ = std::move(done);
        stop_timer_.expires_after(release_timeout);
        stop_timer_.async_wait([this, alive = std::weak_ptr{alive_}](const boost::system::error_code& error) {
            if (error || alive.expired()) return;
            if (!election_.released())
                spdlog::warn("could not release the {} within {} s; the next leader waits until it expires",
                             name_, release_timeout.count());
            stop_local();
        });
        step();
    }

private:
    // `alone`: plans with the local store only, because the planner is advisory or may not use the Lease.
    enum class Status : std::uint8_t { standby, alone, elected };

    [[nodiscard]] bool advisory() const { return callbacks_.advisory && callbacks_.advisory(); }

    // Where a Lease is in use, only its copy counts, because the local one may be old.
    [[nodiscard]] bool has_local_schedules() const {
        return status_ == Status::alone ||
               (status_ == Status::standby && !denial_.empty() && election_.schedules().empty());
    }

    [[nodiscard]] Status current_status() const {
        if (!has_lock_) return Status::standby;
        if (advisory() || election_.runs_alone()) return Status::alone;
        return election_.leads(boot_time()) ? Status::elected : Status::standby;
    }

    std::optional<ReadAnswer> read() override {
        const auto answer = local_->store().read();
        if (!answer) return std::nullopt;
        return merged(*answer);
    }

    ReadAnswer merged(const ReadAnswer& answer) {
        if (!answer.state) return answer;
        local_state_ = *answer.state;
        if (status_ != Status::elected) return answer;
        election_.remember(connector::newest_decision(local_state_));
        state_ = connector::with_decision(local_state_, election_.newest());
        return {state_};
    }

    std::optional<CommitAnswer> commit(const decision::Transaction& transaction) override {
        if (status_ == Status::standby || status_ != current_status())
            return CommitAnswer{CommitResult::failed, 0, std::nullopt};
        if (status_ == Status::alone) return local_->store().commit(transaction);
        StoredState next = state_;
        if (!decision::apply(transaction, next)) return CommitAnswer{CommitResult::conflict, 0, state_};
        auto newest = connector::newest_decision(next);
        if (!newest) return CommitAnswer{CommitResult::failed, 0, std::nullopt};
        election_.publish(std::move(*newest));
        next_state_ = std::move(next);
        schedule();  // callbacks must not run inside the coordinator's call
        return std::nullopt;
    }

    void finish_publication() {
        if (!next_state_ || election_.publishing()) return;
        state_ = std::move(*next_state_);
        next_state_.reset();
        const decision::Transaction copy = connector::catch_up(local_state_, state_);
        copying_ = true;
        if (const auto answer = local_->store().commit(copy)) local_committed(*answer);
    }

    // A failed copy does not undo the decision. The next copy includes what is missing.
    void local_committed(const CommitAnswer& answer) {
        if (!std::exchange(copying_, false)) return callbacks_.on_commit(answer);
        if (answer.result == CommitResult::ok) {
            local_state_ = state_;
            local_state_.revision = answer.revision;
        } else if (answer.state) {
            local_state_ = *answer.state;
        }
        callbacks_.on_commit({CommitResult::ok, state_.revision, std::nullopt});
    }

    void step() {
        election_.set_candidate(has_lock_ && !advisory() && (!stopping_ || next_state_.has_value()));
        if (auto call = election_.poll(boot_time(), wall_ms())) send(std::move(*call));
        if (!has_local_schedules() && !stopping_) callbacks_.on_schedules(election_.schedules());
        update_status();
        finish_publication();
        if (another_leads() && !stopping_)
            callbacks_.on_seen(connector::with_decision(local_state_, election_.newest()));
        log_changes();
        if (stopping_ && election_.released()) return stop_local();
        schedule();
    }

    void send(wire::KubeCall call) {
        client_.call(std::move(call), [this](const net::KubeResult<std::string>& answer) {
            constexpr unsigned ok = 200;
            election_.answered(boot_time(), answer ? ok : answer.error().status,
                               answer ? *answer : answer.error().message);
            step();
        });
    }

    void schedule() {
        const TimePoint now = boot_time();
        const bool must_resign = stopping_ && !next_state_ && election_.leads(now);
        timer_.expires_after(must_resign ? milliseconds{0}
                                         : std::chrono::ceil<milliseconds>(election_.next_poll(now) - now));
        timer_.async_wait([this, alive = std::weak_ptr{alive_}](const boost::system::error_code& error) {
            if (!error && !alive.expired()) step();
        });
    }

    // Every change passes through standby, which makes the coordinator read the store again.
    void update_status() {
        const Status next = current_status();
        if (next == status_ && term_ == election_.term()) return;
        term_ = election_.term();
        if (std::exchange(status_, Status::standby) != Status::standby && !stopping_)
            callbacks_.on_lead(false);
        if (std::exchange(next_state_, std::nullopt))
            callbacks_.on_commit({CommitResult::unknown, 0, std::nullopt});
        if (next == Status::standby || stopping_) return;
        status_ = next;
        if (next == Status::elected) spdlog::info("acquired the {}", name_);
        callbacks_.on_lead(true);
    }

    void log_changes() {
        if (status_ == Status::alone) return;
        const std::string& problem = election_.problem();
        if (std::exchange(logged_problem_, problem) != problem && !problem.empty())
            spdlog::warn("{}: {}", name_, problem);
        const std::string holder = election_.other_holder();
        if (std::exchange(logged_holder_, holder) != holder && !holder.empty())
            spdlog::info("standby: {} holds the {}", holder, name_);
    }

    void stop_local() {
        stop_timer_.cancel();
        if (on_stopped_) local_->stop(std::exchange(on_stopped_, nullptr));
    }

    std::string name_;
    std::string denial_;
    std::unique_ptr<LiveStore> local_;
    net::KubeClient client_;
    std::shared_ptr<connector::LeaseGroup> group_;
    connector::LeaseGroup::Member member_;
    LeaseElection election_;
    StoreCallbacks callbacks_;
    Status status_ = Status::standby;  // as reported through on_lead
    std::uint64_t term_ = 0;
    StoredState local_state_;
    StoredState state_;                      // what the coordinator of an elected planner sees
    std::optional<StoredState> next_state_;  // while a commit waits for the Lease
    bool copying_ = false;                   // while that commit waits for the local store
    bool has_lock_ = false;
    bool stopping_ = false;
    std::function<void()> on_stopped_;
    std::string logged_problem_;
    std::string logged_holder_;
    boost::asio::steady_timer timer_;
    boost::asio::steady_timer stop_timer_;
    // Destroying a timer does not cancel a wait that has already expired.
    std::shared_ptr<const bool> alive_ = std::make_shared<const bool>(true);
};

// A prefill planner and a decode planner can share a graph, so each has its own Lease.
connector::LeaseAddress lease_address(const AppConfig& config, const wire::GraphAddress& graph) {
    const Mode mode = config.planner.mode;
    const bool one_role = mode == Mode::prefill || mode == Mode::decode;
    const std::string suffix = one_role ? '-' + std::string{to_string(mode)} : "";
    return {graph.name_space, config.kubernetes.lease_name.value_or(graph.name + "-dynaplan" + suffix)};
}

// A restarted container has the same pod name and pid, so the suffix is random.
std::string holder_identity(const AppConfig& config) {
    std::array<char, 256> host{};
    if (::gethostname(host.data(), host.size() - 1) != 0) host[0] = '?';
    return config.deployment.pod_name.value_or(host.data()) + '_' + std::to_string(std::random_device{}());
}

}  // namespace

Result<std::string> check_lease_rights(const AppConfig& config) {
    const KubernetesConfig& settings = config.kubernetes;
    const auto access = kube_access(settings, process_environment());
    if (!access) return tl::unexpected{access.error()};
    const wire::GraphAddress graph = graph_address(config, *access);
    auto denial = connector::lease_denial(*access, kube_start_options(settings), lease_address(config, graph),
                                          graph, {workload_names(config)});
    if (!denial) return failure("kubernetes: " + denial.error().message);
    if (!denial->empty() && settings.leader_election.value_or(false))
        return failure("kubernetes.leader_election: " + *denial);
    return denial;
}

Result<std::unique_ptr<LiveStore>> with_lease(boost::asio::io_context& io, const LoadedConfig& loaded,
                                              const std::string& denial, std::unique_ptr<LiveStore> local) {
    const AppConfig& config = loaded.config;
    const KubernetesConfig& settings = config.kubernetes;
    const auto access = kube_access(settings, process_environment());
    if (!access) return tl::unexpected{access.error()};
    net::KubeClientOptions options = kube_client_options(settings);
    // The election has its own retries, and one lost request must not use up the leader's time.
    options.request_timeout =
        std::min(options.request_timeout, std::chrono::ceil<milliseconds>(settings.lease_duration / 3));
    options.backoff.attempts_max = 1;
    auto client = net::KubeClient::create(io, *access, std::move(options));
    if (!client) return failure("kubernetes: " + client.error().message);
    LeaseElection::Options election{lease_address(config, graph_address(config, *access)),
                                    holder_identity(config), settings.lease_duration, !denial.empty()};
    election.may_extend = !loaded.origins.contains("kubernetes.lease_duration_s");
    election.group = lease_group();
    return std::unique_ptr<LiveStore>{std::make_unique<LiveLeaseStore>(
        io, std::move(*client), std::move(election), denial, std::move(local))};
}

}  // namespace dynaplan::app
