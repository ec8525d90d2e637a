// Turns the results of engine scrapes into events for the planner. It does no I/O and reads no clock.
//
// An engine joins with its first page. It leaves when it is removed or refuses connections. After any other
// failure it remains a replica with an unknown load, and a BusChanged event blocks scale-down.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "engines/engine_reader.hpp"
#include "port/bus_counts.hpp"
#include "port/event_sink.hpp"
#include "port/model_pods.hpp"
#include "port/scrape_targets.hpp"
#include "traffic/engine_conduct.hpp"
#include "traffic/replica_pages.hpp"
#include "traffic/scrape_loop.hpp"

namespace dynaplan::traffic {

struct ScrapeFleetOptions {
    engines::EngineReaderOptions reader{};  // worker_id and role come from each target
    Seconds engine_silent{10.0};
    bool scales_to_zero = false;
    std::function<void(bool warning, const std::string&)> log{};  // rate-limited
    std::function<void(const std::string&)> on_notice{};          // for every page that has the notice
    std::function<void(const port::EngineStates&)> on_states{};   // after each change; may be empty
};

// A pod of a Service or a workload serves if it is ready, unless EngineConduct says otherwise.
enum class TargetOrigin : std::uint8_t { url, file, service };

class ScrapeFleet {
public:
    // A fixed URL is never removed, so its replica counts as gone after this long without a connection.
    static constexpr Seconds gone_after{60.0};
    // How long one engine blocks scale-down. The planner then assumes that it is as busy as the others.
    static constexpr Seconds max_hold{600.0};

    ScrapeFleet(ScrapeFleetOptions, port::EventSink&, port::BusCounts&);

    void add(const port::ScrapeTarget&, TargetOrigin);
    // The engine was found at other URLs than those with which it was added.
    void move(const port::ScrapeTarget&);
    // An engine that does not serve is no replica. Its reports continue, and show when it has drained.
    void set_state(const std::string& worker_id, port::PodState);
    // The pools that claim the engine. It joins each of them with its next page; the planner keeps the first.
    void set_pools(const std::string& worker_id, std::vector<std::string> pools);
    void remove(const std::string& worker_id);
    // Call after changing the targets. `complete`: every list of targets has been read at least once.
    // `stale`: a list or a target cannot be used now, so engines that are not scraped may be taking load.
    void listed(bool complete, bool stale = false);
    // Returns whether the engine is up. `now` is on a monotonic clock. Page 0 is the target's `url`, and the
    // others are its `more_urls`.
    bool take(const std::string& worker_id, ScrapeResult, const std::string& text, Seconds now,
              std::size_t page = 0);
    // Its last page showed no request, or it is gone.
    [[nodiscard]] bool has_drained(const std::string& worker_id, Seconds now) const;

    [[nodiscard]] PerRole<std::int64_t> workers() const;
    // The model that the latest page named.
    [[nodiscard]] const std::string& model() const { return model_; }
    // One line for each of the first targets that fail. A pod that starts does not fail.
    [[nodiscard]] std::vector<std::string> failures() const;
    // An engine whose pages show running requests, and counters that stand still.
    struct Stuck {
        Role role{};
        std::string worker_id;
        Seconds still_for{};
    };
    [[nodiscard]] std::vector<Stuck> stuck() const;

private:
    enum class Health : std::uint8_t { pending, up, unknown, down };
    struct Member {
        Role role{};
        std::vector<std::int64_t> ranks{};
        Capabilities capabilities{};
        std::vector<std::string> pools{};
        bool operator==(const Member&) const = default;
    };
    struct Engine {
        port::ScrapeTarget target;
        TargetOrigin origin{};
        bool initial = false;  // listed at startup, so it may have been serving all along
        EngineConduct conduct{initial};
        Health health = Health::pending;
        bool holds = false;
        bool starting = false;  // its pod does not serve, and it has never answered
        std::optional<Member> member{};
        std::vector<engines::EngineReader> readers{};  // by page
        PageRound round{};
        bool idle = false;                    // on its last page
        std::optional<Role> draining_role{};  // set while it reports without being a member
        Seconds read_at{};
        std::map<std::int64_t, Seconds> reported_at{};  // by rank
        std::optional<Seconds> reset_at{};
        std::optional<Stuck> stuck{};  // by its last scrape
        Seconds up_at{};
        Seconds known_at{};  // when it was last up or down
        Seconds reached_at{};
        std::string error{};
        std::map<ScrapeResult, Seconds> logged_at{};
        bool log_success = true;
        std::vector<std::string> pools{""};  // never empty; "" is no pool
    };

    [[nodiscard]] std::optional<bool> serves_by_conduct(const Engine&) const;
    [[nodiscard]] bool serves(const Engine&) const;
    void stand_down(Engine&);
    bool settle(Engine&, ScrapeResult, const std::string& error, std::span<const TimedPage>, Seconds now);
    Result<std::vector<engines::EngineScrape>> parse(Engine&, std::span<const TimedPage>, Seconds now) const;
    void read(Engine&, std::span<const TimedPage>, Seconds now);
    void fail(Engine&, ScrapeResult, const std::string& error, Seconds now);
    void add_outcomes(const Engine&, const std::vector<engines::EngineScrape>&, Role, Seconds now);
    void log_failure(Engine&, ScrapeResult, Seconds now);
    void sleep(Engine&, Seconds now);
    void join(Engine&, Member);
    void leave(Engine&);
    void publish();
    void emit(EventBody);
    bool log(bool warning, const std::string& text, Seconds now);

    ScrapeFleetOptions options_;
    port::EventSink& sink_;
    port::BusCounts& counts_;
    std::map<std::string, Engine> engines_;
    std::shared_ptr<net::PageOwner> page_owner_ = std::make_shared<net::PageOwner>();
    engines::FleetOutcomes outcomes_;
    std::string model_;
    Seconds read_at_{};     // any page
    Seconds resumed_at_{};  // after a time without pages
    bool listed_ = false;
    bool stale_ = false;
    bool complete_ = false;    // as last sent in DiscoveryChanged
    bool load_known_ = false;  // as last sent in BusChanged
    bool ever_up_ = false;
    port::EngineStates states_;  // as last sent
    struct LogBudget {
        Seconds renewed_at{};
        int used = 0;
    };
    LogBudget warnings_;
    LogBudget infos_;
};

}  // namespace dynaplan::traffic
