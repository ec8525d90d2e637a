// Connects a bus to the addresses in the files of bus.endpoints, as these change.
//
// A file can be wrong, so it never makes the planner deaf. An invalid one leaves the previous list in force,
// and an address that is no longer listed stays connected until its engine stops.
//
// The bus reports an outage, which blocks scale-down, while a file is invalid, and while an address of its
// first list has never answered: the core cannot know of that replica. It counts those that it orders later
// by itself.
//
// The loop's thread.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "app/config/config_app.hpp"
#include "bus/zmq/link_table.hpp"
#include "core/result.hpp"
#include "port/channels.hpp"
#include "runtime/api/state_json.hpp"
#include "traffic/ticker.hpp"

namespace dynaplan::app {

bool has_endpoint_files(const AppConfig&);

// What the file of `entry` lists. A channel's key is its address. `previous` is the last content that was
// accepted. Errors name the path and the line.
Result<std::vector<port::Channel>> file_channels(const AppConfig&, const BusEndpoint& entry,
                                                 const Result<std::string>& content,
                                                 const std::string& previous = {});

class EndpointFiles {
public:
    // The configuration and the bus must outlive it.
    EndpointFiles(boost::asio::io_context&, const AppConfig&, port::ChannelSink&, bus::LinkTable&);

    // Adds what is wrong with the files and their addresses.
    void describe(runtime::DiscoveryView&) const;

private:
    using Clock = std::chrono::steady_clock;

    struct File {
        BusEndpoint entry;
        std::vector<port::Channel> channels{};
        std::string content{};  // as last accepted; empty until then
        std::string error{};
        bool has_listed = false;  // any address
    };
    struct Address {
        bool listed = true;
        bool awaited = false;           // it is of a first list, and has never answered
        Clock::time_point agreed_at{};  // when it last was both listed and connected, or was added
    };

    void take(File&, const Result<std::string>& content);
    void connect_listed();
    void review();

    const AppConfig& config_;
    port::ChannelSink& channels_;
    bus::LinkTable& links_;
    std::vector<File> files_;  // never resized: the watches refer to its elements
    std::map<std::string, Address> addresses_;
    std::vector<std::string> remarks_;
    std::vector<std::shared_ptr<void>> watches_;
    traffic::Ticker ticker_;
};

}  // namespace dynaplan::app
