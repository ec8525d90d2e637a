#include "explain/explanation.hpp"

#include <algorithm>
#include <cmath>

#include "core/plural.hpp"
#include "explain/margin_text.hpp"
#include "explain/model_conditions.hpp"
#include "explain/pool_text.hpp"
#include "explain/range_text.hpp"
#include "explain/reason_text.hpp"
#include "explain/schedule_text.hpp"
#include "explain/trial_text.hpp"
#include "wire/base/figures.hpp"
#include "wire/base/json_units.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/step/json_effect.hpp"

namespace dynaplan::explain {

namespace {

std::string replicas(Replicas n) { return std::to_string(n.count()); }

std::string latency_name(Role role) { return role == Role::prefill ? "TTFT" : "ITL"; }

std::string counts(const RoleWhy& y) {
    std::string out = replicas(y.ready) + " ready";
    if (y.expected && *y.expected != y.ready) out += ", " + replicas(*y.expected) + " expected";
    if (y.unavailable > Replicas{0}) out += ", " + replicas(y.unavailable) + " lost or overdue";
    return out + ".";
}

std::string load_part(Role role, const RoleWhy& y) {
    if (!y.load_reason) return "";
    std::string out = " Load scaling: " + std::string{to_string(*y.load_reason)};
    if (y.load_desired) out += ", recommends " + replicas(*y.load_desired);
    if (!y.missing_capability.empty()) out += "; " + missing_capability_text(role, y);
    if (y.estimate_max && y.estimate_min && y.target && y.threshold) {
        const bool one = *y.estimate_max == *y.estimate_min;
        out += "; " + latency_name(role) + " is estimated at " +
               (one ? wire::brief(*y.estimate_max)
                    : wire::brief(y.estimate_min->count()) + " to " + wire::brief(*y.estimate_max)) +
               " on " + std::to_string(y.engines) + (y.engines == 1 ? " engine" : " engines") +
               ": scales up when all are above " + wire::brief(*y.target) + ", down when all are below " +
               wire::brief(*y.threshold) + " and the remaining engines can handle the load";
    }
    if (y.best_reachable) out += "; an idle engine already takes " + wire::brief(*y.best_reachable);
    if (y.engines_left_out > 0)
        out += "; " + pluralized(y.engines_left_out, "engine") + " excluded as silent or stuck";
    if (y.engines_untrusted > 0)
        out += "; pass times of " + pluralized(y.engines_untrusted, "engine") +
               " deviate from the model, so estimates use measured times";
    return out + ".";
}

std::string throughput_part(const RoleWhy& y) {
    if (!y.throughput_reason) return "";
    std::string out = " Throughput scaling: " + std::string{to_string(*y.throughput_reason)};
    if (y.throughput_desired) out += ", recommends " + replicas(*y.throughput_desired);
    if (y.demand_rps && y.engine_rps && *y.engine_rps > 0.0) {
        out += "; " + wire::brief(*y.demand_rps) + " requests/s are forecast, and engine capacity is " +
               wire::brief(*y.engine_rps) + " requests/s before burst headroom";
    }
    return out + ".";
}

std::string bounds_part(const RoleWhy& y) {
    std::string out;
    if (!y.clamps.empty()) {
        out = " Adjusted by:";
        for (const ClampStage s : y.clamps) out += " " + std::string{to_string(s)};
        out += ".";
    }
    if (y.needed) {
        out += " Scale-down below " + replicas(*y.needed) +
               " is delayed: that capacity was recently needed or added.";
    }
    if (y.held) out += " Unchanged: " + std::string{to_string(*y.held)} + ".";
    if (y.minimum) {
        out += " Lower bound: " + replicas(*y.minimum);
        if (y.floor && *y.floor > *y.minimum) out += " (minimum), " + replicas(*y.floor) + " (forecast)";
        out += ".";
    }
    return out;
}

std::string source_of(DemandBasis basis) {
    switch (basis) {
        case DemandBasis::saturation: return "saturated engines";
        case DemandBasis::recurrence: return "a recurring pattern";
        case DemandBasis::predictor: return "the load predictor";
        case DemandBasis::traffic: return "traffic metrics";
        case DemandBasis::unserved: return "requests that the frontend queues or rejects";
        case DemandBasis::bursts: return "the minimum that earlier peaks have needed";
        case DemandBasis::idle: return "idle engines";
        case DemandBasis::unknown: return "incomplete data";
        case DemandBasis::measured: break;
    }
    return "measured work";
}

std::string end_of(const ReasonText& text, std::optional<TimePoint> deadline = {},
                   std::optional<TimePoint> now = {}) {
    if (text.end.empty()) return "";
    return " This ends when " + std::string{text.end} +
           (text.expires && deadline && now ? ", or " + wire::in_about(*deadline, *now) : "") + ".";
}

ReasonText text_of_reason(Reason reason, const RoleWhy& y) {
    return y.stages ? reason_text(reason, *y.stages) : reason_text(reason);
}

// The end of a wait for a scale-down if its time is known, or else the end of `reason`.
std::string end_of_wait(const RoleWhy& y, std::optional<Reason> reason, std::optional<TimePoint> now) {
    if (!y.stages || !y.stages->scale_down_at || !now)
        return reason ? end_of(text_of_reason(*reason, y)) : "";
    return " If the load stays low, the earliest scale-down is " +
           wire::in_about(*y.stages->scale_down_at, *now) + ".";
}

// The load and the request rate are means over different windows, so after a change they differ.
std::string rate_of_load(const RoleWhy& y, double load) {
    if (!y.demand_rps || !y.engine_rps) return "";
    constexpr double equal_share = 0.05;
    const double rps = load * *y.engine_rps;
    std::string arrivals = " (" + wire::brief(*y.demand_rps) + " requests/s)";
    if (std::abs(rps - *y.demand_rps) <= equal_share * rps) return arrivals;
    return ", the work of " + wire::brief(rps) + " requests/s as a mean over up to 2 minutes, " +
           "which differs from the arrivals within policy.averages_window_s" + arrivals;
}

std::string demand_sentence(const RoleWhy& y, const Stages& s) {
    const DemandResult& demand = s.demand;
    const bool from_traffic = demand.basis == DemandBasis::traffic;
    std::string out =
        " Demand: the load is " + (demand.load ? wire::brief(*demand.load) + " replicas" : "unknown");
    if (demand.load && !from_traffic) out += rate_of_load(y, *demand.load);
    const char* doubt = s.capacity.rps_min ? " at the least capacity" : " with work that is not measured";
    if (demand.most_load) out += ", or up to " + wire::brief(*demand.most_load) + doubt;
    if (from_traffic && y.demand_rps) {
        out += ", and traffic metrics forecast " + wire::brief(*y.demand_rps) + " requests/s";
    } else if (demand.forecast) {
        out += ", and the forecast for the next " + wire::brief(demand.horizon.count()) + " s is " +
               wire::brief(*demand.forecast) + ", based on " + source_of(demand.basis) + margin_clauses(s);
    }
    if (demand.waiting > 0.0)
        out += "; " + pluralized(std::llround(*demand.waiting), "request") + " waiting in the frontend";
    if (demand.rejected_rps > 0.0)
        out += (demand.rejected_at_engines ? "; the engines reject or lose " : "; the frontend rejects ") +
               wire::brief(*demand.rejected_rps) + " requests/s";
    if (demand.traffic_disagrees) out += "; traffic metrics contradict the engines and are ignored";
    return out + ".";
}

// The replicas that carry the forecast of measured work with headroom; not rounded.
std::optional<double> need_of(const Stages& s) {
    if (!s.demand.forecast || !s.capacity.utilization || s.demand.basis == DemandBasis::traffic)
        return std::nullopt;
    return *s.demand.forecast / *s.capacity.utilization;
}

std::string capacity_sentence(const RoleWhy& y, const Stages& s) {
    constexpr double rounding = 0.005;
    const CapacityResult& capacity = s.capacity;
    if (!y.engine_rps && !capacity.utilization && !y.best_reachable) return " Capacity: unknown.";
    std::string out = " Capacity: " + capacity_clause(y, capacity);
    if (capacity.utilization) out += ", planned utilization is " + wire::percent(*capacity.utilization);
    if (const auto need = need_of(s)) out += ", so the forecast needs " + wire::brief(*need) + " replicas";
    if (s.recommend.reason == Reason::no_change && s.pools.empty() &&
        need_of(s) > static_cast<double>(s.recommend.replicas.count()) + rounding)
        out += ", but that is still a guess, and requests are in time";
    if (capacity.learned_limit)
        out += "; a trial showed that " + learned_limit_clause(*capacity.learned_limit) +
               ", which the utilization includes";
    out += gain_clause(s);
    if (capacity.attainment && capacity.attainment_source == AttainmentSource::estimated)
        out += "; estimated SLO attainment over about 10 minutes is " + wire::percent(*capacity.attainment);
    if (y.best_reachable) out += "; an idle replica misses the target, at " + wire::brief(*y.best_reachable);
    return out + ".";
}

std::string outcomes_sentence(const CapacityResult& capacity, const std::optional<MeasuredOutcomes>& m) {
    if (capacity.attainment_source == AttainmentSource::unknown) {
        return " Outcomes: SLO attainment is unknown, because a router may be holding requests back from the "
               "engines. To measure it, set traffic.scrape_urls to the frontend's metrics page.";
    }
    if (!m || !m->attainment) return "";
    std::string out = " Outcomes: measured SLO attainment is " + wire::percent(*m->attainment) +
                      " of the deployment's " + pluralized(std::llround(m->requests), "request") +
                      " in the last " + wire::brief(m->window.count()) + " s";
    if (capacity.estimated_attainment)
        out +=
            " (the estimate for this role over 10 minutes: " + wire::percent(*capacity.estimated_attainment) +
            ")";
    out += mean_latencies(*m, ", ");
    if (const std::string range = attainment_range(*m); !range.empty())
        out += "; histograms do not show single requests, so the true attainment may be " + range;
    return out + ".";
}

// ", because CAUSE", or nothing without a cause.
std::string because(std::string_view cause) { return cause.empty() ? "" : ", because " + std::string{cause}; }

// Only the classic policy ends a sentence with the code of its reason.
std::string full_stop(Reason reason, const RoleWhy& y) {
    return y.stages ? "." : " (" + std::string{to_string(reason)} + ").";
}

std::string stage_sentence(const std::string& name, const Stages& s, const StageResult& stage,
                           const StageResult* input) {
    const std::string out = " " + name + ": " + pluralized(stage.replicas.count(), "replica");
    const std::string_view cause = reason_text(stage.reason, s).cause;
    const bool passed_on =
        input != nullptr && input->replicas == stage.replicas && reason_text(input->reason, s).cause == cause;
    return passed_on ? out + "." : out + because(cause) + ".";
}

std::string breach_text(const EngineBreach& breach) {
    // A breach triggers a tick as soon as it begins, so the two are often close.
    const double digits = wire::brief(breach.value) == wire::brief(breach.limit) ? 6.0 : 3.0;
    const std::string value = wire::brief(breach.value, digits);
    const std::string limit = ", above the limit of " + wire::brief(breach.limit, digits);
    if (breach.kind == BreachKind::queue) return value + " queued requests" + limit;
    return (breach.kind == BreachKind::itl ? "an ITL of " : "an expected TTFT of ") + value + " ms" + limit +
           " ms";
}

// Says why the count is not the need of the forecast, rounded up.
std::string recommend_sentence(const Stages& s) {
    const std::string out = stage_sentence("Recommend", s, s.recommend, nullptr);
    const Reason reason = s.recommend.reason;
    if (s.breach) return out + " One engine has " + breach_text(*s.breach) + ".";
    const std::optional<double> need = need_of(s);
    if (!need || (reason != Reason::no_change && reason != Reason::scale_up)) return out;
    constexpr double rounding = 1e-6;
    const Replicas for_need = s.recommend.replicas - (s.trial ? s.trial->replicas : Replicas{0});
    const double surplus = static_cast<double>(for_need.count()) - std::ceil(*need - rounding);
    if (surplus < 0.0) return out + " The shortfall is too small or too recent to add another replica.";
    return surplus > 0.0 ? out + " This also covers the rise in load until the next scale-up could be ready."
                         : out;
}

// `held` follows the recommendation.
std::vector<std::string> lines_of(Role role, const RoleWhy& y, const DiagnosticsReport& report,
                                  const std::string& held) {
    std::vector<std::string> lines{counts(y)};
    const auto add = [&lines](const std::string& sentences) {
        if (!sentences.empty()) lines.push_back(sentences.substr(1));  // without the separating space
    };
    if (!y.stages) {
        for (const std::string& part : {load_part(role, y), throughput_part(y), bounds_part(y)}) add(part);
        return lines;
    }
    const Stages& s = *y.stages;
    if (y.estimate_max && y.target) {
        lines.back() += " " + latency_name(role) + " is estimated at " + wire::brief(*y.estimate_max) +
                        " now; the target is " + wire::brief(*y.target) + ".";
    }
    add(demand_sentence(y, s) + margin_advice(s));
    add(tuning_sentences(s));
    add(correction_sentences(s));
    add(reserve_sentences(s));
    add(left_out_sentence(s));
    add(capacity_sentence(y, s));
    add(outcomes_sentence(s.capacity, report.measured));
    add(schedule_sentence(s.schedule));
    add(schedule_maximum_sentence(s.schedule_maximum));
    if (s.trial) lines.push_back(trial_sentence(*s.trial));
    // The later stages do not show a hold if the stabilize stage has already kept the count.
    add(recommend_sentence(s) + (s.recommend.replicas != s.hold.replicas ? held : ""));
    add(stage_sentence("Stabilize", s, s.stabilize, &s.recommend));
    if (report.shrink_after)
        lines.back() += " The scale-down window is " + wire::brief(report.shrink_after->count()) + " s.";
    add(stage_sentence("Hold", s, s.hold, &s.stabilize));
    for (std::string& line : pool_lines(s)) lines.push_back(std::move(line));
    add(stage_sentence("Limit", s, s.limit, &s.hold));
    return lines;
}

// The wait for the next trial blocks no other change, and has its own sentences.
bool waits_for_trial(Reason reason, const RoleWhy& y) {
    return reason == Reason::growth_ineffective && y.stages && !y.stages->baselines.empty();
}

bool blocks(const Hold& hold, Role role, const RoleWhy& y) {
    return hold.role == role && !waits_for_trial(hold.reason, y);
}

std::string held_sentence(const Hold& hold, const RoleWhy& y) {
    if (!y.stages) return " Held: " + std::string{to_string(hold.reason)} + ".";
    return " " + hold_effect(hold.reason, false) + because(hold_text(hold.reason, y).cause) + ".";
}

std::string rates_text(double demand_rps, double engine_rps) {
    return wire::brief(demand_rps) + " req/s at " + wire::brief(engine_rps) + " each";
}

std::string pipeline_detail(const RoleWhy& y, const Stages& s, Replicas from, bool grows) {
    if (s.safety) return std::string{reason_text(Reason::safety_limit, s).cause};
    // With pools, the stages do not count real replicas.
    const bool resized = s.recommend.reason != Reason::no_change && s.recommend.replicas == s.hold.replicas;
    if (!s.pools.empty() && !resized) return pool_detail(s);
    if (!s.pools.empty()) from = s.recommend.replicas + Replicas{grows ? -1 : 1};
    // A minimum, a maximum or a budget made a change that goes further than the policy, or the other way.
    const bool further = grows ? s.limit.replicas > s.hold.replicas : s.limit.replicas < s.hold.replicas;
    const Replicas asked = further && s.pools.empty() ? from : s.recommend.replicas + y.unavailable;
    const Reason reason = (grows ? asked > from : asked < from) ? s.recommend.reason : s.limit.reason;
    if (reason == Reason::latency_breach && s.breach) return "one engine has " + breach_text(*s.breach);
    if (grows && asked > from && s.trial && s.trial->replicas > Replicas{0}) return trial_clause(*s.trial);
    const std::string_view cause = reason_text(reason, s).cause;
    const bool has_figures = reason == Reason::floor_applied || reason == Reason::scale;
    if (!cause.empty() && !has_figures && (grows || asked >= from)) return std::string{cause};
    if (s.demand.basis == DemandBasis::traffic && y.demand_rps && y.engine_rps)
        return "traffic metrics forecast " + wire::brief(*y.demand_rps) +
               " requests/s, and a replica serves " + wire::brief(*y.engine_rps);
    if (!s.demand.forecast || !s.capacity.utilization) return "based on " + source_of(s.demand.basis);
    return "forecast load of " + wire::brief(*s.demand.forecast) + " replicas, at " +
           wire::percent(*s.capacity.utilization) + " utilization" +
           (s.demand.basis == DemandBasis::measured ? "" : ", based on " + source_of(s.demand.basis));
}

std::string classic_detail(Role role, const RoleWhy& y, bool grows) {
    std::string out;
    if (y.estimate_max && y.target && grows == (*y.estimate_max > *y.target))
        out = latency_name(role) + " " + wire::brief(y.estimate_max->count()) + (grows ? " > " : " <= ") +
              wire::brief(*y.target);
    if (y.demand_rps && y.engine_rps)
        out += (out.empty() ? "" : ", ") + rates_text(*y.demand_rps, *y.engine_rps);
    return out.empty() ? std::string{to_string(y.load_reason.value_or(Reason::scale))} : out;
}

std::string hold_sentence(const Hold& hold, const RoleWhy& y, bool scaling,
                          const ExplanationContext& context) {
    // The wait after a start or reconnect has the same reason, but always a deadline.
    const bool may_be_new = hold.reason == Reason::engines_missing && hold.deadline;
    const ReasonText text = hold_text(hold.reason, y);
    return hold_effect(hold.reason, scaling) + because(text.cause) +
           (may_be_new ? " or have only just connected" : "") + full_stop(hold.reason, y) +
           (hold.reason == Reason::paused && context.pause_left
                ? " This ends in " + wire::rounded_time(*context.pause_left) + "."
                : end_of(text, hold.deadline, context.now));
}

std::string idle_sentence(const ExplanationContext& context) {
    return ", because the fleet is idle. A request wakes it through " + context.wakes_on + ". " +
           (context.quiet_for
                ? "The last one came " + wire::brief(std::round(context.quiet_for->count())) + " s ago."
                : "None has come since the planner started.");
}

std::string unchanged_sentence(Role role, const RoleWhy& y, Replicas count,
                               const ExplanationContext& context) {
    const std::optional<TimePoint> now = context.now;
    const Reason reason = unchanged_reason(y);
    const std::string out = "Keeping " + pluralized(count.count(), "replica");
    const bool nothing_to_do = reason == Reason::no_fpm_data || reason == Reason::no_change;
    if (count == Replicas{0} && nothing_to_do && !context.wakes_on.empty())
        return out + idle_sentence(context);
    if (reason == Reason::no_change && y.stages && y.load_desired == Replicas{0} && count > Replicas{0})
        return out + " until no request has come for policy.idle_windows.";
    if (reason == Reason::no_change) return out + ": no change is needed.";
    if (waits_for_trial(reason, y)) return out + "." + end_of_wait(y, {}, now);
    if (reason == Reason::insufficient_data && !y.missing_capability.empty())
        return out + ", because " + missing_capability_text(role, y) + full_stop(reason, y);
    return out + because(text_of_reason(reason, y).cause) + full_stop(reason, y) +
           end_of_wait(y, reason, now);
}

}  // namespace

std::string mean_latencies(const MeasuredOutcomes& m, const std::string& separator) {
    constexpr double wide_factor = 1.05;
    std::string out;
    if (m.ttft) out += separator + "mean TTFT is " + wire::brief(*m.ttft);
    if (const auto departed = std::llround(m.departed.value_or(0.0)); m.ttft && departed > 0)
        out += " (without " + pluralized(departed, "client") + " that gave up waiting)";
    if (m.itl) out += separator + "mean ITL is " + wire::brief(*m.itl);
    if (m.itl && m.itl_max && *m.itl_max > wide_factor * *m.itl)
        out += " (up to " + wire::brief(*m.itl_max) + " if preempted requests are still waiting)";
    return out;
}

std::string attainment_range(const MeasuredOutcomes& m) {
    constexpr double wide_range = 0.1;
    const double least = m.attainment_min.value_or(1.0);
    const double most = m.attainment_max.value_or(0.0);
    return most > least + wide_range ? wire::percent(least) + " to " + wire::percent(most) : "";
}

std::string missing_capability_text(Role role, const RoleWhy& y) {
    const std::string name{y.missing_capability};
    return "the engines do not report " + name + "; set capabilities." + std::string{to_string(role)} + "." +
           name;
}

std::vector<std::string> stage_findings(const Stages& s, std::optional<TimePoint> now) {
    std::vector<std::string> findings;
    for (Condition& one : stage_conditions(s, now)) findings.push_back(std::move(one.message));
    return findings;
}

std::string explanation_of(Role role, const DiagnosticsReport& report, std::optional<TimePoint> now) {
    const std::optional<RoleWhy>& y = report.why.role[role];
    if (!y) return "";
    std::string out;
    for (const std::string& line : lines_of(role, *y, report, "")) out += (out.empty() ? "" : " ") + line;
    for (const std::string& finding : stage_findings(y->stages.value_or(Stages{}), now)) out += " " + finding;
    std::optional<Reason> wait = y->held;
    if (wait && waits_for_trial(*wait, *y)) wait.reset();
    for (const Hold& hold : report.holds) {
        if (!blocks(hold, role, *y)) continue;
        out += held_sentence(hold, *y) + end_of(hold_text(hold.reason, *y), hold.deadline, now);
        wait.reset();
    }
    return out + end_of_wait(*y, wait, now);
}

std::string conclusion_of(Role role, const DiagnosticsReport& report, const ExplanationContext& context) {
    const std::optional<RoleWhy>& y = report.why.role[role];
    if (!y) return "";
    const Replicas count = y->expected.value_or(y->ready);
    std::string out;
    if (const auto& target = report.recommended[role]; target && *target != count) {
        const std::string change = replicas(count) + " to " + pluralized(target->count(), "replica");
        out = context.advisory       ? "Would scale from " + change + "."
              : context.is_unapplied ? "The change from " + change + " is not applied."
                                     : "Scaling from " + change + ".";
    }
    const bool scaling = !out.empty();
    // An obstacle tells more than that a change is in progress.
    const bool obstructed = y->stages && !y->stages->obstacles.empty();
    if (obstructed) out += (scaling ? " " : "") + obstacle_finding(y->stages->obstacles.front());
    for (const Hold& hold : report.holds) {
        if (blocks(hold, role, *y) && !(obstructed && hold.reason == Reason::scaling_in_progress))
            out += (out.empty() ? "" : " ") + hold_sentence(hold, *y, scaling, context);
    }
    out += out.empty() ? unchanged_sentence(role, *y, count, context) : end_of_wait(*y, {}, context.now);
    // The batches of an advised fleet never grow, so its range stays wide.
    if (const std::string range = load_range(*y); context.advisory && !range.empty())
        out += " The capacity is extrapolated, so the load fills " + range + ".";
    return y->stages ? out + baselines_conclusion(y->stages->baselines, context.now) : out;
}

std::vector<std::string> stage_lines(Role role, const DiagnosticsReport& report) {
    const std::optional<RoleWhy>& y = report.why.role[role];
    if (!y) return {};
    std::string held;
    for (const Hold& hold : report.holds) held += blocks(hold, role, *y) ? held_sentence(hold, *y) : "";
    return lines_of(role, *y, report, held);
}

std::string change_detail(Role role, const RoleWhy& y, Replicas target) {
    const Replicas from = y.expected.value_or(y.ready);
    std::string out = y.stages ? pipeline_detail(y, *y.stages, from, target > from)
                               : classic_detail(role, y, target > from);
    for (const ClampStage stage : y.clamps) out += " [" + std::string{to_string(stage)} + "]";
    return out;
}

void append_explanation_json(std::string& out, TimePoint at, const DiagnosticsReport& report,
                             const ExtraMembers& extra) {
    wire::JsonWriter w{out};
    w.begin_object().member("t", seconds_of(at)).key("roles").begin_object();
    for (const Role role : all_roles) {
        if (!report.why.role[role]) continue;
        std::string why;
        wire::append_role_why_json(why, *report.why.role[role]);
        w.key(to_string(role)).begin_object().member("text", explanation_of(role, report, at));
        if (extra) extra(w, role);
        w.key("why").raw(why).end_object();
    }
    w.end_object();
    if (extra) extra(w, std::nullopt);
    w.key("holds");
    std::string holds;
    wire::append_holds_json(holds, report.holds);
    w.raw(holds).end_object();
}

}  // namespace dynaplan::explain
