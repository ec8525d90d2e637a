// `decisions watch --all`: one Follow for each deployment of a planner, as they come and go.
//
// Each has its own connection and runs its own command, so none waits for another. A deployment never has two
// commands at once, even if it is removed and added again. A follower that fails starts anew after a pause,
// unless the cause is that of all, which ends the watch. The count and the timeout are those of the whole.
//
// The loop's thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "app/cli/decisions/command_decisions_follow.hpp"
#include "app/cli/decisions/command_decisions_http.hpp"

namespace dynaplan::app {

class FollowAll {
public:
    // `planner` is the source at `place`, the root of the process.
    FollowAll(boost::asio::io_context& loop, PlannerSource& planner, HttpPlace place, FollowOptions options);

    void start(Follow::Done done);
    // As Follow's, for every command that runs.
    void interrupt(int signal);

private:
    using Clock = std::chrono::steady_clock;

    struct Follower {
        std::unique_ptr<DecisionSource> source;
        std::unique_ptr<Follow> follow;
        std::optional<Clock::time_point> ended_at;
    };

    void list();
    void take(const Answer<std::vector<std::string>>& names);
    void add(const std::string& name);
    void ended(Follower&, int exit_code);
    // No follower is added from now on. The first exit code stays.
    void close(int exit_code);
    void wind_down(int exit_code);
    void finish_if_over();

    boost::asio::io_context& loop_;
    PlannerSource& planner_;
    HttpPlace place_;
    FollowOptions options_;
    boost::asio::steady_timer pause_;
    boost::asio::steady_timer bound_;
    Clock::time_point deadline_{};
    std::map<std::string, Follower> followers_;  // by deployment
    Follow::Done done_;
    std::optional<int> exit_code_;
    std::int64_t taken_ = 0;
    bool any_failed_ = false;
    bool troubled_ = false;  // an outage has been announced
};

}  // namespace dynaplan::app
