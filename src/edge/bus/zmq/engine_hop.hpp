// The raw engine hop: connections to the PUB sockets of engines' schedulers, three frames a message (event
// plane specification 2). No Dynamo process is needed for it.
//
// A report with an empty worker_id is named after its endpoint. A ZeroMQ message does not identify its
// sender, so this needs one socket per endpoint. Large fleets share sockets, which is cheaper, until the
// first such report arrives.
//
// When the bus counts as connected, and when as an outage: bus/zmq/link_table.hpp.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "bus/fpm_intake.hpp"
#include "bus/zmq/link_table.hpp"
#include "bus/zmq/role_subscribers.hpp"
#include "core/result.hpp"
#include "port/bus_counts.hpp"
#include "port/channels.hpp"
#include "port/event_sink.hpp"
#include "port/workers.hpp"

namespace dynaplan::bus {

struct HopEndpoint {
    std::string url;
    std::optional<Role> role;
    std::string worker_id{};  // for reports that have none; if empty, the address is used
};

class EngineHop final : public port::ChannelSink {
public:
    // Up to this many endpoints get separate sockets from the start.
    static constexpr std::size_t small_fleet_endpoints = 16;

    // All problems of the addresses at once. `directory`: see FpmIntake; without one every endpoint must know
    // its role.
    static Result<std::unique_ptr<EngineHop>> open(boost::asio::io_context&, zmq::context_t&,
                                                   const std::vector<HopEndpoint>&, port::EventSink&,
                                                   port::BusCounts&,
                                                   const port::WorkerDirectory* directory = nullptr);

    // A channel's address must differ from all others. One that cannot be used is counted and named.
    void channel_added(const port::Channel&) override;
    void channel_removed(std::string_view key) override;
    [[nodiscard]] LinkTable& links() { return links_; }

private:
    EngineHop(boost::asio::io_context&, zmq::context_t&, port::EventSink&, port::BusCounts&,
              const port::WorkerDirectory*);
    Result<void> connect(const port::Channel&);
    void link(const port::Channel&);
    void separate_sockets();
    void take(std::optional<Role>, std::span<const std::string_view> frames, WorkerName* sender);

    boost::asio::io_context& io_;
    zmq::context_t& context_;
    port::BusCounts& counts_;
    FpmIntake intake_;
    LinkTable links_;
    std::map<std::string, port::Channel, std::less<>> channels_;      // by key
    std::optional<RoleSubscribers> shared_;                           // none once a report had no worker_id
    std::map<std::string, std::unique_ptr<ZmqSubscriber>> separate_;  // by address
    std::shared_ptr<EngineHop*> self_;                                // posted handlers hold it weakly
};

}  // namespace dynaplan::bus
