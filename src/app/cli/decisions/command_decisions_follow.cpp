#include "app/cli/decisions/command_decisions_follow.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

#include "app/adapters/jitter.hpp"
#include "app/cli/commands.hpp"
#include "app/cli/decisions/command_decisions_http.hpp"
#include "app/cli/decisions/command_decisions_text.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/base/pool_counts.hpp"

namespace dynaplan::app {

namespace {

using std::chrono::milliseconds;

// One long poll. Below the 60 s that the API grants, and below the idle time of usual proxies.
constexpr milliseconds poll_wait{25'000};
// A long poll that ends sooner without a decision was not really one: the next comes after a pause.
constexpr milliseconds poll_least{50};
// On top of --timeout for an answer that is under way; an acknowledgement gets as much after an interrupt.
constexpr milliseconds answer_grace{2'000};
// Copies of a secret follow each other within a minute or so.
constexpr milliseconds token_patience{120'000};
// A planner that restarts is back within seconds: it is found soon, at little cost.
constexpr net::BackoffOptions outage_pauses{milliseconds{100}, milliseconds{2'000}, 2.0, 0.2, 0};

std::string number(DecisionId id) { return "decision " + std::to_string(id); }

Trouble not_leading(const std::string& what) {
    return {Trouble::Kind::unavailable,
            "the planner is on standby or its store is unavailable: " + what + " until it is the leader"};
}

ShellCommand::Variables variables_of(const SeenDecision& decision, const std::string& url) {
    const auto text = [](const std::optional<std::int64_t>& n) {
        return n ? std::to_string(*n) : std::string{};
    };
    return {{"DYNAPLAN_DECISION_ID", std::to_string(decision.id)},
            {"DYNAPLAN_PREFILL", text(decision.prefill)},
            {"DYNAPLAN_DECODE", text(decision.decode)},
            {"DYNAPLAN_POOLS", decision.pools.empty() ? "" : wire::pools_json(decision.pools)},
            {"DYNAPLAN_REMOVE_PREFILL_WORKERS", runtime::shell_words(decision.remove_workers.prefill)},
            {"DYNAPLAN_REMOVE_DECODE_WORKERS", runtime::shell_words(decision.remove_workers.decode)},
            {"DYNAPLAN_REASON", decision.reason},
            {"DYNAPLAN_DECISION", decision.json},
            {"DYNAPLAN_URL", url},
            {"DYNAPLAN_DEPLOYMENT", deployment_in(url)}};
}

}  // namespace

Follow::Follow(boost::asio::io_context& loop, DecisionSource& source, FollowOptions options)
    : source_{source},
      options_{std::move(options)},
      command_{loop},
      backoff_{outage_pauses, random_part},
      pause_{loop},
      bound_{loop} {}

void Follow::start(Done done) {
    done_ = std::move(done);
    if (options_.timeout) {
        deadline_ = Clock::now() + *options_.timeout;
        arm_timeout();
    }
    if (options_.after) {
        after_ = *options_.after;
        poll();
    } else {
        begin();
    }
}

// The usual end is an empty answer to a poll that was only as long as the time that was left.
void Follow::arm_timeout() {
    bound_.expires_at(deadline_ + answer_grace);
    bound_.async_wait([this](const boost::system::error_code& error) {
        if (!error && !command_.running() && !acknowledging_) finish(exit_code::timed_out);
    });
}

std::optional<milliseconds> Follow::remaining() const {
    if (!options_.timeout) return std::nullopt;
    return std::max(milliseconds{0}, std::chrono::ceil<milliseconds>(deadline_ - Clock::now()));
}

// Where to begin when nobody said: with the newest decision, in case its acknowledgement never came.
void Follow::begin() {
    source_.standing([this](Answer<Standing> standing) {
        if (!standing) return pause(standing.error(), [this] { begin(); });
        // A planner that does not lead may know nothing yet, or something old.
        if (!standing->leading) return pause(not_leading("waiting"), [this] { begin(); });
        answered();
        if (!standing->newest) return poll();
        after_ = newest_seen_ = standing->newest->id;
        if (standing->newest->open()) {
            take(std::move(*standing->newest));
        } else {
            poll();
        }
    });
}

void Follow::poll() {
    if (check_ids_) return check_ids();
    const auto left = remaining();
    const milliseconds wait = left ? std::min(*left, poll_wait) : poll_wait;
    source_.next(after_, wait, [this, wait, asked = Clock::now()](Answer<std::optional<SeenDecision>> next) {
        if (!next) {
            check_ids_ = true;
            return pause(next.error(), [this] { poll(); });
        }
        if (!*next && remaining() == milliseconds{0}) return finish(exit_code::timed_out);
        if (!*next && Clock::now() - asked < std::min(wait, poll_least))
            return pause({Trouble::Kind::unavailable, "long poll returned immediately"}, [this] { poll(); });
        answered();
        if (*next) return take(std::move(**next));
        poll();
    });
}

bool Follow::went_back(const Standing& standing) {
    const DecisionId newest = standing.newest ? standing.newest->id : -1;
    if (!standing.leading) return false;
    check_ids_ = false;
    if (newest >= newest_seen_) return false;
    fail("the planner's latest decision is " + std::to_string(newest) + " after " +
         std::to_string(newest_seen_) +
         " was seen: its store was replaced (or decisions.store is memory); restart this command");
    return true;
}

void Follow::check_ids() {
    source_.standing([this](Answer<Standing> standing) {
        if (!standing) return pause(standing.error(), [this] { poll(); });
        answered();
        if (went_back(*standing)) return;
        // A stand-by is asked the next time.
        check_ids_ = false;
        poll();
        check_ids_ = !standing->leading;
    });
}

void Follow::take(SeenDecision decision) {
    if (after_ >= 0 && decision.id > after_ + 1)
        tell("no decisions retained between " + number(after_) + " and " + std::to_string(decision.id));
    after_ = decision.id;
    newest_seen_ = std::max(newest_seen_, decision.id);
    if (options_.exec.empty()) {
        if (!show(decision, options_.json)) return fail("failed to write to standard output");
        if (options_.on_taken) options_.on_taken();
        return handled();
    }
    if (!decision.open()) {
        tell(number(decision.id) + " is " + (decision.state.empty() ? "closed" : decision.state) +
             " already; skipping");
        return poll();
    }
    examine(decision);
}

// Only the newest open decision is carried out, and only on the word of a planner that leads.
void Follow::examine(const SeenDecision& decision) {
    source_.standing([this, decision](Answer<Standing> standing) {
        if (!standing) return pause(standing.error(), [this, decision] { examine(decision); });
        if (!standing->leading) {
            return pause(not_leading(number(decision.id) + " is deferred"),
                         [this, decision] { examine(decision); });
        }
        answered();
        if (went_back(*standing)) return;
        hopeless_ = standing->token_missing;
        if (hopeless_) return fail("a token is required to acknowledge decisions: use --token-file");
        const SeenDecision& newest = *standing->newest;
        if (newest.id > decision.id) {
            tell(number(decision.id) + " is superseded by " + std::to_string(newest.id) + "; skipping");
            return poll();
        }
        if (!newest.open()) {
            tell(number(decision.id) + " is " + newest.state + " already; skipping");
            return poll();
        }
        execute(decision);
    });
}

void Follow::execute(const SeenDecision& decision) {
    tell(readable(decision) + ": running the command");
    executing_ = true;
    if (options_.on_taken) options_.on_taken();
    const auto started =
        command_.start(options_.exec, variables_of(decision, source_.url()), options_.exec_timeout,
                       [this, decision](const ShellCommand::End& end) { command_ended(decision, end); });
    if (!started) command_ended(decision, {false, started.error().message});
}

void Follow::command_ended(const SeenDecision& decision, const ShellCommand::End& end) {
    if (signal_ != 0) {
        // Whether it did its work cannot be told: whoever follows next is given the decision again.
        tell(number(decision.id) + " stays open: its command was interrupted and " + end.how);
        return finish(exit_code::interrupted);
    }
    if (!end.succeeded) {
        any_failed_ = true;
        tell(number(decision.id) + ": the command " + end.how);
        if (!source_.knows_failure()) {
            tell(number(decision.id) +
                 " stays open until it times out: the etcd keys cannot record a failure; use --url to record "
                 "failures");
            return handled();
        }
    }
    acknowledge(decision, end.succeeded
                              ? std::nullopt
                              : std::optional{SchedulerFailure{"the scheduler's command " + end.how}});
}

void Follow::acknowledge(const SeenDecision& decision, const std::optional<SchedulerFailure>& failure) {
    acknowledging_ = true;
    source_.settle(decision.id, failure, [this, decision, failure](Answer<SeenDecision> settled) {
        // The work is done, and a token that was replaced reaches the planner and us at different times.
        if (!settled && settled.error().kind == Trouble::Kind::not_admitted) {
            if (!not_admitted_since_) not_admitted_since_ = Clock::now();
            if (Clock::now() - *not_admitted_since_ < token_patience)
                settled.error().kind = Trouble::Kind::unavailable;
        } else {
            not_admitted_since_.reset();
        }
        if (!settled && settled.error().may_pass())
            return pause(settled.error(), [this, decision, failure] { acknowledge(decision, failure); });
        acknowledging_ = false;
        if (!settled) {
            hopeless_ = settled.error().kind == Trouble::Kind::not_admitted;
            return fail(settled.error().message + ": " + number(decision.id) + " is not acknowledged");
        }
        answered();
        tell(number(decision.id) + (settled->state == "failed" ? " is marked as " : " is ") +
             (settled->state.empty() ? "closed" : settled->state));
        if (options_.json && !show(*settled, true)) return fail("failed to write to standard output");
        handled();
    });
}

void Follow::handled() {
    ++handled_;
    executing_ = false;
    if (options_.count && handled_ >= *options_.count)
        return finish(any_failed_ ? exit_code::failed : exit_code::done);
    if (signal_ != 0) return finish(signal_ == SIGINT ? exit_code::interrupted : exit_code::done);
    if (winding_down_) return finish(exit_code::done);
    if (remaining() == milliseconds{0}) return finish(exit_code::timed_out);
    poll();
}

void Follow::pause(const Trouble& trouble, std::function<void()> again) {
    const bool unreachable = trouble.kind == Trouble::Kind::unreachable;
    if (!unreachable) ever_answered_ = true;
    hopeless_ = trouble.kind == Trouble::Kind::not_admitted;
    if (!trouble.may_pass() || (unreachable && !ever_answered_ && !options_.patient))
        return fail(trouble.message);
    if (!std::exchange(troubled_, true)) tell(trouble.message + "; retrying");
    milliseconds delay = backoff_.next().value_or(outage_pauses.max);
    const auto left = remaining();
    // An acknowledgement is not given up because the time to wait for decisions is over.
    if (left && !acknowledging_) {
        if (*left == milliseconds{0}) return finish(exit_code::timed_out);
        delay = std::min(delay, *left);
    }
    pause_.expires_after(delay);
    pause_.async_wait([this, again = std::move(again)](const boost::system::error_code& error) {
        if (!error && done_) again();
    });
}

void Follow::answered() {
    ever_answered_ = true;
    if (std::exchange(troubled_, false)) tell("the planner is available again");
    backoff_.reset();
}

void Follow::interrupt(int signal) {
    if (!done_) return;
    const bool again = std::exchange(signal_, signal) != 0;
    if (command_.running()) return command_.pass_on(again ? SIGKILL : signal);
    if (!acknowledging_ || again) {
        return finish(signal == SIGINT || acknowledging_ ? exit_code::interrupted : exit_code::done);
    }
    // The work is done: the planner should hear of it if it can.
    bound_.expires_after(answer_grace);
    bound_.async_wait([this](const boost::system::error_code& error) {
        if (error || !acknowledging_) return;
        tell("no response to the acknowledgement: the decision stays open");
        finish(exit_code::interrupted);
    });
}

void Follow::wind_down() {
    winding_down_ = true;
    if (!executing_) finish(exit_code::done);
}

void Follow::tell(const std::string& what) const {
    say(options_.label.empty() ? what : options_.label + ": " + what);
}

bool Follow::show(SeenDecision decision, bool as_json) {
    if (!options_.label.empty()) {
        std::string head;
        wire::JsonWriter{head}.begin_object().member("deployment", options_.label);
        decision.json = head + ',' + decision.json.substr(1);
    }
    hopeless_ = !print(decision, as_json, options_.label);
    return !hopeless_;
}

void Follow::fail(const std::string& why) {
    tell(why);
    finish(exit_code::failed);
}

void Follow::finish(int exit_code) {
    source_.stop();
    pause_.cancel();
    bound_.cancel();
    if (const auto done = std::exchange(done_, nullptr)) done(exit_code);
}

}  // namespace dynaplan::app
