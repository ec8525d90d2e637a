#include "app/cli/decisions/command_decisions_all.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

#include "app/cli/commands.hpp"
#include "app/cli/decisions/command_decisions_text.hpp"

namespace dynaplan::app {

namespace {

constexpr std::chrono::seconds listing_interval{2};  // also the pause before a follower starts anew
constexpr std::chrono::seconds listing_grace{2};     // on top of --timeout, for a list that is under way

}  // namespace

FollowAll::FollowAll(boost::asio::io_context& loop, PlannerSource& planner, HttpPlace place,
                     FollowOptions options)
    : loop_{loop},
      planner_{planner},
      place_{std::move(place)},
      options_{std::move(options)},
      pause_{loop},
      bound_{loop} {}

void FollowAll::start(Follow::Done done) {
    done_ = std::move(done);
    deadline_ = options_.timeout ? Clock::now() + *options_.timeout : Clock::time_point::max();
    if (options_.timeout) {
        bound_.expires_at(deadline_ + listing_grace);
        bound_.async_wait([this](const boost::system::error_code& error) {
            if (!error) close(exit_code::timed_out);
        });
    }
    list();
}

void FollowAll::list() {
    planner_.deployments([this](const Answer<std::vector<std::string>>& names) {
        take(names);
        // The followers have the same deadline.
        if (Clock::now() >= deadline_) return close(exit_code::timed_out);
        pause_.expires_at(std::min(Clock::now() + listing_interval, deadline_));
        pause_.async_wait([this](const boost::system::error_code& error) {
            if (!error && !exit_code_) list();
        });
    });
}

void FollowAll::take(const Answer<std::vector<std::string>>& names) {
    if (!names && !names.error().may_pass()) {
        say(names.error().message);
        return wind_down(exit_code::failed);
    }
    if (!names) {
        if (!std::exchange(troubled_, true)) say(names.error().message + "; retrying");
        return;
    }
    troubled_ = false;
    std::erase_if(followers_, [now = Clock::now()](const auto& entry) {
        return entry.second.ended_at && now - *entry.second.ended_at >= listing_interval;
    });
    // The follower of a deployment that is gone ends by itself, when its next request is refused.
    for (const std::string& name : *names) {
        if (!followers_.contains(name) && !exit_code_) add(name);
    }
}

void FollowAll::add(const std::string& name) {
    auto source = open_http_source(loop_, name.empty() ? place_ : deployment_place(place_, name));
    if (!source) {
        say(source.error().message);
        return wind_down(exit_code::failed);
    }
    FollowOptions options = options_;
    options.label = name;
    options.count.reset();
    if (options.timeout)
        options.timeout = std::chrono::ceil<std::chrono::milliseconds>(
            std::max(deadline_ - Clock::now(), Clock::duration{0}));
    options.on_taken = [this] {
        if (++taken_ == options_.count) wind_down(exit_code::done);
    };
    if (!name.empty()) say(name + ": following its decisions");
    Follower& follower = followers_[name];
    follower.source = std::move(*source);
    follower.follow = std::make_unique<Follow>(loop_, *follower.source, std::move(options));
    follower.follow->start([this, &follower](int exit_code) { ended(follower, exit_code); });
}

void FollowAll::ended(Follower& follower, int exit_code) {
    follower.ended_at = Clock::now();
    any_failed_ = any_failed_ || follower.follow->any_failed();
    if (exit_code == exit_code::interrupted) exit_code_ = exit_code;
    if (exit_code == exit_code::failed && exit_code_ == exit_code::done) exit_code_ = exit_code;
    if (follower.follow->is_hopeless()) return wind_down(exit_code::failed);
    finish_if_over();
}

void FollowAll::interrupt(int signal) {
    if (signal == SIGINT) exit_code_ = exit_code::interrupted;
    close(exit_code::done);
    for (auto& [name, follower] : followers_) follower.follow->interrupt(signal);
}

void FollowAll::close(int exit_code) {
    exit_code_ = exit_code_.value_or(exit_code);
    planner_.stop();
    finish_if_over();
}

void FollowAll::wind_down(int exit_code) {
    close(exit_code);
    for (auto& [name, follower] : followers_) follower.follow->wind_down();
}

void FollowAll::finish_if_over() {
    const auto has_ended = [](const auto& entry) { return entry.second.ended_at.has_value(); };
    if (!exit_code_ || !done_ || !std::ranges::all_of(followers_, has_ended)) return;
    const bool counted_failure = *exit_code_ == exit_code::done && taken_ == options_.count && any_failed_;
    std::exchange(done_, nullptr)(counted_failure ? exit_code::failed : *exit_code_);
}

}  // namespace dynaplan::app
