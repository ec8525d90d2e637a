
#include "app/cli/decisions/command_decisions.hpp"

#include <csignal>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>

#include "app/cli/commands.hpp"
#include "app/cli/decisions/command_decisions_all.hpp"
#include "app/cli/decisions/command_decisions_follow.hpp"
#include "app/cli/decisions/command_decisions_once.hpp"
#include "app/cli/decisions/command_decisions_place.hpp"
#include "app/cli/decisions/command_decisions_text.hpp"

namespace dynaplan::app {

namespace {

using std::chrono::milliseconds;

std::optional<milliseconds> milliseconds_of(const std::optional<double>& seconds) {
    if (!seconds) return std::nullopt;
    return std::chrono::ceil<milliseconds>(std::chrono::duration<double>{*seconds});
}

int refuse(const Error& error) {
    tell_lines("", {error.message});
    return exit_code::usage;
}

// One run: a loop, the source, and the signals that end it.
class Session {
public:
    // Starts the work, which calls `finish` with the exit code, and runs until then.
    using Work = std::function<void(Session&)>;
    int run(const DecisionOptions& options, const Work& work) {
        auto source = open_source(loop_, options.place);
        if (!source) return refuse(source.error());
        source_ = std::move(*source);
        return run(work);
    }
    // For work that opens its own sources.
    int run(const Work& work) {
        struct sigaction now {};
        // Started with nohup it outlives its terminal; else the command must not do so alone.
        if (::sigaction(SIGHUP, nullptr, &now) == 0 && now.sa_handler != SIG_IGN) signals_.add(SIGHUP);
        await_signal();
        work(*this);
        loop_.run();
        return exit_code_;
    }
    void finish(int exit_code) {
        exit_code_ = exit_code;
        loop_.stop();
    }
    [[nodiscard]] boost::asio::io_context& loop() { return loop_; }
    [[nodiscard]] DecisionSource& source() { return *source_; }

    std::function<void(int)> on_signal;  // empty: the run ends at once

private:
    void await_signal() {
        signals_.async_wait([this](const boost::system::error_code& error, int signal) {
            if (error) return;
            if (!on_signal) return finish(exit_code::interrupted);
            await_signal();
            on_signal(signal);
        });
    }

    boost::asio::io_context loop_{1};
    boost::asio::signal_set signals_{loop_, SIGINT, SIGTERM};
    std::unique_ptr<DecisionSource> source_;
    int exit_code_ = exit_code::failed;
};

int follow_all(const PlaceOptions& options, const FollowOptions& follow) {
    const auto place = process_place(options);
    if (!place) return refuse(place.error());
    Session session;
    auto planner = open_http_source(session.loop(), *place);
    if (!planner) return refuse(planner.error());
    FollowAll following{session.loop(), **planner, *place, follow};
    session.on_signal = [&following](int signal) { following.interrupt(signal); };
    return session.run([&following](Session& running) {
        following.start([&running](int exit_code) { running.finish(exit_code); });
    });
}

}  // namespace

int run_follow(const DecisionOptions& options, bool once) {
    FollowOptions follow;
    follow.after = options.after;
    follow.timeout = milliseconds_of(options.timeout_s);
    follow.count = once ? std::optional<std::int64_t>{1} : options.count;
    follow.exec = options.exec;
    follow.exec_timeout = milliseconds_of(options.exec_timeout_s);
    // A command's own output has standard output for itself, unless JSON is asked for.
    follow.json = options.exec.empty() ? writes_json(options.json) : options.json;
    follow.patient = !once;
    if (options.all) return follow_all(options.place, follow);
    std::optional<Follow> following;  // ends before the session's loop
    Session session;
    const int code = session.run(options, [&](Session& running) {
        following.emplace(running.loop(), running.source(), follow);
        running.on_signal = [&following](int signal) { following->interrupt(signal); };
        following->start([&running](int exit_code) { running.finish(exit_code); });
    });
    following.reset();
    return code;
}

int run_show(const DecisionOptions& options) {
    Session session;
    return session.run(options, [&](Session& running) {
        show_decisions(running.source(), {options.id, options.all, writes_json(options.json)},
                       [&running](int code) { running.finish(code); });
    });
}

int run_settle(const DecisionOptions& options, bool completed) {
    SettleOptions settle;
    settle.id = *options.id;
    if (!completed) settle.failure = options.failure;
    if (const auto timeout = milliseconds_of(options.timeout_s)) settle.timeout = *timeout;
    settle.json = writes_json(options.json);
    Session session;
    return session.run(options, [&](Session& running) {
        settle_decision(running.loop(), running.source(), settle,
                        [&running](int code) { running.finish(code); });
    });
}

}  // namespace dynaplan::app
