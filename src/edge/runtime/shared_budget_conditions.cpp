// What a model is told about the shared budgets: which one limits it, and who has the GPUs.
#include <algorithm>
#include <iterator>
#include <set>

#include <fmt/format.h>

#include "core/plural.hpp"
#include "core/printable.hpp"
#include "runtime/shared_budget.hpp"

namespace dynaplan::runtime {

namespace {

std::string names_text(const std::set<std::string>& names) {
    constexpr std::ptrdiff_t most_named = 3;
    const std::ptrdiff_t more = std::max<std::ptrdiff_t>(0, std::ssize(names) - most_named);
    return fmt::format("{}{}", fmt::join(names.begin(), std::prev(names.end(), more), ", "),
                       more > 0 ? fmt::format(" and {} more", more) : "");
}

bool is_cut(const budget::Grant& grant) {
    return grant.limit < std::min({grant.before, grant.held, grant.wanted});
}

bool gains(const budget::Grant& grant) {
    return grant.standing == budget::Standing::waiting ||
           std::min(grant.limit, std::max(grant.wanted, grant.held)) > grant.before;
}

// The GPUs that one role, pool or model has of a budget.
struct BudgetHolder {
    std::size_t member = 0;
    Gpus taken{};
    Gpus awaited{};  // of those, the ones that are granted or ordered, and do not serve yet
    Gpus minimum{};
};

BudgetHolder holder_of(std::size_t member, const budget::Ask& ask, Gpus granted) {
    Gpus running = ask.terminating;
    for (const Role role : all_roles) {
        if (const auto& own = ask.role[role]) running = running + own->running * own->each;
    }
    const Gpus taken = std::max(budget::held_by(ask), granted);
    return {member, taken, std::max(Gpus{0}, taken - running), budget::minimum_of(ask)};
}

// A budget that applies to a model, with the GPUs of all others that it covers.
struct BindingBudget {
    std::string setting;
    Gpus most{};
    std::function<bool(const budget::Ask&)> covers;
    Gpus taken{};
    std::vector<BudgetHolder> holders{};
};

// The narrowest first.
std::vector<BindingBudget> budgets_over(const budget::ArbiterConfig& config, const budget::Ask& own) {
    std::vector<BindingBudget> all;
    if (const budget::Quota quota = budget::quota_of(config.quotas.namespaces, own.name_space); quota.most)
        all.push_back({"max_gpus of the namespace " + own.name_space, *quota.most,
                       [&own](const budget::Ask& ask) { return ask.name_space == own.name_space; }});
    if (const budget::Quota quota = budget::quota_of(config.quotas.types, own.gpu_type); quota.most)
        all.push_back({"gpu_budgets." + own.gpu_type, *quota.most,
                       [&own](const budget::Ask& ask) { return ask.gpu_type == own.gpu_type; }});
    all.push_back({"max_gpu_budget", config.most, [](const budget::Ask&) { return true; }});
    return all;
}

}  // namespace

std::set<std::string> SharedBudget::takers_in(const budget::Grants& grants, std::int64_t giver) const {
    std::set<std::string> takers;
    for (const budget::Grant& grant : grants) {
        if (grant.deployment == giver || !gains(grant)) continue;
        const auto taker = static_cast<std::size_t>(grant.deployment);
        std::string name = arbiter_.config().names[taker];
        if (!arbiter_.config().quotas.namespaces.empty())
            name += " in the namespace " + seats_[taker].member.name_space;
        takers.insert(std::move(name));
    }
    return takers;
}

void SharedBudget::note_takers(const budget::Grants& grants) {
    budget::Grants standing;  // of all, once they are needed
    for (const budget::Grant& grant : grants) {
        Seat& seat = seats_[static_cast<std::size_t>(grant.deployment)];
        const auto satisfied = [](const budget::Grant& part) { return part.limit >= part.wanted; };
        if (!seat.takers.empty() && std::ranges::all_of(arbiter_.parts(grant.deployment), satisfied))
            seat.takers.clear();
        if (!is_cut(grant)) continue;
        std::set<std::string> takers = takers_in(grants, grant.deployment);
        // A deployment that was waiting already gets no new grant until the GPUs are free.
        if (takers.empty() && standing.empty()) {
            for (std::int64_t i = 0; i < std::ssize(seats_); ++i)
                std::ranges::move(arbiter_.parts(i), std::back_inserter(standing));
        }
        seat.takers.merge(takers.empty() ? takers_in(standing, grant.deployment) : std::move(takers));
    }
}

// As in "max_gpu_budget, which is 16 (chat has 9 and is pinned, code has 1 and awaits 3 more)".
SharedBudget::Binding SharedBudget::binding_of(std::size_t member, const budget::Ask& own) const {
    std::vector<BindingBudget> all = budgets_over(arbiter_.config(), own);
    for (std::size_t other = 0; other < seats_.size(); ++other) {
        const auto number = static_cast<std::int64_t>(other);
        const budget::Grants grants = arbiter_.parts(number);
        for (std::size_t k = 0; k < seats_[other].parts.size(); ++k) {
            const Part& part = seats_[other].parts[k];
            if (&part.real_ask == &own) continue;
            const Gpus granted = k < grants.size() ? std::min(grants[k].limit, grants[k].wanted) : Gpus{0};
            const BudgetHolder holder = part.ask ? holder_of(other, part.real_ask, granted)
                                                 : BudgetHolder{other, arbiter_.held(number)};
            for (BindingBudget& one : all) {
                if (holder.taken == Gpus{0} || !one.covers(part.real_ask)) continue;
                one.taken = one.taken + holder.taken;
                if (other != member) one.holders.push_back(holder);
            }
        }
    }
    BindingBudget& binding =
        *std::ranges::min_element(all, {}, [](const BindingBudget& one) { return one.most - one.taken; });
    constexpr std::size_t most_named = 3;
    const std::size_t named = std::min(most_named, binding.holders.size());
    std::ranges::partial_sort(binding.holders, binding.holders.begin() + static_cast<std::ptrdiff_t>(named),
                              std::greater{}, [](const BudgetHolder& one) {
                                  return std::pair{one.taken, one.member};
                              });
    std::vector<std::string> holders;
    for (const BudgetHolder& holder : std::span{binding.holders}.first(named)) {
        const Service* service = seats_[holder.member].member.service;
        const bool is_pinned = service != nullptr && (service->pinned.prefill || service->pinned.decode);
        holders.push_back(fmt::format(
            "{} has {}{}{}", arbiter_.config().names[holder.member], (holder.taken - holder.awaited).count(),
            holder.awaited > Gpus{0} ? fmt::format(" and awaits {} more", holder.awaited.count()) : "",
            is_pinned ? " and is pinned" : ""));
    }
    if (binding.holders.size() > named)
        holders.push_back(pluralized(std::ssize(binding.holders) - std::ssize(holders), "other model") +
                          " the rest");
    return {fmt::format("{}, which is {}{}", binding.setting, binding.most.count(),
                        holders.empty() ? "" : fmt::format(" ({})", fmt::join(holders, ", "))),
            std::ranges::any_of(binding.holders,
                                [](const BudgetHolder& one) { return one.taken > one.minimum; })};
}

void SharedBudget::add_shortages(std::size_t member, explain::Conditions& out) const {
    using explain::ConditionType;
    const Seat& seat = seats_[member];
    const budget::Grants grants = arbiter_.parts(static_cast<std::int64_t>(member));
    const Service* service = seat.member.service;
    // The arbiter ranks the replacement of a lost replica below any load, but it is no reserve.
    const bool replaces = service != nullptr && std::ranges::any_of(all_roles, [service](Role role) {
                              return service->planner().needs()[role].replacements > Replicas{0};
                          });
    for (std::size_t k = 0; k < std::min(grants.size(), seat.parts.size()); ++k) {
        const budget::Ask& own = seat.parts[k].real_ask;
        // A grant also has a share of the GPUs that nobody asks for.
        const Gpus limit = std::min(grants[k].limit, own.most.value_or(grants[k].limit));
        const std::string who = own.part.empty() ? "" : printable(own.part) + ": ";
        budget::Ask unbounded = own;
        unbounded.most.reset();
        const Gpus wanted = budget::wanted_of(unbounded);
        const bool is_capped = service != nullptr && service->failures.is_capped(service->now());
        const bool is_needed = replaces || is_capped || limit < budget::present_of(unbounded);
        explain::Condition found{is_needed ? ConditionType::gpu_budget : ConditionType::gpu_reserve};
        found.subject = own.part;
        const std::string start = fmt::format("{}Limited to {} of the {} that it wants by ", who,
                                              limit.count(), pluralized(wanted.count(), "GPU"));
        if (grants[k].standing == budget::Standing::waiting) {
            std::set<std::string> givers;
            std::set<std::string> failing;
            for (const std::int64_t giver : grants[k].givers) {
                const auto i = static_cast<std::size_t>(giver);
                givers.insert(arbiter_.config().names.at(i));
                if (const Service* other = seats_.at(i).member.service;
                    other != nullptr && other->failures.until())
                    failing.insert(arbiter_.config().names.at(i));
            }
            found.type = ConditionType::awaiting_gpus;
            found.message = who + "Waiting for " + (givers.empty() ? "other pods" : names_text(givers)) +
                            " to give back GPUs of the budget.";
            if (!failing.empty()) {
                found.type = ConditionType::gpu_budget;
                found.message += " The decisions of " + names_text(failing) + " fail.";
                found.remedy = "Remove the cause, or raise the budget.";
            }
        } else if (grants[k].standing != budget::Standing::outranked) {
            if (!own.most || wanted <= *own.most) continue;
            found.message = start + "its own max_gpu_budget.";
            found.remedy = "Raise that.";
        } else if (const Gpus minimum = budget::minimum_of(own); limit < minimum) {
            found.type = ConditionType::gpu_budget;
            const char* what = service != nullptr && (service->pinned.prefill || service->pinned.decode)
                                   ? "pinned count"
                                   : "minimum";
            found.message = fmt::format("{}The {} needs {}, which is more than its share of {}.", who, what,
                                        pluralized(minimum.count(), "GPU"), binding_of(member, own).text);
            found.remedy = fmt::format("Lower the {}, or raise that budget.", what);
        } else {
            const Binding binding = binding_of(member, own);
            found.message = start + binding.text + '.';
            if (!seat.takers.empty())
                found.message +=
                    fmt::format(" GPUs that the model {} went to {}.",
                                found.type == ConditionType::gpu_budget ? "needs" : "kept in reserve",
                                names_text(seat.takers));
            found.remedy = binding.is_contested
                               ? "Raise that budget, or the weight of the model or its namespace."
                               : "Raise that budget.";
        }
        found.severity = explain::kind_of(found.type).severity;
        out.push_back(std::move(found));
    }
}

explain::Conditions SharedBudget::conditions(std::size_t member) const {
    constexpr std::size_t longest_type = 100;
    explain::Conditions out;
    const Member& own = seats_[member].member;
    if ((seats_[member].is_settling || seats_[member].ends_wait) && own.service != nullptr &&
        std::ranges::count(own.service->holds(), Reason::fleet_not_ready, &Hold::reason) > 0)
        out.push_back({explain::ConditionType::awaiting_gpus,
                       "Waiting until Dynaplan has counted the GPUs of all models, as it does after a start.",
                       "", "counts"});
    if (ask(member) == nullptr || !arbiter_.settled()) return out;
    add_shortages(member, out);
    const budget::Quotas& quotas = arbiter_.config().quotas;
    if (quotas.types.empty() || own.service == nullptr) return out;
    const plan::Planner& planner = own.service->planner();
    if (planner.config().measure_only || budget::any_workload_missing(planner)) return out;
    const bool limited = budget::quota_of(quotas.types, budget::any_other).most.has_value();
    const char* effect = limited ? R"(it counts against the entry "*")" : "no budget of a type limits it";
    const std::vector<budget::Scope> scopes = budget::workload_scopes(planner.config());
    for (const budget::Scope& scope : scopes) {
        const std::string type = own.gpu_types ? own.gpu_types(scope).next : "";
        if (budget::listed_type(quotas, type) != budget::any_other) continue;
        const std::string who =
            scopes.size() == 1 ? "the model" : printable(budget::ScopeCounts{planner, scope}.name());
        if (type.empty()) {
            out.push_back(explain::remark(
                fmt::format("The GPU type of {} is unknown, so {}; give its pods a node selector for one "
                            "type of gpu_budgets, or set gpu_type.",
                            who, effect),
                explain::ConditionType::gpu_type_unknown));
        } else {
            out.push_back(explain::remark(
                fmt::format("The GPU type of {}, {}, matches no single entry of gpu_budgets, so {}; add an "
                            "entry, or set gpu_type.",
                            who, printable(type, longest_type), effect),
                explain::ConditionType::gpu_type_unknown));
        }
    }
    return out;
}

}  // namespace dynaplan::runtime
