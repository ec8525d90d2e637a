// An aggregated fluid fleet with a dispatcher of batch work. Its requests end at random, so they drain
// slowly.
#pragma once

#include <cmath>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/effect.hpp"
#include "fleet.hpp"
#include "plan/planner.hpp"
#include "trial/closed_loop.hpp"

namespace dynaplan::unattended {

enum class Conduct : std::uint8_t {
    follows_lease,
    silent,         // keeps `count` requests in flight, and reports nothing
    ignores_lease,  // keeps `count` requests in flight, and says so
    hangs,          // reports `count` requests in flight, and sends none
    echoes,         // reports its limit as in flight, and sends none
    gated           // reports nothing, and fills the engines to `count` times their batch at the ITL target
};

struct Dispatch {
    Conduct conduct = Conduct::follows_lease;
    double count = HUGE_VAL;  // also the most that it ever has in flight
    double isl = 2000.0;
    double osl = 700.0;  // about 20 s on the plain deployment
    double backlog = HUGE_VAL;
    std::optional<double> deadline_s{};
    bool prepaid = false;
};

// Sums over steps.
struct BatchTally {
    double steps = 0.0;
    double replicas = 0.0;
    double starts = 0.0;
    double requests = 0.0;  // without batch requests, like the next two
    double in_time = 0.0;
    double load = 0.0;        // in replicas at their limit
    double batch_load = 0.0;  // likewise
    std::int64_t most_replicas = 0;

    [[nodiscard]] double mean_replicas() const { return replicas / steps; }
    [[nodiscard]] double attainment() const { return 100.0 * in_time / requests; }
    [[nodiscard]] double useful_share() const { return (load + batch_load) / replicas; }
};

class BatchRun {
public:
    static constexpr const char* name = "fluid";

    explicit BatchRun(Deployment, std::vector<Disturbance> = {});
    BatchRun(const BatchRun&) = delete;
    BatchRun& operator=(const BatchRun&) = delete;

    void step();
    // A step without the planner, at the replicas of another run.
    void step_beside(const BatchRun&);
    // Returns the tally of this time.
    BatchTally run(double seconds);
    // Replaces the planner with one that has loaded its checkpoint.
    void restart_planner();
    void set_budget(std::int64_t gpus);

    [[nodiscard]] double now_s() const { return now_s_; }
    [[nodiscard]] double in_flight() const { return in_flight_; }
    [[nodiscard]] const plan::Planner& planner() const { return watched_.planner; }
    [[nodiscard]] const Fleet& fleet() const { return fleet_; }
    [[nodiscard]] const DiagnosticsReport& report() const { return watched_.report; }
    [[nodiscard]] const std::vector<std::string>& violations() const { return loop_.violations(); }
    // Of a batch request, in seconds of a replica at its limit.
    [[nodiscard]] double request_work(const Dispatch&) const;

    std::optional<Dispatch> dispatch;  // emptying it is a crash, which ends its requests
    BatchTally tally;

private:
    // Keeps the report of the last tick.
    struct Watched {
        Effects step(const Event&);
        plan::Planner planner;
        DiagnosticsReport report{};
    };

    [[nodiscard]] double wanted() const;
    void send();
    void tell(double at_s);
    void count();

    Deployment deployment_;
    std::vector<Disturbance> disturbances_;
    Fleet fleet_;
    Watched watched_;
    trial::ClosedLoop<Watched, Fleet> loop_;
    double now_s_ = 0.0;
    double in_flight_ = 0.0;
    double limit_ = 0.0;
    std::int64_t held_ = 0;
};

}  // namespace dynaplan::unattended
