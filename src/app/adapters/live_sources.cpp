#include "app/adapters/live_sources.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <sys/resource.h>

#include <fmt/format.h>
#include <spdlog/spdlog.h>
#include <boost/asio/steady_timer.hpp>
#include <zmq.hpp>

#include "app/adapters/endpoint_files.hpp"
#include "app/adapters/engine_pools.hpp"
#include "app/adapters/etcd_access.hpp"
#include "app/adapters/jitter.hpp"
#include "app/adapters/kube_access.hpp"
#include "app/adapters/live_scrape.hpp"
#include "app/adapters/source_parts.hpp"
#include "bus/nats/nats_adapter.hpp"
#include "bus/zmq/broker_plane.hpp"
#include "bus/zmq/engine_hop.hpp"
#include "bus/zmq/event_plane.hpp"
#include "discovery/etcd_backend.hpp"
#include "discovery/file_backend.hpp"
#include "discovery/kube_backend.hpp"
#include "discovery/roster.hpp"
#include "discovery/static_list.hpp"

namespace dynaplan::app {

namespace {

// Each socket takes descriptors, and the usual soft limit of 1,024 is for programs that use select().
void raise_file_limit() {
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= limit.rlim_max) return;
    limit.rlim_cur = limit.rlim_max;
    (void)::setrlimit(RLIMIT_NOFILE, &limit);
}

class Sources final : public LiveSources {
public:
    Sources(boost::asio::io_context& io, std::shared_ptr<zmq::context_t> zmq, const AppConfig& config,
            port::EventSink& sink, port::BusCounts& counts, SourceOptions options)
        : io_{io},
          config_{config},
          sink_{config, sink},
          counts_{counts},
          options_{std::move(options)},
          kind_{bus_kind(config)},
          zmq_{std::move(zmq)},
          review_{io} {
        namespaces_ = options_.other_generations;
        namespaces_.insert(namespaces_.begin(),
                           config.deployment.worker_namespace.value_or(config.deployment.dynamo_namespace));
    }

    Result<void> open() {
        if (auto opened = open_discovery(); !opened) return opened;
        return open_bus();
    }
    [[nodiscard]] std::string bus() const override { return std::string{to_string(kind_)}; }
    [[nodiscard]] runtime::DiscoveryView discovery() const override {
        runtime::DiscoveryView view;
        view.backend = enum_word(config_.discovery.backend);
        if (roster_) {
            discovery::RosterState state = roster_->state();
            view.workers = state.workers;
            view.remarks = std::move(state.remarks);
            view.refused = roster_->counts().refused;
            if (roster_->models().size() == 1) view.model = *roster_->models().begin();
        } else if (static_) {
            view.workers = static_->workers();
        }
        view.stale = source_.stale && roster_ != nullptr;
        view.reason = source_.reason;
        if (endpoint_files_) endpoint_files_->describe(view);
        return view;
    }
    [[nodiscard]] const discovery::Roster* roster() const override { return roster_.get(); }

    void prepare_to_end() override {
        if (nats_) nats_->prepare_to_end();
    }
    void end_in_the_background() override {
        if (nats_) nats_->end_in_the_background();
    }
    void set_namespaces(const std::vector<std::string>& names) override {
        if (names == namespaces_) return;
        namespaces_ = names;
        spdlog::info("kubernetes: workers register in {} now", fmt::join(names, ", "));
        if (roster_) roster_->set_namespaces(names);
        if (file_) file_->scope_changed();
        if (etcd_) etcd_->scope_changed();
        if (kube_) kube_->scope_changed();
        review_bus_after({});
    }

private:
    // Deferred, so that a whole listing is seen first and no bus is closed from one of its own callbacks.
    void review_bus_after(std::chrono::seconds delay) {
        review_.expires_after(delay);
        review_.async_wait([this, alive = std::weak_ptr{alive_}](const boost::system::error_code& error) {
            if (!error && !alive.expired()) review_bus();
        });
    }

