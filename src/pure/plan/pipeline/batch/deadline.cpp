#include "plan/pipeline/batch/deadline.hpp"

#include <numeric>

#include "plan/pipeline/batch/quiet_hours.hpp"
#include "plan/pipeline/measure/scales.hpp"

namespace dynaplan::plan::pipeline {

namespace {

constexpr double peak_window_s = 600.0;  // replicas do not follow a shorter change of the load
constexpr double slack_share = 0.1;      // of the time that is left; leases pause, and loads rise
constexpr double least_working_s = 120.0;

}  // namespace

double working_time_s(double left_s, double request_s, double startup_s) {
    return std::max(least_working_s,
                    (1.0 - slack_share) * left_s - 2.0 * startup_s - long_request_factor * request_s);
}

void BacklogLoad::add(const Dispatcher& d, const RequestPrice& price, const RoleTick& tick) {
    const bool eager = d.prepaid && d.has_backlog(tick.now) && !d.expired(tick.now) && d.uses_lease();
    if (!eager && !d.has_deadline(tick.now)) return;
    const double work = d.remaining() * price.work[tick.role];
    running += std::max(d.rps, d.granted_at(tick.now) / price.seconds) * price.work[tick.role];
    if (eager) prepaid += work / std::max(peak_window_s, 2.0 * tick.startup.count());
    if (!d.has_deadline(tick.now)) return;
    const double left_s = (d.deadline.value_or(tick.now) - tick.now).count();
    const double working_s = working_time_s(left_s, price.seconds, tick.startup.count());
    shortest_working_s = std::min(shortest_working_s, working_s);
    least_slack_s = std::min(least_slack_s, left_s - working_s);
    planned += work / working_s;
    least += work / std::max(left_s, max_step_s);
}

void DeadlinePlan::measure(double peak, double room, double elapsed_s) {
    measured_s_ = std::min(peak_window_s, measured_s_ + elapsed_s);
    const double weight = std::min(1.0, ratio(elapsed_s, measured_s_));
    peak_ += (peak - peak_) * weight;
    room_ += (room - room_) * weight;
}

// It asks in small steps, because a budget would favor a large request over the reserves of other models.
// After a refusal it stops asking for a while, so that the model does not count as short of GPUs.
void DeadlinePlan::use_prepaid_gpus(double wanted, const RoleOutcome& outcome) {
    constexpr double patience_s = 30.0;  // a shared budget has answered by then
    constexpr std::int64_t replicas_per_step = 4;
    prepaid_rest_s_ = std::max(0.0, prepaid_rest_s_ - outcome.facts->work.elapsed);
    if (refused_s_ >= patience_s && need_.prepaid > outcome.replicas) {
        need_.prepaid = outcome.replicas;
        prepaid_rest_s_ = peak_window_s;
    } else if (prepaid_rest_s_ <= 0.0 && refused_s_ <= 0.0) {
        const Replicas step{std::max<std::int64_t>(1, outcome.replicas.count() / replicas_per_step)};
        need_.prepaid =
            std::max(need_.prepaid, std::min(Replicas{std::llround(wanted)}, outcome.replicas + step));
    }
    if (wanted <= static_cast<double>(need_.prepaid.count()) - 1.0)
        need_.prepaid = Replicas{std::llround(std::ceil(wanted))};
    need_.prepaid = wanted > 0.0 && outcome.bounded ? std::min(need_.prepaid, outcome.most) : Replicas{0};
}

double DeadlinePlan::plan(const BacklogLoad& backlogs, const RoleOutcome& outcome, double usable_share) {
    const RoleTick& tick = outcome.facts->tick;
    const Capacity& capacity = outcome.facts->capacity;
    const double elapsed_s = outcome.facts->work.elapsed;
    // The last minutes cannot make up for a rise of the load, or for a part of a replica.
    const bool is_close = backlogs.shortest_working_s <= peak_window_s;
    const Demand& demand = outcome.facts->demand;
    const double peak = is_close ? std::max(peak_, demand.load + demand.doubt.likely()) : peak_;
    // Dispatchers must use what they have before they get much more.
    const auto replicas_with = [&](double load) {
        if (load <= 0.0) return 0.0;
        const double usable = std::min(load, 2.0 * backlogs.running + tick.ranks);
        return std::min(capacity.engines_for((peak + usable) / usable_share) / tick.ranks, most_replicas);
    };
    refused_s_ = outcome.refused ? refused_s_ + elapsed_s : 0.0;
    use_prepaid_gpus(replicas_with(backlogs.prepaid), outcome);
    if (backlogs.planned <= 0.0) {
        need_ = {.prepaid = need_.prepaid};
        waited_s_ = urgent_in_vain_s_ = unfilled_s_ = 0.0;
        return 1.0;
    }
    if (outcome.refused && need_.replicas > outcome.replicas) waited_s_ += elapsed_s;

    const std::vector<double> rises = hourly_rises(outcome.yesterday, backlogs.shortest_working_s);
    const double wanted =
        replicas_with(first_hour_load(rises, backlogs.planned, std::max(0.0, room_ - peak_)));
    const auto ordered = static_cast<double>(need_.replicas.count());
    if (wanted > ordered)
        need_.replicas = Replicas{std::max(1LL, std::llround(is_close ? std::ceil(wanted) : wanted))};
    // A scale-down pauses the leases, for which the last minutes have no time.
    if (wanted <= ordered - 1.0 && !is_close) need_.replicas = Replicas{std::llround(std::ceil(wanted))};
    need_.replicas = std::min(need_.replicas, outcome.most);

    const auto share_with = [&](Replicas count) {
        const double engines = static_cast<double>(count.count()) * tick.ranks;
        const double room = usable_share * load_within_targets(engines, capacity);
        const double sum = std::accumulate(rises.begin(), rises.end(), 0.0, [&](double before, double rise) {
            return before + std::max(0.0, room - std::max(0.0, peak_ + rise));
        });
        return ratio(sum / static_cast<double>(rises.size()), backlogs.least, 1.0);
    };
    const bool filling = need_.replicas <= tick.ready || tick.ready > ready_;
    ready_ = tick.ready;
    unfilled_s_ = filling ? 0.0 : unfilled_s_ + elapsed_s;
    const bool stuck = unfilled_s_ > 2.0 * tick.startup.count() + peak_window_s;
    const double in_reach = share_with(stuck             ? tick.ready
                                       : outcome.refused ? outcome.replicas
                                                         : outcome.most);

    // A backlog that cannot end in time must not rank as load. The planner does not know a shared budget, so
    // it gives up once it has been refused at that rank.
    if (need_.urgent > Replicas{0} && outcome.refused && in_reach < 1.0) urgent_in_vain_s_ += elapsed_s;
    const bool possible = share_with(outcome.most) >= 1.0 && urgent_in_vain_s_ < peak_window_s;
    need_.urgent = possible && waited_s_ >= backlogs.least_slack_s / 2.0 ? need_.replicas : Replicas{0};
    return in_reach;
}

}  // namespace dynaplan::plan::pipeline
