// Calls a task from the loop at once, and then after each interval.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

namespace dynaplan::traffic {

class Ticker {
public:
    Ticker(boost::asio::io_context& io, std::chrono::milliseconds interval, std::function<void()> task)
        : timer_{io}, interval_{interval}, task_{std::move(task)} {
        wait({});
    }

private:
    void wait(std::chrono::milliseconds delay) {
        timer_.expires_after(delay);
        timer_.async_wait([this, alive = std::weak_ptr{alive_}](const boost::system::error_code& error) {
            if (error || alive.expired()) return;
            wait(interval_);
            task_();
        });
    }

    boost::asio::steady_timer timer_;
    std::chrono::milliseconds interval_;
    std::function<void()> task_;
    std::shared_ptr<int> alive_ = std::make_shared<int>();
};

}  // namespace dynaplan::traffic
