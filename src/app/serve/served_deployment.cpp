#include "app/serve/served_deployment.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include <unistd.h>

#include <spdlog/spdlog.h>
#include <boost/asio/post.hpp>

#include "app/config/config_workloads.hpp"
#include "app/input/warm_up.hpp"
#include "app/models/model_version.hpp"
#include "app/serve/node_planner.hpp"
#include "app/serve/operator_routes.hpp"
#include "app/usage/usage_rates.hpp"
#include "app/version.hpp"
#include "app/watch/live_log.hpp"
#include "core/role_name.hpp"
#include "observe/report_page.hpp"

namespace dynaplan::app {

namespace {

// What another process has written into the store of a planner that leads, for the log; empty where `seen` is
// what was known.
std::string foreign_change(Mode mode, const decision::StoredState& known, const decision::StoredState& seen) {
    const auto text = [mode](const decision::StoredState& s) {
        const auto count = [](const std::optional<Replicas>& n) {
            return n ? std::to_string(n->count()) : "unset";
        };
        const RoleName decode{s.prefill ? Mode::disagg : mode, Role::decode};
        return "decision " + (s.current ? std::to_string(*s.current) : "unset") +
               (decode.mode == Mode::agg ? "" : ", prefill " + count(s.prefill)) + ", " + decode.replicas() +
               ' ' + count(s.decode);
    };
    const bool same =
        known.revision == seen.revision && known.prefill == seen.prefill && known.decode == seen.decode;
    if (same) return {};
    return "another process has written to the store: " + text(seen) + " (before: " + text(known) +
           "); using the stored values";
}

// The last forecast, as a global planner is told it; empty while there is none.
std::optional<PredictedLoad> predicted_load(const runtime::TickValues& found) {
    if (!found.predicted_num_req) return std::nullopt;
    return PredictedLoad{*found.predicted_num_req, found.predicted_isl.value_or(0.0),
                         found.predicted_osl.value_or(0.0)};
}

// Who holds the store, as others read it.
std::string identity() {
    std::array<char, 256> host{};
    if (::gethostname(host.data(), host.size() - 1) != 0) host[0] = '?';
    return std::string{host.data()} + " pid " + std::to_string(::getpid());
}

}  // namespace

ServedDeployment::ServedDeployment(std::string name, const LoadedConfig& loaded, const Parts& parts)
    : name_{std::move(name)}, loaded_{loaded}, config_{loaded_.config}, parts_{parts}, wake_{parts.io} {}

void ServedDeployment::say(spdlog::level::level_enum level, std::string_view text) const {
    log_of(name_, level, text);
}

std::function<void(std::function<void()>)> ServedDeployment::poster() {
    return [&io = parts_.io, alive = std::weak_ptr{alive_}](std::function<void()> task) {
        boost::asio::post(io, [alive, task = std::move(task)] {
            if (!alive.expired()) task();
        });
    };
}

port::Journal& ServedDeployment::journal() {
    if (folder_) return *folder_;
    return no_journal_;
}

Result<void> ServedDeployment::open(RestoredPlanner restored, const GraphFacts& facts,
                                    const std::string& lease_denial) {
    clock_.emplace(restored.at);
    auto store = make_store(parts_.io, loaded_, identity(), lease_denial);
    if (!store) return tl::unexpected{store.error()};
    store_ = std::move(*store);
    facts_ = facts;
    const auto log = [this](bool warning, const std::string& line) {
        say(warning ? spdlog::level::warn : spdlog::level::info, line);
    };
    if (facts_) {
        auto fleet = LiveKubernetes::open(parts_.io, config_, *facts_, process_environment(), *store_, log);
        if (!fleet) return tl::unexpected{fleet.error()};
        kubernetes_ = std::move(*fleet);
        around_.fleet = [this] { return kubernetes_->view(); };
    }
    decision::DecisionStore& decisions = kubernetes_ ? kubernetes_->store() : store_->store();
    const TimePoint begun = clock_->now();
    begun_wall_ms_ = clock_->wall_ms();
    if (restored.at > TimePoint{}) restored_at_ = begun;
    restored.planner.resume(begun);
    service_.emplace(std::move(restored.planner), config_.decisions.coordinator(),
                     runtime::Service::Parts{*clock_, decisions, bus_counts_});
    news_.emplace(*service_, bus_counts_);
    auto opened = open_journal(loaded_, *service_, poster());
    if (!opened) return failure("journal.dir: " + opened.error().message);
    folder_ = std::move(*opened);
    watch_.emplace(loaded_, RunWatch::Parts{journal(), service_->planner(), poster(), begun,
                                            [this] { return around_.discovery().model; }});
    service_->write_to(*watch_);
    const auto to_disk = [&ledgers = parts_.ledgers](std::function<void()> task) {
        boost::asio::post(ledgers, std::move(task));
    };
    meter_.emplace(config_.journal.dir ? std::optional{ledger_path_of(*config_.journal.dir)} : std::nullopt,
                   UsageMeter::Parts{to_disk, poster(), log});
    meter_->state_baseline(config_.price.baseline, config_.planner.mode);
    if (kubernetes_) {
        meter_->state_namespace(kubernetes_->fleet().address().name_space);
        service_->choose_removals = [this](const ScaleTo& scale) {
            return parts_.nodes.choose(*this, scale);
        };
    }
    return open_api();
}

Result<void> ServedDeployment::open_api() {
    auto requests = LiveScaleRequests::open(parts_.io, config_, [this] { return service_->now(); });
    if (!requests) return tl::unexpected{requests.error()};
    scale_requests_ = std::move(*requests);
    around_.store = store_->kind();
    around_.token_needed = parts_.access.token_needed();
    around_.discovery = [this] { return sources_ ? sources_->discovery() : runtime::DiscoveryView{}; };
    service_->store_reason = [this] { return store_->reason(); };
    service_->another_leads = [this] { return store_->another_leads(); };
    service_->store_takes_nothing = [this] { return store_->takes_nothing(); };
    api_.emplace(runtime::Api::Parts{
        *service_, parts_.access, around_, bus_counts_, journal(),
        [this](std::function<void(RunWatch::Text)> done) { metrics(std::move(done)); },
        [this](std::function<void(RunWatch::Text)> done) { watch_->run_data(std::move(done)); },
        [] { return observe::dashboard_page(); },
        [this](const std::string& change) {
            say(spdlog::level::info, "configuration changed over HTTP: " + change);
        },
        scale_requests(), config_.deployment.dynamo_namespace});
    condition_watch_.emplace(*service_, around_);
    around_.conditions = [this] { return conditions(); };
    OperatorScope scope{parts_.io, parts_.ledgers, parts_.texts, [this] { return std::vector{this}; }};
    if (!loaded_.share) scope.nodes = &parts_.nodes;
    add_operator_routes(std::bind_front(&runtime::Api::add_route, &*api_), scope);
    api_->accept_lease_token(name_.empty() ? "default" : name_);
    return {};
}

Result<void> ServedDeployment::open_sources() {
    SourceOptions options;
    options.follow_transport = follows_transport(loaded_);
    options.gets_pods = kubernetes_ && scales_workloads(config_);
    if (options.gets_pods)
        options.on_engine_states = std::bind_front(&LiveKubernetes::set_engine_states, kubernetes_.get());
    if (facts_) options.other_generations = facts_->other_generations;
    options.on_bus = [this](const std::string& bus) { around_.bus = bus; };
    auto sources =
        LiveSources::open(parts_.io, parts_.zmq, config_, *service_, bus_counts_, std::move(options));
    if (!sources) return tl::unexpected{sources.error()};
    sources_ = std::move(*sources);
    LoadedConfig as_labelled = loaded_;
    if (facts_) as_labelled.config.deployment.dynamo_namespace = facts_->runtime_name_space;
    auto traffic = open_traffic(
        parts_.io, as_labelled,
        {*clock_, *service_, sources_->roster(), facts_ ? facts_->frontend_service : std::nullopt});
    if (!traffic) return tl::unexpected{traffic.error()};
    traffic_ = std::move(*traffic);
    auto async = LiveAsync::open(parts_.io, config_, *service_);
    if (!async) return tl::unexpected{async.error()};
    traffic_.async = std::move(*async);
    around_.frontend = [this] { return traffic_.frontend ? traffic_.frontend() : runtime::FrontendView{}; };
    around_.gateway = [this] { return traffic_.gateway ? traffic_.gateway() : runtime::FrontendView{}; };
    if (traffic_.push)
        api_->accept_gateway_figures([this](const wire::GatewayFigures& figures) {
            if (traffic_.push) traffic_.push(figures);
        });
    service_->take_traffic_from(traffic_.source.get());
    return {};
}

void ServedDeployment::start() {
    StoreCallbacks callbacks;
    callbacks.on_lead = [this](bool leads) { lead(leads); };
    callbacks.on_read = [this](const decision::ReadAnswer& answer) { service_->store_read(answer); };
    callbacks.on_commit = [this](const decision::CommitAnswer& answer) { service_->store_committed(answer); };
    callbacks.on_seen = [this](const decision::StoredState& seen) {
        const decision::Coordinator& ours = service_->coordinator();
        const std::string change =
            ours.restored() ? foreign_change(service_->planner().config().mode, ours.known(), seen) : "";
        if (!change.empty()) say(spdlog::level::warn, "decisions: " + change);
        service_->store_seen(seen);
    };
    callbacks.on_schedules = [this](const std::string& text) {
        api_->schedules().learn(text, store_->only_follows());
        if (running_) refresh_pauses();
    };
    api_->schedules().share = [this](const std::string& text) { store_->share_schedules(text); };
    callbacks.on_carried_out = [this](DecisionId id) {
        service_->complete(id, [](const decision::Settlement&) {});
    };
    callbacks.predicted_load = [this] { return predicted_load(service_->found()); };
    callbacks.advisory = [this] { return service_->planner().config().advisory; };
    advisory_ = callbacks.advisory();
    store_->start(std::move(callbacks));
    service_->store_is_stale = [this] { return store_->stale(); };
    service_->on_change = [this] { after_change(); };
    service_->study_apart = [this](Series series, std::string state) { study(series, std::move(state)); };
    parts_.nodes.set_prices(config_.price);
    service_->start(leads_);
    running_ = true;
    start_pauses();
    if (kubernetes_)
        kubernetes_->start(
            *service_, [this](const std::vector<std::string>& names) { sources_->set_namespaces(names); },
            [this](const port::ModelPods& pods) { sources_->set_pods(pods); });
    if (!changes_between(api_->pauses().configured(), config_.planner).empty())
        (void)reconfigure(config_.planner);
    set_schedules(config_.schedules);
    api_->pauses().refresh();
    schedule_ticker_.emplace(parts_.io, std::chrono::seconds{1}, [this] { each_second(); });
    arm();
    say_source(traffic_.source.get());
}

void ServedDeployment::each_second() {
    api_->schedules().refresh();
    refresh_pauses();
    announce_changes();
    announce_conditions();
    measure_usage();
}

void ServedDeployment::measure_usage() {
    const Seconds wall = Millis{static_cast<double>(clock_->wall_ms())};
    const auto holding = [this](Role role, const std::string& pool) {
        return kubernetes_ ? kubernetes_->fleet().holding(role, pool) : std::nullopt;
    };
    const auto type_of = [this](Role role, const std::string& pool) { return gpu_types(role, pool).next; };
    const auto on_nodes = [this](Role role, const std::string& pool) {
        return parts_.nodes.gpus_on_nodes({display_name(), role, pool});
    };
    std::optional<ledger::Rates> rates =
        rates_of(*service_, config_.price, holding, config_.pools, type_of, restored_at_, on_nodes);
    // The limit that a shared budget grants follows the planner's own wishes, so it binds no baseline.
    const std::optional<DeploymentShare>& share = loaded_.share;
    const std::int64_t budget =
        share ? share->own_most_gpus.value_or(share->most_gpus) : service_->planner().config().max_gpu_budget;
    if (rates && budget >= 0) ledger::apply_gpu_budget(*rates, static_cast<double>(budget));
    if (const auto most = most_by_quotas ? most_by_quotas() : std::nullopt; rates && most)
        ledger::apply_gpu_budget(*rates, static_cast<double>(most->count()));
    if (rates && api_->pauses().current()) rates->control = backtest::Control::operator_order;
    meter_->observe({seconds_of(clock_->now()), wall.count()}, rates, service_->leading());
}

cluster::GpuTypes ServedDeployment::gpu_types(Role role, const std::string& pool) const {
    std::optional<std::string> type = config_.gpu_type;
    if (role == Role::prefill && config_.prefill_gpu_type) type = config_.prefill_gpu_type;
    for (const PoolPlace& place : config_.pools) {
        if (place.name == pool && place.gpu_type) type = place.gpu_type;
    }
    if (type || !kubernetes_) return {type.value_or(""), {}};
    return kubernetes_->fleet().gpu_types(role, pool);
}

std::string ServedDeployment::display_name() const {
    if (!name_.empty()) return name_;
    const std::string model = config_.deployment.model_name.value_or(around_.discovery().model);
    return model.empty() ? "default" : model;
}

MetricSources ServedDeployment::metric_sources() {
    discovery_ = around_.discovery();
    return MetricSources{*service_,
                         bus_counts_,
                         discovery_,
                         journal(),
                         *watch_,
                         scrapes_,
                         api_->waiting(),
                         api_->listening(),
                         parts_.too_slow(),
                         store_->acknowledged_ahead(),
                         store_->consents(),
                         scale_requests(),
                         kubernetes_.get(),
                         &*meter_,
                         paused(),
                         api_->pauses().current(),
                         parts_.config_problem(name_).empty(),
                         traffic_.async ? std::optional{traffic_.async->saturation()} : std::nullopt,
                         conditions_};
}

// Counted on the loop, written as text beside it: that takes several times as long.
void ServedDeployment::metrics(std::function<void(RunWatch::Text)> done) {
    const TimePoint begun = clock_->now();
    const auto values = std::make_shared<Metrics>();
    values->add("", metric_sources());
    if (!loaded_.share) values->add_nodes(parts_.nodes.meter());
    boost::asio::post(parts_.texts, [this, post = poster(), done = std::move(done), values] {
        const auto text = std::make_shared<const std::string>(values->text());
        post([this, done, text] {
            const TimePoint made = clock_->now();
            done(text);
            scrapes_.add(clock_->now() - made);
        });
    });
    scrapes_.add(clock_->now() - begun);
}

void ServedDeployment::lead(bool leads) {
    leads_ = leads;
    if (!running_) return;  // the service will be started so
    say(spdlog::level::info, leads ? "acquired leadership" : "lost leadership; now a standby");
    service_->lead(leads);
}

void ServedDeployment::set_candidate(bool candidate) {
    if (!running_ || stopping_) return;
    if (leads_ && !candidate)
        say(spdlog::level::info,
            "handing over: another process leads other deployments of the shared budget");
    store_->set_candidate(candidate);
}

// On the pool's thread; nothing of it is of use once the loop has ended.
// One at a time of each series: what is asked for meanwhile is asked for again by the next tick.
void ServedDeployment::study(Series series, std::string state) {
    if (!studied_.insert(series).second) return;
    boost::asio::post(parts_.studies, [this, post = poster(), series, state = std::move(state),
                                       config = service_->planner().config()] {
        Result<std::string> result = plan::study(config, state);
        post([this, series, state, result = std::move(result)]() mutable {
            studied_.erase(series);
            if (result) {
                service_->studied(series, state, std::move(*result));
            } else {
                say(spdlog::level::warn,
                    "forecast of " + std::string{to_string(series)} + ": " + result.error().message);
            }
        });
    });
}

void ServedDeployment::after_change() {
    api_->changed();  // before all else: clients wait for it
    if (const bool advisory = service_->planner().config().advisory;
        std::exchange(advisory_, advisory) != advisory)
        poster()([this] { store_->follow_advisory(); });  // which calls the service again
    if (kubernetes_) kubernetes_->look();
    for (const runtime::NewsLine& line : news_->look())
        say(line.warning ? spdlog::level::warn : spdlog::level::info, line.text);
    const decision::Coordinator& coordinator = service_->coordinator();
    // Another writer can reset the id, which leaves stale records after the current one.
    if (const decision::DecisionRecord* current = coordinator.current()) {
        const bool earlier =
            !std::exchange(logged_decision_, true) && current->published_wall_ms < begun_wall_ms_;
        for (const DecisionLine& line : decision_lines_.update(service_->planner().config().mode,
                                                               {coordinator.records().data(), current + 1}))
            log_of(name_, line.warning ? spdlog::level::warn : spdlog::level::info,
                   (earlier ? "before this start: " : "") + line.text, line.record_json);
    }
    meter_->note(decision_notes_.update(*service_, clock_->wall_ms()));
    if (on_change) on_change();
    parts_.nodes.look(*this);
    arm();
}

// One timer for the core's wake-ups, the coordinator's deadlines and the clients that wait.
void ServedDeployment::arm() {
    if (stopping_) return;
    std::optional<TimePoint> next = service_->next_wake();
    if (const auto expiry = api_->next_expiry()) next = next ? std::min(*next, *expiry) : expiry;
    if (!next || (armed_ && *armed_ == *next)) return;
    armed_ = next;
    const Seconds delay = std::max(*next - clock_->now(), Seconds{0.0});
    wake_.expires_after(std::chrono::ceil<std::chrono::microseconds>(delay));
    wake_.async_wait([this](const boost::system::error_code& error) {
        if (error || stopping_) return;
        armed_.reset();
        api_->expire();
        if (const auto due = service_->next_wake(); due && *due <= clock_->now()) service_->wake();
        arm();
    });
}

Result<void> ServedDeployment::reload(LoadedConfig loaded, std::optional<LoadedConfig> edited_from) {
    if (facts_) facts_->give_to(loaded);
    const PlannerConfig before = api_->pauses().configured();
    // Where a budget is shared, this is what the deployment has of it now.
    if (loaded.share) loaded.config.planner.max_gpu_budget = before.max_gpu_budget;
    if (edited_from)
        loaded.config.planner =
            with_changes_kept(handover(std::move(*edited_from)).given, before, loaded.config.planner);
    // An edit applies as a whole, or not at all.
    if (auto taken = reconfigure(loaded.config.planner); !taken) return taken;
    if (loaded.config.price.baseline != config_.price.baseline)
        meter_->state_baseline(loaded.config.price.baseline, config_.planner.mode);
    loaded_.config.price = loaded.config.price;
    parts_.nodes.set_prices(config_.price);
    loaded_.share = loaded.share;
    set_schedules(loaded.config.schedules);
    if (!changes_between(before, api_->pauses().configured()).empty()) api_->control().next_revision();
    return {};
}

Handover ServedDeployment::handover(LoadedConfig given) {
    if (facts_) facts_->give_to(given);
    Handover left{std::move(given.config.planner), api_->pauses().configured(), meter_->ledger()};
    if (given.share) left.given.max_gpu_budget = left.in_force.max_gpu_budget;  // the arbiter sets it
    return left;
}

void ServedDeployment::resize_journal(const JournalConfig& journal) {
    constexpr unsigned mb = 20;
    if (!folder_) return;
    folder_->set_limits(static_cast<std::uint64_t>(journal.segment_mb) << mb,
                        static_cast<std::uint64_t>(journal.kept_mb) << mb);
}

Result<void> ServedDeployment::reconfigure(const PlannerConfig& wanted) {
    const PlannerConfig before = api_->pauses().configured();
    if (auto taken = service_->reconfigure(changes_between(before, wanted)); !taken) {
        say(spdlog::level::err, taken.error().message + "; reload failed; keeping previous config");
        return taken;
    }
    const std::vector<std::string> changes = runtime::describe_changes(before, api_->pauses().configured());
    std::string text = "configuration: " + std::to_string(changes.size()) +
                       (changes.size() == 1 ? " field changed" : " fields changed");
    for (std::size_t i = 0; i < changes.size(); ++i) text += (i == 0 ? ": " : ", ") + changes[i];
    say(spdlog::level::info, text);
    return {};
}

void ServedDeployment::set_schedules(const std::vector<schedule::Entry>& entries) {
    api_->schedules().configure(entries, folder_ != nullptr);
}

Result<RestoredPlanner> prepare_planner(const AppConfig& config) {
    RestoredPlanner prepared = restore_planner(config);
    for (const std::string& remark : prepared.remarks) spdlog::info("journal: {}", remark);
    if (prepared.goes_on) return prepared;  // what it was warmed with is part of its state
    AppConfig wanted = config;
    if (wanted.metrics.warmup_trace && !prepared.planner.policy().demand().history(Series::num_req).empty()) {
        spdlog::info("load_predictor_warmup_trace is not read: the forecasts continue from the journal");
        wanted.metrics.warmup_trace.reset();
    }
    const auto warm_up = read_warm_up(wanted);
    if (!warm_up) return tl::unexpected{warm_up.error()};
    for (const std::string& warning : warm_up->warnings) spdlog::warn("{}", warning);
    for (const std::string& remark : warm_up->remarks) spdlog::info("{}", remark);
    if (auto given = warm_up->give_to(prepared.planner); !given) return tl::unexpected{given.error()};
    return prepared;
}

}  // namespace dynaplan::app
