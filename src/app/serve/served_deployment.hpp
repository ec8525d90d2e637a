// One deployment as `serve` plans it: its planner with store, journal, sources, traffic and API, on a loop
// that it may share with others. A process has one, or several (app/serve/serve_budget.hpp).
//
// The loop's thread. Order of the calls: open(), listen_at(), open_sources(), start(); at the end quiet(),
// stop_store(), and after the loop has ended finish().
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <spdlog/common.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>

#include "app/adapters/kube_start.hpp"
#include "app/adapters/live_kubernetes.hpp"
#include "app/adapters/live_scale_requests.hpp"
#include "app/adapters/live_sources.hpp"
#include "app/adapters/live_store.hpp"
#include "app/adapters/live_traffic.hpp"
#include "app/config/config_load.hpp"
#include "app/serve/serve_clock.hpp"
#include "app/serve/serve_journal.hpp"
#include "app/usage/decision_notes.hpp"
#include "app/usage/usage_meter.hpp"
#include "app/watch/decision_lines.hpp"
#include "app/watch/run_watch.hpp"
#include "app/watch/serve_metrics.hpp"
#include "net/http/access.hpp"
#include "port/bus_counts.hpp"
#include "runtime/api/api.hpp"
#include "runtime/condition_watch.hpp"
#include "runtime/fleet_events.hpp"
#include "runtime/news.hpp"
#include "runtime/service.hpp"
#include "traffic/ticker.hpp"

namespace dynaplan::app {

class NodePlanner;

struct Handover {
    PlannerConfig given;                       // by the file or the annotations
    PlannerConfig in_force;                    // with the changes over HTTP
    std::shared_ptr<const LedgerFile> ledger;  // which may have hours that are not on disk
};

class ServedDeployment {
public:
    struct Parts {
        boost::asio::io_context& io;
        std::shared_ptr<zmq::context_t> zmq;
        boost::asio::thread_pool& studies;        // long work of predictors
        boost::asio::thread_pool& texts;          // of metrics: longer than the loop may stand still
        net::Access& access;                      // who may change something
        std::function<std::uint64_t()> too_slow;  // clients of the process that listened and did not read
        boost::asio::thread_pool& ledgers;        // one thread
        // Why the file is not in force for the named deployment; empty if it is.
        std::function<std::string(const std::string&)> config_problem;
        // Of the watches and the models that do not run.
        std::function<std::vector<std::string>()> discovery_warnings;
        // From the record of the named model. Without a name, of the whole configuration file.
        std::function<explain::Conditions(const std::string&)> record_conditions;
        NodePlanner& nodes;
    };
    // `name` belongs to each entry of the log; empty where there is one deployment.
    ServedDeployment(std::string name, const LoadedConfig& loaded, const Parts&);

    // Everything that can be refused is refused here and in open_sources(), before the first decision. Fails
    // with what is wrong. `facts`: of environment kubernetes; they are part of the configuration already.
    // `lease_denial`: from check_lease().
    Result<void> open(RestoredPlanner restored, const GraphFacts& facts, const std::string& lease_denial);
    // The address that is really served, for the state.
    void listen_at(const std::string& address) { around_.listen = address; }
    Result<void> open_sources();
    // Strives for the store and begins to plan.
    void start();
    // Enters or leaves the leader election.
    void set_candidate(bool candidate);
    // After each call that fed the core. Empty: nobody asks.
    std::function<void()> on_change;
    // What its shared budgets have to say. May be empty.
    std::function<explain::Conditions()> budget_conditions;
    // The most that the budgets of its types and its namespace could give it. May be empty.
    std::function<std::optional<Gpus>()> most_by_quotas;

    // Sets what may change while running and differs from ours now; what cannot be is told in the log.
    // With `edited_from`, changes over HTTP stay unless the edit has their fields, or conflicts with them.
    Result<void> reload(LoadedConfig, std::optional<LoadedConfig> edited_from);
    // `given`: the configuration that it runs with, apart from changes over HTTP.
    [[nodiscard]] Handover handover(LoadedConfig given);
    // Begins a pause, or ends it. `done` gets a warning, which may be empty. It runs by quiet() at the
    // latest.
    using PauseDone = std::function<void(const Result<std::string>&)>;
    void set_pause(const std::optional<wire::Pause>&, PauseDone done);
    // The same for a pause of all models: an earlier pause stays, and scaling stops until both have ended.
    void add_pause(const wire::Pause&, PauseDone done);
    [[nodiscard]] bool paused();
    // What is wrong with it, the worst first.
    [[nodiscard]] explain::Conditions conditions();
    // Its share of the journals' space follows the number of deployments.
    void resize_journal(const JournalConfig&);
    // Runs a task on the loop, from any thread, unless this object is gone by then.
    [[nodiscard]] std::function<void(std::function<void()>)> poster();
    // It was added to a running process, and has not been ready yet.
    bool added_late = false;