    [[nodiscard]] BusKind announced_kind() const {
        if (!options_.follow_transport || !roster_) return kind_;
        const discovery::ChannelTable& channels = roster_->channels();
        if (channels.nats() == channels.direct()) return kind_;
        return channels.nats() > channels.direct() ? BusKind::nats : BusKind::event_direct;
    }

    // NATS and brokers subscribe by namespace, so they are reopened when one is added.
    void review_bus() {
        const BusKind kind = announced_kind();
        const bool subscribes = kind == BusKind::nats || kind == BusKind::event_broker;
        const bool covered = std::ranges::all_of(namespaces_, [this](const std::string& name) {
            return std::ranges::count(subscribed_, name) > 0;
        });
        if (kind == kind_ && (covered || !subscribes)) return;
        if (kind != kind_) spdlog::info("bus: switching to {}, which most workers announce", to_string(kind));
        close_bus();
        kind_ = kind;
        if (const auto opened = open_bus(); !opened) {
            constexpr std::chrono::seconds retry_after{5};
            if (std::exchange(counts_.trouble, opened.error().message) != opened.error().message)
                spdlog::error("bus: {}", counts_.trouble);
            subscribed_.clear();
            review_bus_after(retry_after);
        }
    }

    void close_bus() {
        if (roster_) roster_->set_channel_sink(nullptr);
        if (nats_) nats_->end_in_the_background();
        nats_.reset();
        endpoint_files_.reset();
        event_.reset();
        broker_.reset();
        if (!std::exchange(counts_.connected, false)) return;
        Event lost{TimePoint{}, BusChanged{false}};
        sink_.take(lost);
    }

    [[nodiscard]] std::vector<bus::WantedEndpoint> in_all_namespaces(
        const std::vector<bus::WantedEndpoint>& endpoints) const {
        std::vector<bus::WantedEndpoint> all;
        for (const std::string& name : subscribed_) {
            for (const bus::WantedEndpoint& endpoint : endpoints)
                all.emplace_back(endpoint).scope.name_space = name;
        }
        return all;
    }

    [[nodiscard]] const port::WorkerDirectory* directory() const {
        if (roster_) return roster_.get();
        return static_ ? static_->directory() : nullptr;
    }

    Result<void> open_discovery() {
        switch (config_.discovery.backend) {
            case DiscoveryBackend::engines: return {};
            case DiscoveryBackend::static_list: {
                const auto workers = static_workers(config_);
                if (auto checked = discovery::StaticList::check(workers); !checked) return checked;
                static_ = std::make_unique<discovery::StaticList>(workers, sink_);
                return {};
            }
            case DiscoveryBackend::file:
            case DiscoveryBackend::etcd:
            case DiscoveryBackend::kubernetes: break;
        }
        auto scope = discovery_scope(config_);
        if (!scope) return tl::unexpected{scope.error()};
        tell_core(false);
        discovery::RosterOptions options;
        options.scope = std::move(*scope);
        options.scope.other_generations = options_.other_generations;
        options.on_remark = [](const std::string& remark) { spdlog::warn("{}", remark); };
        if (pools_register_apart(config_)) options.pools = component_pools(config_);
        options.on_brokers = [this](const std::vector<std::string>& urls) { brokers_changed(urls); };
        if (options_.follow_transport) options.on_channels = [this] { review_bus_after({}); };
        roster_ = std::make_unique<discovery::Roster>(std::move(options), sink_, nullptr);
        const auto on_state = [this](const discovery::SourceState& state) { source_changed(state); };
        if (config_.discovery.backend == DiscoveryBackend::file) {
            discovery::FileBackendOptions file;
            file.root = discovery_root(config_);
            file.on_state = on_state;
            file_ = std::make_unique<discovery::FileBackend>(io_, std::move(file), *roster_);
            return {};
        }
        if (config_.discovery.backend == DiscoveryBackend::kubernetes) return open_kubernetes(on_state);
        auto client = net::EtcdClient::create(io_, etcd_options(config_));
        if (!client) return failure("etcd: " + client.error().message);
        etcd_client_ = std::make_unique<net::EtcdClient>(std::move(*client));
        discovery::EtcdBackendOptions etcd;
        etcd.random = random_part;
        etcd.on_state = on_state;
        etcd_ = std::make_unique<discovery::EtcdBackend>(io_, *etcd_client_, std::move(etcd), *roster_);
        return {};
    }

