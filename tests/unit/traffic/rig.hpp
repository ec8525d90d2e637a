// A traffic source on a loop, with a clock that a test can set ahead, so that a window need not be waited
// for.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <boost/asio/io_context.hpp>

#include "net/http/loopback.hpp"
#include "port/clock.hpp"
#include "port/traffic_source.hpp"

namespace dynaplan::traffic::testing {

class LoopClock final : public port::Clock {
public:
    [[nodiscard]] TimePoint now() const override {
        return TimePoint{Seconds{std::chrono::steady_clock::now().time_since_epoch()}} + ahead;
    }
    [[nodiscard]] std::int64_t wall_ms() const override {
        const auto now = std::chrono::system_clock::now().time_since_epoch();
        return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
    }
    [[nodiscard]] double wall_s() const { return static_cast<double>(wall_ms()) / 1000.0; }

    Seconds ahead{0.0};
};

struct Rig {
    port::TrafficAnswer ask(Seconds window, Seconds within = Seconds{10.0}) {
        std::vector<port::TrafficAnswer> answers;
        source->ask({window, within}, [&answers](const port::TrafficAnswer& a) { answers.push_back(a); });
        CHECK(answers.empty());  // never from within the call
        REQUIRE(net::testing::run_until(io, [&answers] { return !answers.empty(); }));
        net::testing::run_ready(io);
        CHECK(answers.size() == 1);
        return answers.front();
    }
    [[nodiscard]] std::uint64_t requests(std::string_view result) const {
        const auto& all = source->counts().requests;
        const auto place = all.find(result);
        return place == all.end() ? 0 : place->second;
    }

    boost::asio::io_context io;
    LoopClock clock;
    std::unique_ptr<port::TrafficSource> source;
};

}  // namespace dynaplan::traffic::testing
