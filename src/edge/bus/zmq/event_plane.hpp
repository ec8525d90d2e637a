// The event plane over ZeroMQ without a broker: a connection to each publisher (event plane specification
// 5.3). Publishers are listed in the configuration, or found by discovery, which hands them in as channels.
//
// A channel keeps its connection by its record's key; one whose address changes is connected anew, and so is
// one whose role changes where only the channel tells it. An address
// that cannot be used is counted as an error and named, and the others go on. Publishers join slowly: what is
// sent before the subscription has arrived is lost, without notice.
//
// When this counts as connected, and when as an outage: bus/zmq/link_table.hpp. With discovery and no channel
// it is not connected (`readyz` says so), which is no outage.
//
// The loop's thread. Messages are handled at once, so that no backlog needs a bound here; ZeroMQ's own queue
// holds 1,000 for each publisher. A longer backlog waits at the publisher, whose drops show as gaps.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "bus/event_intake.hpp"
#include "bus/zmq/link_table.hpp"
#include "bus/zmq/role_subscribers.hpp"
#include "core/result.hpp"
#include "port/channels.hpp"
#include "port/workers.hpp"

namespace dynaplan::bus {

// Messages of a broker that may wait (event plane specification 5.5).
inline constexpr int event_high_water = 100'000;

struct EventEndpoint {
    std::string url;
    std::optional<Role> role;
};

class EventPlane final : public port::ChannelSink {
public:
    // `endpoints`: those of the configuration; all problems of their addresses at once. `directory`: see
    // FpmIntake; without one every channel must know its role.
    static Result<std::unique_ptr<EventPlane>> open(boost::asio::io_context&, zmq::context_t&,
                                                    const std::vector<EventEndpoint>& endpoints,
                                                    port::EventSink&, port::BusCounts&,
                                                    const port::WorkerDirectory* directory = nullptr);

    void channel_added(const port::Channel&) override;
    void channel_removed(std::string_view key) override;
    [[nodiscard]] LinkTable& links() { return links_; }

private:
    struct Connection {
        port::Channel channel;
        bool usable = false;  // its address
    };

    EventPlane(boost::asio::io_context&, zmq::context_t&, port::EventSink&, port::BusCounts&,
               const port::WorkerDirectory*);
    std::string connect(Connection&);
    void disconnect(Connection&);

    port::BusCounts& counts_;
    EventIntake intake_;
    LinkTable links_;
    std::map<std::string, Connection, std::less<>> connections_;
    RoleSubscribers sockets_;
};

}  // namespace dynaplan::bus