    Result<void> open_kubernetes(const discovery::OnSourceState& on_state) {
        const auto access = kube_access(config_.kubernetes, process_environment());
        if (!access) return tl::unexpected{access.error()};
        auto client = net::KubeClient::create(io_, *access, kube_client_options(config_.kubernetes));
        if (!client) return failure("kubernetes: " + client.error().message);
        kube_client_ = std::make_unique<net::KubeClient>(std::move(*client));
        discovery::KubeBackendOptions options;
        options.name_space = kube_namespace(config_, *access);
        options.mode = config_.kubernetes.discovery_mode == WorkerUnit::pod ? discovery::KubeMode::pod
                                                                            : discovery::KubeMode::container;
        options.component_pools = component_pools(config_);
        options.workload_pools = workload_pools(config_);
        options.random = random_part;
        options.on_state = on_state;
        options.on_remark = [](const std::string& remark) { spdlog::warn("{}", remark); };
        kube_ = std::make_unique<discovery::KubeBackend>(io_, *kube_client_, std::move(options), *roster_);
        return {};
    }

    Result<void> open_bus() {
        subscribed_ = namespaces_;
        if (options_.on_bus) options_.on_bus(bus());
        switch (kind_) {
            case BusKind::engine_hop: {
                auto hop =
                    bus::EngineHop::open(io_, *zmq_, hop_endpoints(config_), sink_, counts_, directory());
                if (!hop) return tl::unexpected{hop.error()};
                hop_ = std::move(*hop);
                follow_files(*hop_, hop_->links());
                return {};
            }
            case BusKind::event_direct: {
                auto plane =
                    bus::EventPlane::open(io_, *zmq_, event_endpoints(config_), sink_, counts_, directory());
                if (!plane) return tl::unexpected{plane.error()};
                event_ = std::move(*plane);
                follow_files(*event_, event_->links());
                if (roster_) roster_->set_channel_sink(event_.get());
                return {};
            }
            case BusKind::event_broker: {
                auto urls = broker_urls(config_);
                if (!urls) return tl::unexpected{urls.error()};
                listens_ = true;
                return open_broker(urls->empty() ? found_brokers_ : *urls);
            }
            case BusKind::nats: break;
        }
        auto plane = nats_plane(config_);
        if (!plane) return tl::unexpected{plane.error()};
        plane->endpoints = in_all_namespaces(plane->endpoints);
        auto nats = bus::NatsAdapter::open(io_, *plane, sink_, counts_, directory());
        if (!nats) return tl::unexpected{nats.error()};
        nats_ = std::move(*nats);
        for (const std::string& warning : nats_->warnings()) spdlog::warn("bus: {}", warning);
        return {};
    }

    void follow_files(port::ChannelSink& channels, bus::LinkTable& links) {
        if (has_endpoint_files(config_))
            endpoint_files_ = std::make_unique<EndpointFiles>(io_, config_, channels, links);
    }

