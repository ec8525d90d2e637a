#include "runtime/condition_watch.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "explain/batch_text.hpp"
#include "runtime/engine_findings.hpp"

namespace dynaplan::runtime {

using explain::ConditionType;

namespace {

// Whether the fleet has the counts of a decision, whoever has set them.
bool is_reached(const decision::DecisionRecord& record, const Service& service) {
    const plan::Planner& planner = service.planner();
    const PoolCounts ready = planner.ready_pools();
    return std::ranges::all_of(
               record.pools,
               [&ready](const PoolCount& pool) { return count_of(ready, pool.name) == pool.replicas; }) &&
           std::ranges::all_of(roles_in(planner.config().mode), [&](Role role) {
               const std::optional<Replicas>& count = role == Role::prefill ? record.prefill : record.decode;
               return !count || count == planner.inventory(role).expected.value_or(
                                             planner.ready_at(role, service.now()));
           });
}

// Whether the last tick no longer wants to move any role the way that a decision did.
bool is_given_up(const decision::DecisionRecord& record, const Service& service) {
    const auto& report = service.diagnostics();
    if (!report || !record.pools.empty()) return false;
    return std::ranges::all_of(roles_in(service.planner().config().mode), [&](Role role) {
        const std::optional<RoleWhy>& why = report->why.role[role];
        if (!why || !why->stages) return false;
        const Replicas now = why->expected.value_or(why->ready);
        const Replicas ordered = (role == Role::prefill ? record.prefill : record.decode).value_or(now);
        const auto [least, most] = std::minmax(why->stages->stabilize.replicas, why->stages->limit.replicas);
        return ordered == now || (ordered < now ? least >= now : most <= now);
    });
}

}  // namespace

Seconds ConditionWatch::unix_offset() const {
    return Millis{static_cast<double>(service_.wall_ms())} - (service_.now() - TimePoint{});
}

std::optional<TimePoint> ConditionWatch::silent_since(Role role, const std::vector<Hold>& holds) {
    const plan::Planner& planner = service_.planner();
    const TimePoint now = service_.now();
    const Seconds interval = planner.config().load_adjustment_interval;
    const Seconds patience = std::max(Seconds{15.0}, 2.0 * interval);
    Hearing& hearing = hearing_[role];
    const bool is_heard = planner.engines().workers_heard(role, now, Seconds{2.0}) > 0;
    const bool is_off = planner.expected(role) == Replicas{0} && planner.ready_at(role, now) == Replicas{0};
    hearing.has_heard = is_heard || (hearing.has_heard && !is_off);
    const bool first_starts =
        !hearing.has_heard && planner.expected(role) && planner.ready_at(role, now) == Replicas{0};
    if (is_heard || is_off || first_starts || !hearing.until) hearing.until = now;
    if (now - *hearing.until < patience || planner.engines().workers_heard(role, now, patience) > 0 ||
        !planner.config().enable_load_scaling)
        return std::nullopt;
    // Some engines say nothing while they are idle.
    const auto& report = service_.diagnostics();
    const bool is_missed =
        std::ranges::any_of(holds,
                            [role](const Hold& hold) {
                                return hold.role == role && hold.reason == Reason::engines_missing;
                            }) ||
        std::ranges::count(service_.missing(), Missing::bus) > 0 ||
        (hearing.has_heard && planner.ready_at(role, now) == Replicas{0}) ||
        (report && report->why.role[role] && report->why.role[role]->load_reason == Reason::no_fpm_data);
    return is_missed ? hearing.until : std::nullopt;
}

std::optional<explain::Shortfall> ConditionWatch::shortfall(Role role) {
    const Replicas ready = service_.planner().ready_at(role, service_.now());
    Shortage& shortage = shortages_[role];
    if (ready > std::exchange(shortage.ready, ready)) shortage.since.reset();
    const Replicas desired = service_.planner().expected(role).value_or(ready);
    shortage.since = desired > ready ? std::optional{shortage.since.value_or(service_.now())} : std::nullopt;
    if (!shortage.since) return std::nullopt;
    return explain::Shortfall{ready, desired, *shortage.since};
}

std::string ConditionWatch::refused_messages() {
    const plan::Planner& planner = service_.planner();
    const TimePoint now = service_.now();
    for (const auto& [cause, count] : service_.bus().refused) {
        // Those two are no reports, or are copies.
        if (std::exchange(refusals_.counts[cause], count) == count || cause == "other_topic" ||
            cause == "repeated")
            continue;
        refusals_.cause = service_.bus().described(cause);
        refusals_.at = now;
    }
    const Seconds recent = planner.config().policy.engine_silent;
    const bool is_heard = std::ranges::any_of(
        all_roles, [&](Role role) { return planner.engines().workers_heard(role, now, recent) > 0; });
    return !is_heard && refusals_.at > now - recent ? refusals_.cause : "";
}

std::optional<explain::UnappliedOrders> ConditionWatch::unapplied() const {
    constexpr Seconds retried_within{90.0};  // by a planner that still wants the change
    const decision::DecisionRecord* newest = service_.coordinator().current();
    if (newest == nullptr || !newest->published_wall_ms || service_.planner().config().advisory)
        return std::nullopt;
    const auto published = [this](const decision::DecisionRecord& record) {
        return service_.now() -
               Millis{static_cast<double>(service_.wall_ms() -
                                          record.published_wall_ms.value_or(service_.wall_ms()))};
    };
    explain::UnappliedOrders orders{"", published(*newest)};
    orders.is_open = service_.coordinator().open() != nullptr;
    orders.refusal = service_.failures.reason();
    const std::vector<decision::DecisionRecord>& records = service_.coordinator().records();
    const bool has_ended = is_reached(*newest, service_) ||
                           (newest->state == DecisionState::failed && is_given_up(*newest, service_));
    for (auto record = records.rbegin(); !has_ended && record != records.rend(); ++record) {
        if (&*record > newest) continue;
        if (record->state == DecisionState::acknowledged) break;
        if (record->state != DecisionState::failed && record->state != DecisionState::timed_out) continue;
        if (orders.failed++ == 0) orders.timed_out = record->state == DecisionState::timed_out;
        orders.since = published(*record);
    }
    const TimePoint ended =
        published(*newest) + (newest->state == DecisionState::timed_out ? newest->timeout : Seconds{0.0});
    if (!orders.is_open && (orders.failed == 0 || service_.now() - ended > retried_within))
        return std::nullopt;
    for (const Role role : roles_in(service_.planner().config().mode)) {
        const std::optional<Replicas>& count = role == Role::prefill ? newest->prefill : newest->decode;
        if (count) orders.counts += (orders.counts.empty() ? "" : " + ") + std::to_string(count->count());
    }
    return orders;
}

void ConditionWatch::add_sources(explain::ModelFacts& facts) const {
    const auto add = [&facts](ConditionType type, const std::string& subject, const std::string& problem) {
        if (!problem.empty()) facts.found.push_back({type, subject + ": " + problem, "", subject});
    };
    if (around_.discovery) {
        constexpr std::size_t max_remarks = 5;
        constexpr std::string_view log_prefix = "discovery: ";
        DiscoveryView view = around_.discovery();
        const std::string subject = view.backend == "scrape" ? "Scrape: " : "Discovery: ";
        facts.stuck.insert(facts.stuck.end(), view.stuck.begin(), view.stuck.end());
        for (const explain::StuckEngine& engine : view.stuck)
            std::erase_if(view.remarks,
                          [&](const std::string& text) { return text.starts_with(engine.worker_id + ' '); });
        if (!view.reason.empty()) facts.scrape_error = subject + view.reason;
        for (std::size_t i = 0; i < std::min(view.remarks.size(), max_remarks); ++i) {
            const std::string& text = view.remarks[i];
            facts.found.push_back(
                explain::remark(subject + text.substr(text.starts_with(log_prefix) ? log_prefix.size() : 0)));
        }
        if (view.remarks.size() > max_remarks)
            facts.found.push_back(explain::remark(
                subject + std::to_string(view.remarks.size() - max_remarks) + " more in /v1/state"));
        // The silence of the engines is told with the first page that cannot be read.
        const bool is_silent = facts.silent_since.prefill || facts.silent_since.decode;
        if (is_silent && facts.scrape_error.empty() && !view.remarks.empty())
            facts.scrape_error = subject + view.remarks.front();
    }
    if (const auto& last = service_.traffic().last) {
        if (last->answer.traffic.is_unknown())
            add(ConditionType::traffic_unknown, "Traffic metrics unavailable", last->answer.reason);
        for (const std::string& text : last->answer.remarks)
            facts.found.push_back(explain::remark("Traffic metrics: " + text));
    }
    if (around_.frontend) add(ConditionType::traffic_unknown, "Frontend metrics", around_.frontend().reason);
    if (around_.gateway) add(ConditionType::traffic_unknown, "Gateway metrics", around_.gateway().reason);
    if (const auto& report = service_.diagnostics(); report && report->batch) {
        for (std::string& text : explain::batch_warnings(*report->batch, service_.unused_leases()))
            facts.found.push_back({ConditionType::dispatcher, std::move(text)});
    }
    const bool store_is_down =
        service_.diagnostics() && std::ranges::count(service_.missing(), Missing::store) > 0;
    if (service_.store_reason)
        add(store_is_down ? ConditionType::store_unavailable : ConditionType::remark, "Decision store",
            service_.store_reason());
}

explain::Conditions ConditionWatch::look(explain::Conditions found, bool shares_budget) {
    const plan::Planner& planner = service_.planner();
    const Seconds offset = unix_offset();
    for (explain::Condition& one : found) {
        if (one.since) *one.since -= offset;
    }
    const FleetView fleet = around_.fleet ? around_.fleet() : FleetView{};
    explain::ModelFacts facts{.config = planner.config(),
                              .now = service_.now(),
                              .report = service_.diagnostics() ? &*service_.diagnostics() : nullptr,
                              .holds = service_.holds(),
                              .refused_messages = refused_messages(),
                              .unapplied = unapplied(),
                              .startup = planner.planned_startup().value_or(planner.config().startup_time),
                              .is_pinned = service_.pinned.prefill || service_.pinned.decode,
                              .sees_pods = fleet.sees_pods,
                              .shares_budget = shares_budget,
                              .found = std::move(found)};
    for (const Role role : roles_in(planner.config().mode)) {
        facts.silent_since[role] = silent_since(role, facts.holds);
        facts.shortfall[role] = shortfall(role);
        std::ranges::move(stuck_engines(planner, role, facts.now), std::back_inserter(facts.stuck));
    }
    add_sources(facts);
    if (!fleet.refusal.empty() && fleet.refusal != fleet.failure) {
        facts.found.push_back({ConditionType::scale_not_applied, "Cannot scale now: " + fleet.refusal, "",
                               "refusal", explain::Severity::warning});
    }
    explain::Conditions conditions = explain::conditions_of(std::move(facts));
    const auto before = std::exchange(since_, {});
    for (explain::Condition& one : conditions) {
        const auto known = before.find(one.key());
        const TimePoint since = std::min(one.since.value_or(service_.now()),
                                         known == before.end() ? service_.now() : known->second);
        since_.emplace(one.key(), since);
        one.since = since + offset;
    }
    return conditions;
}

}  // namespace dynaplan::runtime
