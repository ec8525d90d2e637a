#include "app/serve/serve.hpp"

#include <csignal>

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <malloc.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <unistd.h>

#include <spdlog/spdlog.h>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/thread_pool.hpp>

#include "app/adapters/kube_start.hpp"
#include "app/input/runtime_trace.hpp"
#include "app/serve/deployment_routes.hpp"
#include "app/serve/live_http.hpp"
#include "app/serve/model_reconciler.hpp"
#include "app/serve/models_json.hpp"
#include "app/serve/node_planner.hpp"
#include "app/serve/serve_budget.hpp"
#include "app/serve/serve_folders.hpp"
#include "app/serve/served_deployment.hpp"
#include "app/version.hpp"
#include "app/watch/live_log.hpp"

namespace dynaplan::app {

namespace {

// Of SIGTERM to the end five seconds are promised; the rest is for the store and the journal.
constexpr std::chrono::milliseconds http_stop_bound{2000};
constexpr std::chrono::milliseconds stop_bound{4300};
constexpr std::chrono::milliseconds last_moments{500};
// A checkpoint takes megabytes for a moment. Memory that the system gives anew each time comes page by page,
// which would hold the loop up for tens of milliseconds: so up to this much is kept.
constexpr int kept_free_bytes = 32 << 20;

// Who reads metrics waits for decisions, never the other way round.
void step_back() {
    constexpr int niceness = 10;
    (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), niceness);  // of this thread only
}

void end_now(int) { ::_exit(0); }

// Ends the process then, whatever its threads wait for: the address of a name, a disk.
void end_at_the_latest(std::chrono::steady_clock::time_point at) {
    using std::chrono::microseconds;
    constexpr microseconds least{100'000};
    const auto left =
        std::max(std::chrono::duration_cast<microseconds>(at - std::chrono::steady_clock::now()), least);
    itimerval timer{};
    timer.it_value.tv_sec = static_cast<time_t>(left.count() / 1'000'000);
    timer.it_value.tv_usec = static_cast<suseconds_t>(left.count() % 1'000'000);
    std::signal(SIGALRM, end_now);
    ::setitimer(ITIMER_REAL, &timer, nullptr);
}

// The process around one deployment, or several. Members stand in the order in which they start; they end in
// the reverse order.
class Program {
public:
    Program(const LoadedDeployments& loaded, const ConfigRequest& request, Refusals refused,
            ServeOptions options)
        : loaded_{loaded},
          options_{std::move(options)},
          request_{request},
          refused_{std::move(refused)},
          signals_{io_, SIGTERM, SIGINT, SIGHUP} {}

    // Everything that can be refused is refused here, before the first decision.
    Result<void> open(std::vector<RestoredPlanner> restored, const std::vector<GraphFacts>& facts) {
        auto access = open_access(first().config);
        if (!access) return tl::unexpected{access.error()};
        access_.emplace(std::move(*access));
        for (std::size_t i = 0; i < restored.size(); ++i) {
            const auto& share = loaded_.list[i].share;
            deployments_.push_back(
                std::make_unique<ServedDeployment>(share ? share->name : "", loaded_.list[i], parts()));
            const auto denial = check_lease(loaded_.list[i].config);
            if (!denial) return named(i, denial.error());
            if (auto opened = deployments_.back()->open(std::move(restored[i]), facts[i], *denial); !opened)
                return named(i, opened.error());
        }
        for (const auto& deployment : deployments_) open_updates(*deployment);
        if (auto opened = open_http(); !opened) return opened;
        for (std::size_t i = 0; i < deployments_.size(); ++i) {
            deployments_[i]->listen_at(http_->address());
            if (auto opened = deployments_[i]->open_sources(); !opened) return named(i, opened.error());
        }
        const auto models_start = [this] {
            const auto starts = [](const auto& entry) { return entry.second.state == ModelState::starting; };
            return (labels_ && models_.records().empty()) || !models_.unread_namespaces().empty() ||
                   std::ranges::any_of(models_.records(), starts);
        };
        if (auto started = nodes_.start(request_.environment, models_start); !started) return started;
        if (!loaded_.defaults) return {};
        auto labels = LabelWatch::open(io_, loaded_.defaults->loaded.config, request_.environment);
        if (!labels) return tl::unexpected{labels.error()};
        labels_ = std::move(*labels);
        return {};
    }

    // `given`: as the file gave it.
    void run(const LoadedDeployments& given) {
        await_signal();
        boost::asio::post(texts_, step_back);
        const PlannerConfig& planner = first().config.planner;
        if (budget_) {
            spdlog::info("starting dynaplan {} ({} deployment{}); GPU allocation: http://{}/v1/deployments",
                         program_version, deployments_.size(), deployments_.size() == 1 ? "" : "s",
                         http_->address());
        } else {
            spdlog::info("starting dynaplan {} (mode {}, preset {}); decisions, state and metrics: http://{}",
                         program_version, to_string(planner.mode),
                         planner.preset == Preset::dynamo ? "dynamo" : "dynaplan", http_->address());
        }
        // The first address in the log is the planner's own: scripts go by it.
        for (const auto& deployment : deployments_) deployment->start();
        const std::string home =
            labels_ ? labels_->home() : first().config.deployment.pod_namespace.value_or("default");
        reconciler_.emplace(
            ModelReconciler::Parts{io_, models_, deployments_, budget_ ? &*budget_ : nullptr,
                                   std::bind_front(&Program::open_late, this), options_.last_good,
                                   labels_.get(), loaded_.several() || options_.watch_config},
            DesiredModelReader::Start{request_, given.list, refused_, given.defaults, home, given.document});
        if (!options_.start_problem.empty()) reconciler_->reload_all();
        io_.run();
        for (const auto& deployment : deployments_) deployment->begin_to_finish();
        for (const auto& deployment : deployments_) deployment->close_journal(end_by_);
        for (const auto& deployment : deployments_) deployment->finish_ledger(end_by_);
        for (const auto& deployment : deployments_) deployment->finish_report(end_by_);
        nodes_.finish(end_by_);
        reconciler_->finish(end_by_);
        if (budget_) budget_->finish();
        spdlog::info("stopped");
    }

    // Of the five seconds something is left for threads that do not end.
    [[nodiscard]] std::chrono::steady_clock::time_point end_by() const { return end_by_ + last_moments; }

private:
    [[nodiscard]] const LoadedConfig& first() const { return loaded_.first(); }

    [[nodiscard]] tl::unexpected<Error> named(std::size_t deployment, const Error& error) const {
        const std::string& name = deployments_[deployment]->name();
        return failure((name.empty() ? "" : name + ": ") + error.message);
    }

    [[nodiscard]] ServedDeployment::Parts parts() {
        return {io_,
                zmq_,
                studies_,
                texts_,
                *access_,
                [this] { return http_ ? http_->too_slow() : 0; },
                ledgers_,
                std::bind_front(&Program::config_problem, this),
                std::bind_front(&Program::discovery_warnings, this),
                std::bind_front(&Program::record_conditions, this),
                nodes_};
    }

    [[nodiscard]] std::vector<std::string> discovery_warnings() const {
        if (!labels_) return {};
        std::vector<std::string> lines = labels_->problems();
        std::ranges::move(label_warnings(models_), std::back_inserter(lines));
        return lines;
    }

    [[nodiscard]] explain::Conditions record_conditions(const std::string& name) const {
        explain::Conditions found = config_conditions(models_, config_problem(name));
        if (const ModelRecord* record = models_.find(name))
            std::ranges::move(conditions_of(*record), std::back_inserter(found));
        return found;
    }

    // Without a name, of any deployment.
    [[nodiscard]] std::string config_problem(const std::string& name) const {
        const std::string problem = models_.config_problem(name);
        const bool adds_start =
            problem.find("requires a restart") != std::string::npos && !options_.start_problem.empty();
        return adds_start ? problem + ", and " + options_.start_problem : problem;
    }

    Result<std::unique_ptr<ServedDeployment>> open_late(const LoadedConfig& loaded, RestoredPlanner restored,
                                                        const GraphFacts& facts,
                                                        const std::string& lease_denial) {
        auto deployment = std::make_unique<ServedDeployment>(name_of(loaded), loaded, parts());
        auto opened = deployment->open(std::move(restored), facts, lease_denial);
        if (opened) opened = deployment->open_sources();
        if (!opened) return tl::unexpected{opened.error()};
        open_updates(*deployment);
        deployment->listen_at(http_->address());
        http_->set_deployments(deployments_.size() + 1);
        return deployment;
    }

    void open_updates(ServedDeployment& deployment) {
        const HttpConfig& http = first().config.http;
        if (!http.enable_runtime_reconfiguration) return;
        if (!traces_) traces_.emplace(1);
        using Done = std::function<void(runtime::ConfigUpdates::Windows)>;
        deployment.api().enable_updates(
            [this, post = deployment.poster(), folder = http.runtime_warmup_trace_dir](
                const std::string& path, const PlannerConfig& config, const Done& done) {
                boost::asio::post(*traces_, [this, post, folder, path, config, done] {
                    post([this, done, windows = read_runtime_trace(folder, path, config)] {
                        if (!stopping_) done(windows);
                    });
                });
            });
    }

    Result<void> open_http() {
        LiveHttp::Handles handles;
        if (loaded_.several()) {
            budget_.emplace(io_, deployments_);
            if (auto opened = budget_->open(loaded_); !opened) return opened;
            const std::optional<DeploymentShare>& share = first().share;
            routes_.emplace(parts(), deployments_, *budget_, models_,
                            share ? share->journal_dir : std::nullopt);
            handles = routes_->handles();
        } else {
            const auto handle = [this](auto method) {
                return [this, method](net::HttpRequest request, net::Reply reply) {
                    if (deployments_.empty())
                        return reply.answer(net::error_response(503, "the planner is restarting; try again"));
                    (deployments_.front()->api().*method)(std::move(request), std::move(reply));
                };
            };
            handles = {handle(&runtime::Api::handle), handle(&runtime::Api::handle_health),
                       handle(&runtime::Api::handle_dashboard), handle(&runtime::Api::handle_system)};
        }
        handles.leads = [this] {
            return std::ranges::all_of(deployments_,
                                       [](const auto& one) { return one->service().leading(); });
        };
        auto opened = LiveHttp::open(io_, first(), *access_, std::move(handles));
        if (!opened) return tl::unexpected{opened.error()};
        http_ = std::move(*opened);
        http_->set_deployments(std::max<std::size_t>(deployments_.size(), 1));
        return {};
    }

    void await_signal() {
        signals_.async_wait([this](const boost::system::error_code& error, int signal) {
            if (error) return;
            if (signal == SIGHUP) {
                if (reconciler_) reconciler_->reload_all();
                await_signal();
            } else {
                stop(signal);
            }
        });
    }

    // Sources first, then the clients, then the stores, which finish what is under way.
    void stop(int signal) {
        spdlog::info("received signal {}; shutting down", signal);
        stopping_ = true;
        end_by_ = std::chrono::steady_clock::now() + stop_bound;
        end_at_the_latest(end_by());

        if (reconciler_) reconciler_->quiet();
        if (budget_) budget_->quiet();
        nodes_.quiet();
        for (const auto& deployment : deployments_) deployment->prepare_to_end();
        for (const auto& deployment : deployments_) deployment->quiet();
        http_->stop(http_stop_bound, [this] {
            if (deployments_.empty()) io_.stop();
            const auto left = std::make_shared<std::size_t>(deployments_.size());
            for (const auto& deployment : deployments_) {
                deployment->stop_store([this, left] {
                    if (--*left == 0) io_.stop();
                });
            }
        });
    }

    const LoadedDeployments& loaded_;
    ServeOptions options_;

    ConfigRequest request_;
    Refusals refused_;  // at the start
    ModelTable models_{first().share.value_or(DeploymentShare{})};
    boost::asio::io_context io_{1};
    std::shared_ptr<zmq::context_t> zmq_ = zmq_context();
    std::optional<net::Access> access_;
    std::vector<std::unique_ptr<ServedDeployment>> deployments_;
    std::optional<ServeBudget> budget_;  // only where there are several
    std::optional<DeploymentRoutes> routes_;
    std::unique_ptr<LiveHttp> http_;
    std::chrono::steady_clock::time_point end_by_{};
    bool stopping_ = false;
    boost::asio::thread_pool studies_{1};  // a study takes up to half a second
    boost::asio::thread_pool texts_{1};
    boost::asio::thread_pool ledgers_{1};
    std::optional<boost::asio::thread_pool> traces_;  // reads warm-up traces
    NodePlanner nodes_{io_, ledgers_, deployments_, loaded_.defaults ? loaded_.defaults->loaded : first()};
    std::unique_ptr<LabelWatch> labels_;
    std::optional<ModelReconciler> reconciler_;
    boost::asio::signal_set signals_;
};

}  // namespace

int serve(const LoadedDeployments& given, const ConfigRequest& request, const Refusals& refused,
          const ServeOptions& options) {
    constexpr int wrong_usage = 2;
    // Both would end the program where it only has to note an error of write(): a log that nobody reads any
    // more, and a limit on the size of files, which for journal and store is a full disk like another.
    std::signal(SIGPIPE, SIG_IGN);
    std::signal(SIGXFSZ, SIG_IGN);
    // Until there is something to end in order. As the first process of a container nobody else does it.
    std::signal(SIGTERM, end_now);
    LoadedDeployments loaded = given;
    log_to_stderr(loaded.first().config.log);
    std::vector<GraphFacts> facts;
    if (const int code = read_deployments(loaded, request.environment, facts, !options.may_fall_back);
        code != 0)
        return code;
    for (LoadedConfig& one : loaded.list) drop_unwritable_defaults(one);
    if (loaded.defaults) drop_unwritable_defaults(loaded.defaults->loaded);
    ::mallopt(M_MMAP_THRESHOLD, kept_free_bytes);
    ::mallopt(M_TRIM_THRESHOLD, kept_free_bytes);
    std::vector<RestoredPlanner> planners;
    for (const LoadedConfig& one : loaded.list) {
        auto planner = prepare_planner(one.config);
        if (!planner) {
            spdlog::error("{}{}", one.share ? one.share->name + ": " : "", planner.error().message);
            return wrong_usage;
        }
        planners.push_back(std::move(*planner));
    }
    Program program{loaded, request, refused, options};
    if (const auto opened = program.open(std::move(planners), facts); !opened) {
        spdlog::error("{}", opened.error().message);
        return 1;
    }
    LoadedDeployments listed = given;
    for (std::size_t i = 0; i < listed.list.size(); ++i)
        listed.list[i].workload_gpus = loaded.list[i].workload_gpus;
    program.run(listed);
    // All is written.
    end_at_the_latest(std::min(program.end_by(), std::chrono::steady_clock::now() + last_moments));
    return 0;
}

}  // namespace dynaplan::app