    void prepare_to_end() {
        if (sources_) sources_->prepare_to_end();
    }
    // Before quiet(), where the loop goes on and must not wait for the threads of sources, or for the disk.
    // stop_store() then also closes the journal.
    void end_sources_in_the_background() {
        loop_goes_on_ = true;
        if (sources_) sources_->end_in_the_background();
    }
    // Sources and timers end; nothing is decided any more.
    void quiet();
    void stop_store(std::function<void()> done);
    [[nodiscard]] bool store_hangs() const { return store_->hangs(); }
    // Begins the last report, for all deployments before the first is waited for.
    void begin_to_finish();
    // Waits for what is written.
    void close_journal(std::chrono::steady_clock::time_point until);
    // So that a successor can open it. The loop waits for one sync, unless stop_store() has closed it.
    void release_journal() { close_journal(std::chrono::steady_clock::now() + std::chrono::seconds{1}); }
    void finish_report(std::chrono::steady_clock::time_point until) { watch_->finish(until); }
    void finish_ledger(std::chrono::steady_clock::time_point until);

    [[nodiscard]] const std::string& name() const { return name_; }
    // Without `deployments`, the name of its model.
    [[nodiscard]] std::string display_name() const;
    // Of a pool, or of a role without pools. A setting overrides what the pods say.
    [[nodiscard]] cluster::GpuTypes gpu_types(Role, const std::string& pool) const;
    [[nodiscard]] const runtime::Surroundings& around() const { return around_; }
    [[nodiscard]] UsageMeter& meter() { return *meter_; }
    [[nodiscard]] const AppConfig& config() const { return config_; }
    [[nodiscard]] const GraphFacts& facts() const { return facts_; }
    [[nodiscard]] runtime::Service& service() { return *service_; }
    [[nodiscard]] LiveKubernetes* kubernetes() { return kubernetes_.get(); }  // may be null
    [[nodiscard]] runtime::Api& api() { return *api_; }
    // Valid until the loop's next task.
    [[nodiscard]] MetricSources metric_sources();

private:
    [[nodiscard]] port::Journal& journal();
    [[nodiscard]] runtime::ScaleRequests* scale_requests() {
        return scale_requests_ ? &scale_requests_->requests() : nullptr;
    }
    Result<void> open_api();
    void metrics(std::function<void(RunWatch::Text)> done);
    void await_journal(std::chrono::steady_clock::time_point until, std::function<void()> done);
    void lead(bool leads);
    void study(Series, std::string state);
    void after_change();
    void arm();
    void say(spdlog::level::level_enum level, std::string_view text) const;
    Result<void> reconfigure(const PlannerConfig& wanted);
    void each_second();
    void measure_usage();
    void start_pauses();
    void refresh_pauses();
    Result<void> store_pause(const std::optional<wire::Pause>&);
    Result<std::string> settle_pause(const std::optional<wire::Pause>&, const Result<void>& annotated);
    [[nodiscard]] std::string remaining_pause();
    void fail_pause_calls();
    void announce_conditions();
    void announce_changes();
    void set_schedules(const std::vector<schedule::Entry>&);

    // Members stand in the order in which they start; they end in the reverse order.
    std::string name_;
    LoadedConfig loaded_;
    const AppConfig& config_;
    Parts parts_;
    std::optional<ServeClock> clock_;
    std::unique_ptr<LiveStore> store_;
    GraphFacts facts_;
    std::unique_ptr<LiveKubernetes> kubernetes_;  // null: somebody else carries decisions out
    port::NullJournal no_journal_;
    port::BusCounts bus_counts_;
    runtime::Surroundings around_;
    runtime::DiscoveryView discovery_;  // as the last scrape saw it
    std::optional<runtime::Service> service_;
    std::unique_ptr<observe::JournalFolder> folder_;
    std::optional<runtime::News> news_;
    std::optional<runtime::ConditionWatch> condition_watch_;
    DecisionLines decision_lines_;
    DecisionNotes decision_notes_;
    std::int64_t begun_wall_ms_ = 0;
    std::optional<TimePoint> restored_at_;  // empty after a start without a stored state
    bool logged_decision_ = false;
    std::optional<RunWatch> watch_;
    std::unique_ptr<LiveScaleRequests> scale_requests_;  // null: other planners are not answered
    std::optional<runtime::Api> api_;
    std::optional<UsageMeter> meter_;
    std::future<void> ledger_written_;  // from quiet() on
    std::list<PauseDone> pause_calls_;  // that wait for the API server
    std::optional<wire::Pause> told_pause_;
    runtime::FleetWarnings told_conditions_;
    explain::Conditions conditions_;  // as of the last second
    runtime::StepTimes scrapes_;
    std::unique_ptr<LiveSources> sources_;
    LiveTraffic traffic_;
    boost::asio::steady_timer wake_;
    std::optional<traffic::Ticker> schedule_ticker_;
    std::optional<TimePoint> armed_;
    std::set<Series> studied_;  // now, beside the loop
    bool advisory_ = false;     // as the store was last told
    bool leads_ = false;
    bool running_ = false;
    bool stopping_ = false;
    bool loop_goes_on_ = false;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

// The state of the last life, or a new planner that knows the traffic of the past.
Result<RestoredPlanner> prepare_planner(const AppConfig&);

}  // namespace dynaplan::app
