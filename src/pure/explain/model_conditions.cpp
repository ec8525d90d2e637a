#include "explain/model_conditions.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <set>
#include <utility>

#include "core/algorithm_choice.hpp"
#include "core/plural.hpp"
#include "core/role_name.hpp"
#include "explain/attainment.hpp"
#include "explain/pool_text.hpp"
#include "explain/reason_text.hpp"
#include "explain/trial_text.hpp"
#include "wire/base/figures.hpp"

namespace dynaplan::explain {

namespace {

using Type = ConditionType;

void add_orders(const ModelFacts& facts, Conditions& out) {
    if (!facts.unapplied) return;
    const UnappliedOrders& orders = *facts.unapplied;
    const Seconds age = facts.now - orders.since;
    const std::string start = "Cannot scale to " + orders.counts + " for " + wire::rounded_time(age) + ": ";
    const std::string check = "Check that the scheduler runs, and read its log.";
    // One failure can be a conflict that the next attempt resolves. A scheduler may answer after the start.
    constexpr Seconds answer_time{60.0};
    Condition found{Type::scale_not_applied};
    if (orders.failed > 1 && !orders.refusal.empty()) {
        found.message = start + orders.refusal + (orders.refusal.ends_with('.') ? "" : ".");
    } else if (orders.failed > 1 || orders.timed_out) {
        found.message = start + pluralized(orders.failed, "decision") +
                        (orders.failed == 1 ? " has " : " have ") +
                        (orders.timed_out ? "not been acknowledged." : "failed.");
        found.remedy = check;
    } else if (orders.is_open && age > answer_time / 2.0) {
        found = {Type::decision_pending,
                 "The decision for " + orders.counts + (orders.counts == "1" ? " replica" : " replicas") +
                     " has not been acknowledged for " + wire::rounded_time(age) + ".",
                 check};
        if (age < 2.0 * facts.startup + answer_time)
            found = {found.type, found.message, "", "", Severity::notice};
    } else {
        return;
    }
    found.since = orders.since;
    out.push_back(std::move(found));
}

bool has(const Conditions& conditions, Type type) {
    return std::ranges::count(conditions, type, &Condition::type) > 0;
}

bool has_stuck(const ModelFacts& facts, Role role) {
    return std::ranges::count(facts.stuck, role, &StuckEngine::role) > 0;
}

Condition stuck_condition(const ModelFacts& facts, Role role) {
    constexpr std::ptrdiff_t most_named = 5;
    std::set<std::string_view> workers;
    Seconds longest{0.0};
    for (const StuckEngine& engine : facts.stuck) {
        if (engine.role != role) continue;
        workers.insert(engine.worker_id);
        longest = std::max(longest, engine.still_for);
    }
    const std::ptrdiff_t more = std::max<std::ptrdiff_t>(0, std::ssize(workers) - most_named);
    std::string names;
    std::for_each(workers.begin(), std::prev(workers.end(), more),
                  [&names](std::string_view name) { names.append(names.empty() ? "" : ", ").append(name); });
    Condition found{Type::engines_stuck,
                    workers.size() == 1
                        ? "Engine " + names + " has requests, but has made no progress for "
                        : "Engines " + names + (more > 0 ? " and " + std::to_string(more) + " more" : "") +
                              " have requests, but have made no progress for up to ",
                    workers.size() == 1 ? "Restart it." : "Restart them.", names};
    found.message += wire::rounded_time(longest) + '.';
    found.since = facts.now - longest;
    return found;
}

std::optional<Condition> hold_condition(const ModelFacts& facts, const Hold& hold, const RoleWhy& why) {
    constexpr Seconds first_reports{30.0};  // of an engine that has just started
    const std::string count = pluralized(why.expected.value_or(why.ready).count(), "replica");
    switch (hold.reason) {
        case Reason::engines_stuck:
            // A planner that has restarted may not know their names.
            if (has_stuck(facts, hold.role)) return std::nullopt;
            return Condition{Type::engines_stuck, "Some engines have requests but make no progress.",
                             "Restart them."};
        case Reason::engines_missing:
            // The wait after a start or a reconnect has an end.
            if (facts.now - hold.since < first_reports ||
                (hold.deadline &&
                 *hold.deadline - hold.since < facts.config.policy.engine_silent + first_reports) ||
                facts.silent_since[hold.role] || !facts.scrape_error.empty() || why.ready == Replicas{0} ||
                has_stuck(facts, hold.role) || (why.stages && why.stages->demand.sparse_engines > 0))
                return std::nullopt;
            return Condition{Type::metrics_missing,
                             "Some engines report no metrics, which blocks scale-downs.",
                             "Check that the planner can reach them."};
        case Reason::budget_capped:
            if (facts.shares_budget) return std::nullopt;
            return Condition{
                Type::gpu_budget,
                "Limited to " + pluralized(facts.config.max_gpu_budget, "GPU") + " by max_gpu_budget.",
                "Raise it."};
        case Reason::maximum_applied: {
            // While replicas below it do not start, a higher maximum would not help.
            if (facts.is_pinned || (why.ready < why.expected && find_lost_node(facts.found) == nullptr))
                return std::nullopt;
            const auto& range = why.stages ? why.stages->schedule_maximum : std::nullopt;
            if (range && range->replicas <= why.expected.value_or(why.ready))
                return Condition{Type::maximum_reached,
                                 "Limited to " + count + " by the schedule " + range->name + ".",
                                 "Raise its maximum."};
            return Condition{Type::maximum_reached, "Limited to " + count + " by the maximum replica count.",
                             "Raise the maximum."};
        }
        case Reason::power_budget_clamped:
        case Reason::power_budget_scale_up_suppressed:
            return Condition{Type::power_budget, "Limited to " + count + " by total_gpu_power_limit.",
                             "Raise it, lower the power cap of the GPUs, or finish the rolling update."};
        case Reason::store_unavailable:
        case Reason::fleet_not_ready:
            // The fleet, the store, the failed decisions or the shared budget have said why.
            if (facts.sees_pods || (facts.unapplied && facts.unapplied->failed > 1) ||
                (hold.reason == Reason::fleet_not_ready && has(facts.found, Type::awaiting_gpus)))
                return std::nullopt;
            return Condition{
                Type::scale_not_applied,
                "Cannot scale now, because " + std::string{hold_text(hold.reason, why).cause} + ".",
                "See the planner's log.", "refusal", Severity::warning};
        case Reason::decision_refused:
            return Condition{Type::scale_not_applied, "Another planner writes to the decision store.",
                             "Stop one of them."};
        default: return std::nullopt;
    }
}

void add_fallbacks(const std::vector<PoolResult>& pools, Conditions& out) {
    for (const PoolResult& pool : pools) {
        if (pool.reason != PoolReason::fallback) continue;
        Condition found{Type::pool_fallback,
                        "Pool " + pool.name +
                            " stands in for replicas that have not started, and is set to " +
                            pluralized(pool.replicas.count(), "replica") + ".",
                        "", pool.name};
        found.pools = {pool.name};
        for (const PoolResult& other : pools) {
            if (&other == &pool || (!other.unavailable_since && other.unavailable == Replicas{0})) continue;
            found.pools.push_back(other.name);
            found.message +=
                " Pool " + other.name +
                (other.replicas == Replicas{0} ? " is unavailable"
                                               : " has " + std::to_string(other.ready.count()) + " of " +
                                                     std::to_string(other.replicas.count()) + " ready") +
                "; check its pods, quota and free GPUs.";
        }
        out.push_back(std::move(found));
    }
}

// Without the pods, only the counts show that replicas do not come. Nobody has started those of an order that
// is not applied.
void add_missing_replicas(const ModelFacts& facts, Role role, const RoleWhy& why, Conditions& out) {
    constexpr Seconds slack{60.0};
    if (facts.unapplied || (why.stages && !why.stages->obstacles.empty())) return;
    const std::optional<Shortfall>& shortfall = facts.shortfall[role];
    const Seconds waited = shortfall ? facts.now - shortfall->since : Seconds{0.0};
    const Replicas missing =
        waited > 2.0 * facts.startup + slack ? why.expected.value_or(why.ready) - why.ready : why.unavailable;
    if (missing <= Replicas{0}) return;
    out.push_back({Type::replicas_cannot_start,
                   pluralized(missing.count(), "replica") + (missing == Replicas{1} ? " is" : " are") +
                       " lost, or did not start in time.",
                   "Look for replicas that wait or crash.", "overdue"});
    if (shortfall) out.back().since = shortfall->since;
}

Conditions role_conditions(const ModelFacts& facts, Role role, const RoleWhy& why) {
    Conditions out = why.stages ? stage_conditions(*why.stages, facts.now) : Conditions{};
    if (facts.sees_pods) {
        std::erase_if(out, [](const Condition& one) {
            return one.type == Type::replicas_cannot_start || one.type == Type::replicas_disrupted ||
                   one.type == Type::scale_not_applied;
        });
    } else {
        add_missing_replicas(facts, role, why, out);
    }
    if (why.stages) add_fallbacks(why.stages->pools, out);
    if (why.stages && why.stages->limit.reason == Reason::awaiting_gpus)
        out.push_back(
            {Type::awaiting_gpus,
             "Waiting for other pods to free their GPUs, because more replicas now would bring a node "
             "that is not needed.",
             "", "nodes"});
    std::vector<Hold> holds = facts.holds;
    // A tick that keeps the count for a queue names that, although the maximum is what binds.
    const Replicas counted =
        find_lost_node(facts.found) != nullptr ? why.expected.value_or(why.ready) : why.ready;
    if (why.stages && why.maximum && counted >= why.maximum &&
        why.stages->recommend.replicas > std::min(why.ready, *why.maximum))
        holds.push_back({role, Reason::maximum_applied, facts.now, {}});
    for (const Hold& hold : holds) {
        if (auto found = hold.role == role ? hold_condition(facts, hold, why) : std::nullopt) {
            found->since = hold.since;
            out.push_back(std::move(*found));
        }
    }
    for (const Role phase : all_roles) {
        if (phase != role && facts.config.mode != Mode::agg) continue;
        if (auto found = unreachable_target(facts.config, *facts.report, phase))
            out.push_back(std::move(*found));
    }
    return out;
}

// Replicas that are added for one bad engine seem not to help, and it looks overloaded. Those two conditions
// would only guess at other causes.
void drop_guesses(const ModelFacts& facts, Role role, Conditions& out) {
    const std::optional<RoleWhy>& why = facts.report->why.role[role];
    const bool is_stuck = has_stuck(facts, role);
    if (!why || !why->stages || !(is_stuck || why->stages->slow_engine)) return;
    const bool is_hot = is_stuck || why->stages->hot_engine == why->stages->slow_engine;
    std::erase_if(out, [is_hot](const Condition& one) {
        return one.type == Type::scaling_does_not_help || (one.type == Type::hot_engine && is_hot);
    });
}

Condition silence(const ModelFacts& facts, TimePoint since) {
    Condition found{Type::engines_silent,
                    "No engine has answered for " + wire::rounded_time(facts.now - since) +
                        ", so the attainment is unknown.",
                    "Check that the engines run, and that the planner can reach them."};
    if (!facts.scrape_error.empty()) found.message += ' ' + facts.scrape_error + '.';
    found.since = since;
    return found;
}

// What is being done about late requests. Where a condition names their cause, that has the remedy.
std::string response_to_misses(const ModelFacts& facts, const Conditions& others) {
    const auto is_obstacle = [](const Condition& one) {
        return kind_of(one.type).is_cause && one.type != Type::replicas_starting;
    };
    if (std::ranges::any_of(others, is_obstacle)) return "";
    for (const Role role : roles_in(facts.config.mode)) {
        const std::optional<RoleWhy>& why = facts.report->why.role[role];
        if (!why) continue;
        const Replicas count = why->expected.value_or(why->ready);
        const std::string prefix = RoleName{facts.config.mode, role}.prefix();
        const auto change = [](Replicas from, Replicas to) {
            return std::to_string(from.count()) + " to " + pluralized(to.count(), "replica") + ".";
        };
        if (const auto& advised = facts.report->recommended[role]; facts.config.advisory && advised > count)
            return prefix + "Would scale from " + change(count, advised.value_or(count));
        if (const auto& shortfall = facts.shortfall[role]; shortfall && !facts.config.advisory)
            return prefix + "Scaling from " + change(shortfall->ready, shortfall->desired);
        if (why->stages && why->stages->stabilize.reason == Reason::backlog)
            return prefix + "Keeping " + pluralized(count.count(), "replica") + ", because " +
                   std::string{reason_text(Reason::backlog, *why->stages).cause} + ".";
    }
    return "If this lasts, see dynaplan control --explain.";
}

// A setting holds over days, so a few late requests in a minute are no condition.
void add_outcomes(const ModelFacts& facts, Conditions& out) {
    constexpr double tolerated_factor = 2.0;  // times the misses that the setting allows
    constexpr double least_late_requests = 5.0;
    constexpr double critical_share = 0.8;  // of the setting
    const std::optional<MeasuredOutcomes>& measured = facts.report->measured;
    if (measured && measured->rejected_rps > 0.0)
        out.push_back({Type::requests_rejected, wire::brief(measured->rejected_rps.value_or(0.0)) +
                                                    " requests/s are rejected for lack of capacity."});
    std::optional<RoleAttainment> worst;
    for (const Role role : roles_in(facts.config.mode)) {
        const std::optional<RoleAttainment> own = attainment_of(*facts.report, role);
        if (own && own->value && (!worst || own->value < worst->value)) worst = own;
        if (own && own->source == AttainmentSource::unknown && facts.scrape_error.empty())
            out.push_back(
                {Type::attainment_unknown,
                 "The attainment is unknown, because a router may be holding requests back from the engines.",
                 "To measure it, set traffic.scrape_urls to the frontend's metrics page."});
    }
    if (!worst) return;
    const double share = worst->value.value_or(1.0);
    const double setting = facts.config.slo_attainment / 100.0;
    const bool is_measured = measured && worst->source == AttainmentSource::measured;
    if (share >= std::max(critical_share * setting, 1.0 - tolerated_factor * (1.0 - setting)) ||
        (is_measured && measured->requests * (1.0 - share) < least_late_requests))
        return;
    // Rounded down to a tenth of a percent, like the figure beside it.
    const double shown = std::floor(1000.0 * share + 1e-6) / 1000.0;
    Condition found{Type::targets_missed,
                    (is_measured ? "Only " : "Only an estimated ") + wire::percent(shown) +
                        " of the requests meet the latency targets.",
                    response_to_misses(facts, out)};
    if (is_measured && share < critical_share * setting) found.severity = Severity::critical;
    out.push_back(std::move(found));
}

}  // namespace

Condition obstacle_condition(const ObstacleResult& obstacle) {
    const Type type = obstacle.unschedulable > Replicas{0} ? Type::replicas_cannot_start
                      : obstacle.disrupted > Replicas{0}   ? Type::replicas_disrupted
                                                           : Type::scale_not_applied;
    // A cause begins with its kind.
    Condition found{type, obstacle_finding(obstacle), "",
                    obstacle.pool + ' ' + obstacle.cause.substr(0, obstacle.cause.find(':'))};
    if (!obstacle.pool.empty()) found.pools = {obstacle.pool};
    return found;
}

std::optional<Condition> sampling_condition(const DemandResult& demand) {
    if (demand.sparse_engines > 0)
        return Condition{Type::metrics_missing,
                         "The load and the capacity are unknown, because the FPMs of " +
                             pluralized(demand.sparse_engines, "engine") + " show too few passes.",
                         "On the workers, set DYN_FPM_PUBLISH_MODE=full, or DYN_FPM_MODE=full for a trace.",
                         "sampled"};
    if (!demand.requests_uncounted) return std::nullopt;
    return Condition{Type::metrics_missing,
                     "The request rate is unknown, because requests come and go between the FPMs.",
                     "On the workers, set DYN_FPM_PUBLISH_MODE=full.", "uncounted", Severity::notice};
}

Conditions stage_conditions(const Stages& s, std::optional<TimePoint> now) {
    Conditions out;
    for (std::string& finding : pool_findings(s)) out.push_back(remark(std::move(finding)));
    std::ranges::transform(s.obstacles, std::back_inserter(out), obstacle_condition);
    if (auto found = sampling_condition(s.demand)) out.push_back(std::move(*found));
    if (s.safety)
        out.push_back({Type::safety_limit, "A safety limit " + safety_change(*s.safety, s.limit.replicas)});
    const auto name = [](const EngineKey& engine) {
        return "Engine " + engine.worker_id + " (rank " + std::to_string(engine.dp_rank) + ") ";
    };
    if (s.hot_engine)
        out.push_back({Type::hot_engine, name(*s.hot_engine) + "is overloaded while most others are not.",
                       "Check how the router balances."});
    if (s.slow_engine)
        out.push_back({Type::slow_engine, name(*s.slow_engine) + "is much slower than the others.",
                       "Check its GPUs, or replace it.", s.slow_engine->worker_id});
    if (auto finding = long_prompts_finding(s.demand))
        out.push_back({Type::long_prompts, std::move(*finding)});
    for (const BaselineResult& baseline : s.baselines)
        out.push_back({Type::scaling_does_not_help, baseline_finding(baseline, now, s.demand), "",
                       std::string{to_string(baseline.symptom)}});
    return out;
}

std::optional<Condition> unreachable_target(const PlannerConfig& config, const DiagnosticsReport& report,
                                            Role phase) {
    const bool ttft = phase == Role::prefill;
    const std::optional<Millis>& best = ttft ? report.best_reachable_ttft : report.best_reachable_itl;
    if (!best) return std::nullopt;
    const std::optional<RoleWhy>& why = report.why.role[config.mode == Mode::agg ? Role::decode : phase];
    if (why && why->stages && why->stages->demand.load > static_cast<double>(why->ready.count()))
        return std::nullopt;
    const Millis target = ttft ? config.ttft : config.itl;
    const std::string setting = ttft ? "ttft" : "itl";
    constexpr double all_digits = 6.0;
    constexpr double tenths = 10.0;
    const std::string number = wire::brief(target.count(), all_digits);
    const std::int64_t taken = std::llround(std::min(tenths * best->count(), 1e15));
    Condition found{Type::target_unreachable,
                    std::string{"Even an idle replica misses the "} + (ttft ? "TTFT" : "ITL") +
                        " target of " + number + " ms: it takes " + std::to_string(taken / 10) + '.' +
                        std::to_string(taken % 10) + " ms" +
                        (uses_pipeline(config) ? "." : " (sla_unreachable)."),
                    "Raise " + setting + ", or use a faster engine.", setting};
    constexpr double implausible_factor = 20.0;  // nobody expects engines to be this much faster
    if (implausible_factor * target < *best)
        found.remedy += " A bare number is milliseconds; for seconds, write " + number + "s.";
    return found;
}

Conditions conditions_of(ModelFacts facts) {
    Conditions out;
    add_orders(facts, out);
    bool is_silent = false;
    for (const Role role : roles_in(facts.config.mode)) {
        const bool has_tick =
            facts.report != nullptr && facts.report->why.role[role] && !facts.config.measure_only;
        Conditions own =
            has_tick ? role_conditions(facts, role, *facts.report->why.role[role]) : Conditions{};
        if (has_tick) drop_guesses(facts, role, own);
        if (has_stuck(facts, role)) {
            own.push_back(stuck_condition(facts, role));
            // Its page answers, but gives no report.
            if (facts.silent_since[role]) own.back().severity = Severity::critical;
        } else if (const auto& since = facts.silent_since[role]; since && facts.refused_messages.empty()) {
            own.push_back(silence(facts, *since));
        }
        is_silent = is_silent || facts.silent_since[role].has_value();
        for (Condition& one : own) {
            one.role = role;
            one.message.insert(0, RoleName{facts.config.mode, role}.prefix());
            out.push_back(std::move(one));
        }
    }
    Conditions found = std::move(facts.found);
    out.insert(out.begin(), std::move_iterator{found.begin()}, std::move_iterator{found.end()});
    if (!facts.refused_messages.empty())
        out.push_back({Type::engines_silent,
                       "Every message of the engines is refused (" + facts.refused_messages +
                           "), so the load is unknown.",
                       "Check what they publish, and see the planner's log.", "refused"});
    if (!is_silent && !facts.scrape_error.empty()) out.push_back({Type::metrics_missing, facts.scrape_error});
    if (facts.report != nullptr && !is_silent && !facts.config.measure_only) add_outcomes(facts, out);

    return ranked(std::move(out));
}

}  // namespace dynaplan::explain
