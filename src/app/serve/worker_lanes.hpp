// Runs calls that block on the API server beside the loop, so that a namespace that hangs cannot take all
// threads. The loop's thread, except for the jobs.
#pragma once

#include <chrono>
#include <compare>
#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>

namespace dynaplan::app {

class WorkerLanes {
public:
    static constexpr std::size_t threads = 12;
    static constexpr std::size_t threads_per_lane = 3;
    static constexpr std::size_t threads_for_retries = threads / 2;

    // A job runs on another thread, and returns what the loop is to do with its result.
    using Job = std::function<std::function<void()>()>;

    explicit WorkerLanes(boost::asio::io_context& io) : io_{io} {}

    // The jobs of a lane start in order. A free thread goes to the lane that has the fewest, and among
    // those to the one that has waited longest.
    void run(const std::string& lane, Job);
    // For a job that has failed before. The retries of a lane run one at a time, beside its other jobs.
    void retry(const std::string& lane, Job);
    // How long the lane has had jobs without finishing one. Retries do not count.
    [[nodiscard]] std::chrono::steady_clock::duration stalled_for(const std::string& lane) const;
    // No further job starts, and no result is delivered.
    void stop();

private:
    struct Key {
        std::string lane;
        bool of_retries = false;
        auto operator<=>(const Key&) const = default;
    };
    struct Lane {
        std::list<Job> waiting;
        std::size_t running = 0;
        std::chrono::steady_clock::time_point moved_at = std::chrono::steady_clock::now();
    };
    using Lanes = std::map<Key, Lane>;

    [[nodiscard]] Lanes::iterator next_lane();
    void start_next();

    boost::asio::io_context& io_;
    Lanes lanes_;
    std::size_t running_ = 0;
    std::size_t running_retries_ = 0;
    bool stopped_ = false;
    boost::asio::thread_pool pool_{threads};
};

}  // namespace dynaplan::app
