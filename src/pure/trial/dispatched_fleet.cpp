#include "trial/dispatched_fleet.hpp"

#include <utility>

namespace dynaplan::trial {

namespace {

constexpr Seconds turn{0.1};  // it replaces a finished request this soon
constexpr std::int64_t turns_per_report = 10;
constexpr std::uint64_t stream_lengths = 8;  // the fleet uses the lower ones

}  // namespace

DispatchedFleet::DispatchedFleet(sim::Fleet& fleet, const std::optional<BatchJob>& job, std::uint64_t seed,
                                 std::function<std::int64_t()> limit)
    : fleet_{fleet},
      job_{job.value_or(BatchJob{})},
      lengths_{sim::Random{seed}.fork(stream_lengths)},
      answer_{std::move(limit)} {
    if (job) acts_at_ = fleet.config().start + turn;
}

void DispatchedFleet::run_until(TimePoint until, std::vector<Event>& out) {
    while (acts_at_ && *acts_at_ <= until) {
        const TimePoint now = *acts_at_;
        fleet_.run_until(now, out);
        acts_at_ = now + turn;
        act(now, out);
    }
    fleet_.run_until(until, out);
}

// A request that is lost or refused is sent again.
std::int64_t DispatchedFleet::backlog() const {
    return job_.requests - fleet_.batch().finished - fleet_.batch().in_flight;
}

void DispatchedFleet::act(TimePoint now, std::vector<Event>& out) {
    const std::int64_t phase = turns_++ % turns_per_report;
    if (phase == 1) limit_ = answer_();
    while (backlog() > 0 && fleet_.batch().in_flight < limit_) {
        const std::int64_t isl = job_.isl.draw(lengths_);
        if (!fleet_.send_batch(isl, job_.osl.draw(lengths_))) break;
    }
    const Seconds elapsed = now - fleet_.config().start;
    if (fleet_.batch().finished == job_.requests) {
        ended_ = elapsed;
        acts_at_.reset();
    } else if (phase != 0) {
        return;
    }
    BatchReported report{name, fleet_.batch().in_flight, job_.isl.mean, job_.osl.mean, backlog()};
    report.cached_isl = fleet_.config().traffic.kv_hit_rate * job_.isl.mean;
    if (job_.deadline) report.deadline_in = *job_.deadline - elapsed;
    out.push_back({now, std::move(report)});
}

BatchOutcome DispatchedFleet::outcome() const {
    return {fleet_.batch().finished, fleet_.batch().output_tokens, ended_};
}

}  // namespace dynaplan::trial