    Result<void> open_broker(const std::vector<std::string>& urls) {
        close_bus();
        if (urls.empty()) {
            counts_.trouble = "no broker discovered; expected one registered as " +
                              config_.deployment.dynamo_namespace + "/" +
                              std::string{discovery::broker_component};
            return {};
        }
        auto options = broker_options(config_, urls);
        if (!options) return tl::unexpected{options.error()};
        options->endpoints = in_all_namespaces(options->endpoints);
        auto broker = bus::BrokerPlane::open(io_, *zmq_, *options, sink_, counts_, directory());
        if (!broker) return tl::unexpected{broker.error()};
        broker_ = std::move(*broker);
        return {};
    }
    void brokers_changed(const std::vector<std::string>& urls) {
        found_brokers_ = urls;
        if (!listens_ || config_.bus.broker) return;
        spdlog::info("discovery: broker addresses found: {}", urls.size());
        if (const auto opened = open_broker(urls); !opened) spdlog::error("{}", opened.error().message);
    }
    void tell_core(bool complete) {
        Event event{TimePoint{}, DiscoveryChanged{complete}};
        sink_.take(event);
    }
    void source_changed(const discovery::SourceState& state) {
        if (state.stale && !state.reason.empty() && state.reason != source_.reason)
            spdlog::warn("{}; keeping the last known workers", state.reason);
        if (!state.stale && source_.stale) spdlog::info("discovery: up to date");
        if (state.complete && !source_.complete) tell_core(true);
        source_ = state;
    }

    boost::asio::io_context& io_;
    const AppConfig& config_;
    PoolLimits sink_;
    port::BusCounts& counts_;
    SourceOptions options_;
    BusKind kind_;
    std::vector<std::string> namespaces_;
    std::vector<std::string> subscribed_;  // the namespaces for which the bus was opened
    std::shared_ptr<zmq::context_t> zmq_;
    boost::asio::steady_timer review_;
    std::shared_ptr<const bool> alive_ = std::make_shared<const bool>(true);
    discovery::SourceState source_;
    std::unique_ptr<discovery::Roster> roster_;
    std::unique_ptr<discovery::StaticList> static_;
    std::unique_ptr<discovery::FileBackend> file_;
    std::unique_ptr<net::EtcdClient> etcd_client_;
    std::unique_ptr<discovery::EtcdBackend> etcd_;
    std::unique_ptr<net::KubeClient> kube_client_;
    std::unique_ptr<discovery::KubeBackend> kube_;
    std::unique_ptr<bus::EngineHop> hop_;
    std::unique_ptr<bus::EventPlane> event_;
    std::unique_ptr<bus::BrokerPlane> broker_;
    std::unique_ptr<bus::NatsAdapter> nats_;
    std::unique_ptr<EndpointFiles> endpoint_files_;  // ends before its bus
    std::vector<std::string> found_brokers_;
    bool listens_ = false;
};

}  // namespace

std::shared_ptr<zmq::context_t> zmq_context() {
    raise_file_limit();
    constexpr int threads =
        2;  // one for publishers, one for those whose address is a name (bus/zmq/zmq_subscriber)
    auto context = std::make_shared<zmq::context_t>(threads);
    // A deployment takes up to six sockets, a publisher with a name three more; ZeroMQ's default is 1,023.
    constexpr int sockets_most = 65'535;
    context->set(zmq::ctxopt::max_sockets, sockets_most);
    return context;
}

bool follows_transport(const LoadedConfig& loaded) {
    return bus_kind(loaded.config) == BusKind::event_direct && loaded.config.bus.endpoints.empty() &&
           !loaded.origins.contains("bus.transport") && loaded.origins.contains("bus.server");
}

Result<std::unique_ptr<LiveSources>> LiveSources::open(boost::asio::io_context& io,
                                                       std::shared_ptr<zmq::context_t> zmq,
                                                       const AppConfig& config, port::EventSink& sink,
                                                       port::BusCounts& counts, SourceOptions options) {
    if (!config.scrape.targets.empty()) {
        auto scraped = open_scraped_engines(io, config, sink, counts, options);
        if (scraped && options.on_bus) options.on_bus((*scraped)->bus());
        return scraped;
    }
    auto sources = std::make_unique<Sources>(io, std::move(zmq), config, sink, counts, std::move(options));
    if (auto opened = sources->open(); !opened) return tl::unexpected{opened.error()};
    return std::unique_ptr<LiveSources>{std::move(sources)};
}

}  // namespace dynaplan::app
