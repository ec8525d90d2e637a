#include "batch_run.hpp"

#include <algorithm>
#include <utility>

namespace dynaplan::unattended {

Effects BatchRun::Watched::step(const Event& event) {
    Effects effects = planner.step(event);
    for (const Effect& effect : effects) {
        if (const auto* diagnostics = std::get_if<DiagnosticsReport>(&effect.body)) report = *diagnostics;
    }
    return effects;
}

BatchRun::BatchRun(Deployment deployment, std::vector<Disturbance> disturbances)
    : deployment_{std::move(deployment)},
      disturbances_{std::move(disturbances)},
      fleet_{deployment_, disturbances_},
      watched_{plan::Planner{deployment_.config()}},
      loop_{watched_, fleet_, {}} {
    loop_.run_until(at_seconds(0.0));
}

void BatchRun::step() {
    tell(now_s_ + 1.0);
    send();
    now_s_ += step_s;
    tell(now_s_);
    loop_.run_until(at_seconds(now_s_));
    loop_.take_notes();
    loop_.forget_decisions();
    count();
}

void BatchRun::step_beside(const BatchRun& other) {
    send();
    now_s_ += step_s;
    std::vector<Event> ignored;
    fleet_.run_until(at_seconds(now_s_), ignored);
    ScaleTo decision;
    decision.decode = other.fleet_.target(Role::decode);
    fleet_.apply(decision, at_seconds(now_s_), 0);
    count();
}

BatchTally BatchRun::run(double seconds) {
    tally = {};
    for (const double end_s = now_s_ + seconds; now_s_ < end_s;) step();
    return tally;
}

void BatchRun::restart_planner() {
    watched_.planner = plan::Planner::load(watched_.planner.save()).value();
    watched_.planner.resume(at_seconds(now_s_));
    loop_.feed({at_seconds(now_s_), TickDue{}});
}

void BatchRun::set_budget(std::int64_t gpus) {
    loop_.feed({at_seconds(now_s_), ConfigChanged{{{"max_gpu_budget", gpus}}}});
}

double BatchRun::request_work(const Dispatch& d) const {
    const Speed& speed = deployment_.speed.decode;
    return (d.osl * speed.request_s + d.isl / deployment_.isl * speed.prompt_s) /
           (1.0 - speed.fixed_s / deployment_.itl_s);
}

double BatchRun::wanted() const {
    const RoleEngines& engines = fleet_.engines(Role::decode);
    const double full_batch = deployment_.batch_at_rate(deployment_.capacity(Role::decode));
    switch (dispatch->conduct) {
        case Conduct::follows_lease: return std::min(limit_, dispatch->count);
        case Conduct::gated: return dispatch->count * full_batch * engines.working() - engines.running();
        case Conduct::silent:
        case Conduct::ignores_lease: return dispatch->count;
        case Conduct::hangs:
        case Conduct::echoes: break;
    }
    return 0.0;
}

// The requests that end in this step are replaced at once, as far as the limit allows.
void BatchRun::send() {
    constexpr double last_request = 0.5;  // a fluid never drains by itself
    if (!dispatch) {
        in_flight_ = 0.0;
        return fleet_.hold({});
    }
    const double tokens = fleet_.engines(Role::decode).pools().front().batch_tokens();
    double staying = in_flight_ * std::max(0.0, 1.0 - tokens / dispatch->osl);
    if (staying < last_request) staying = 0.0;
    const double started = std::clamp(wanted() - staying, 0.0, dispatch->backlog);
    tally.batch_load += (in_flight_ - staying) * request_work(*dispatch) / step_s;
    dispatch->backlog -= started;
    in_flight_ = staying + started;
    fleet_.hold({in_flight_, started, dispatch->isl, dispatch->osl});
}

void BatchRun::tell(double at_s) {
    if (!dispatch || dispatch->conduct == Conduct::silent || dispatch->conduct == Conduct::gated) return;
    const double told = dispatch->conduct == Conduct::hangs    ? dispatch->count
                        : dispatch->conduct == Conduct::echoes ? limit_
                                                               : in_flight_;
    BatchReported report{name, std::llround(told), dispatch->isl, dispatch->osl};
    report.prepaid = dispatch->prepaid;
    if (std::isfinite(dispatch->backlog)) report.backlog = std::llround(std::ceil(dispatch->backlog));
    if (dispatch->deadline_s) report.deadline_in = Seconds{*dispatch->deadline_s - at_s};
    loop_.feed({at_seconds(at_s), std::move(report)});
    limit_ = static_cast<double>(watched_.planner.policy().lease_of(name).value_or(0));
}

void BatchRun::count() {
    const std::int64_t held = fleet_.engines(Role::decode).pools().front().held();
    tally.steps += 1.0;
    tally.starts += static_cast<double>(std::max<std::int64_t>(0, held - std::exchange(held_, held)));
    tally.replicas += static_cast<double>(held);
    tally.most_replicas = std::max(tally.most_replicas, held);
    tally.requests += fleet_.last_step().eligible;
    tally.in_time += fleet_.last_step().in_time;
    tally.load += fleet_.last_step().started / step_s / deployment_.capacity(Role::decode);
}

}  // namespace dynaplan::unattended
