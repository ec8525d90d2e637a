// What quotas add to the shared budget: the types of a planner's GPUs, limits in replicas, and warnings.
#include <algorithm>
#include <iterator>
#include <set>

#include <fmt/format.h>

#include "core/plural.hpp"
#include "core/printable.hpp"
#include "runtime/shared_budget.hpp"

namespace dynaplan::runtime {

namespace {

cluster::GpuTypes types_of(const SharedBudget::Member& member, const budget::Scope& workload) {
    return member.gpu_types ? member.gpu_types(workload) : cluster::GpuTypes{};
}

// The replicas of each workload under a limit that is below the minimum. Pools first keep what they have.
std::vector<Replicas> divided_among_workloads(const plan::Planner& planner, Gpus limit) {
    std::vector<plan::Claim> claims;
    std::vector<double> last;
    auto left = static_cast<double>(limit.count());
    for (const budget::Scope& scope : budget::workload_scopes(planner.config())) {
        const budget::ScopeCounts counts{planner, scope};
        const Role role = counts.roles().front();
        const auto each = static_cast<double>(std::max(Gpus{1}, counts.unit(role)).count());
        const auto gpus = [each](Replicas count) { return each * static_cast<double>(count.count()); };
        const double held = gpus(counts.expected(role).value_or(Replicas{1}));
        const double wanted = gpus(std::max(counts.wanted(role).value_or(Replicas{0}), counts.minimum(role)));
        claims.push_back({{scope.pool ? std::min(held, wanted) : 0.0, wanted, wanted, wanted}, each, held});
        last.push_back(std::min(held, gpus(counts.last(role))));
        left += static_cast<double>(counts.use(role).credit().count()) - last.back();
    }
    const std::vector<double> granted = plan::allocate(left, claims, last);
    std::vector<Replicas> replicas(claims.size());
    for (std::size_t k = 0; k < claims.size(); ++k)
        replicas[k] = Replicas{static_cast<std::int64_t>(granted[k] / claims[k].replica)};
    return replicas;
}

// A workload grows only beside its terminating replicas, but does not shrink for them.
Replicas replicas_within(const budget::ScopeCounts& counts, Gpus limit) {
    constexpr std::int64_t most = 1'000'000;  // as for a pool's max_replicas
    const Role role = counts.roles().front();
    const plan::Planner::GpuUse use = counts.use(role);
    const auto fitting = [&](Gpus gpus) {
        return Replicas{std::clamp<std::int64_t>(
            (gpus + use.credit()).count() / std::max(Gpus{1}, counts.unit(role)).count(), 0, most)};
    };
    return std::clamp(counts.expected(role).value_or(Replicas{0}), fitting(limit - use.terminating),
                      fitting(limit));
}

std::string budgets_text(const budget::ArbiterConfig& config, const budget::Ask& ask) {
    std::vector<std::string> names;
    if (const auto most = budget::quota_of(config.quotas.types, ask.gpu_type).most)
        names.push_back(fmt::format("gpu_budgets.{} is {}", ask.gpu_type, most->count()));
    if (!config.quotas.namespaces.empty()) {
        const budget::Quota own = budget::quota_of(config.quotas.namespaces, ask.name_space);
        names.push_back(fmt::format("the namespace {} has weight {}{}", own.name, own.weight,
                                    own.most ? fmt::format(" and max_gpus {}", own.most->count()) : ""));
    }
    if (config.most < budget::unlimited_gpus)
        names.push_back(fmt::format("max_gpu_budget is {}", config.most.count()));
    return fmt::format("{}", fmt::join(names, ", "));
}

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

}  // namespace

// With one type, the planner divides its limit itself.
std::vector<budget::Scope> SharedBudget::scopes_of(const Member& member) const {
    const budget::Quotas& quotas = arbiter_.config().quotas;
    if (quotas.types.empty()) return {budget::Scope{}};
    std::vector<budget::Scope> scopes = budget::workload_scopes(member.service->planner().config());
    std::set<std::string> types;
    for (const budget::Scope& scope : scopes)
        types.insert(budget::listed_type(quotas, types_of(member, scope).next));
    if (types.size() == 1) return {budget::Scope{}};
    return scopes;
}

// False from a change of its workloads or their types until its next ask.
bool SharedBudget::knows_parts(const Seat& seat) const {
    const auto has_its_type = [&](const Part& part) {
        budget::Ask now;
        add_types(seat.member, part.scope, now);
        return now.gpu_type == part.real_ask.gpu_type;
    };
    return std::ranges::equal(seat.parts, scopes_of(seat.member), {}, &Part::scope) &&
           std::ranges::all_of(seat.parts, has_its_type);
}

void SharedBudget::add_types(const Member& member, const budget::Scope& scope, budget::Ask& ask) const {
    const budget::Quotas& quotas = arbiter_.config().quotas;
    if (quotas.types.empty()) return;
    for (const budget::Scope& workload :
         scope.role ? std::vector{scope} : budget::workload_scopes(member.service->planner().config())) {
        const cluster::GpuTypes types = types_of(member, workload);
        ask.gpu_type = budget::listed_type(quotas, types.next);
        for (const auto& [written, gpus] : types.held) {
            if (std::string type = budget::listed_type(quotas, written); type != ask.gpu_type)
                ask.other_types.emplace_back(std::move(type), gpus);
        }
    }
}

ReplicaLimits SharedBudget::replica_limits(std::size_t member, Gpus limit, Gpus minimum) const {
    const Seat& seat = seats_[member];
    const plan::Planner& planner = seat.member.service->planner();
    const bool whole = seat.parts.size() == 1;
    if (whole && limit >= std::max(minimum, budget::minimum_of(seat.parts.front().real_ask))) return {};
    if (seat.learns_until || !knows_parts(seat)) return planner.limits();
    const std::vector<budget::Scope> scopes = budget::workload_scopes(planner.config());
    const std::vector<Replicas> divided =
        whole ? divided_among_workloads(planner, limit) : std::vector<Replicas>{};
    const budget::Grants grants = arbiter_.parts(static_cast<std::int64_t>(member));
    ReplicaLimits limits;
    for (std::size_t k = 0; k < scopes.size(); ++k) {
        const budget::ScopeCounts counts{planner, scopes[k]};
        const Replicas most = whole ? divided[k] : replicas_within(counts, grants.at(k).limit);
        if (scopes[k].pool) {
            limits.pools.push_back({counts.name(), most});
        } else {
            limits.role[counts.roles().front()] = most;
        }
    }
    return limits;
}

std::optional<Gpus> SharedBudget::wanted(std::size_t member) const {
    Gpus all{0};
    for (const Part& part : seats_[member].parts) {
        if (!part.ask) return std::nullopt;
        all = all + budget::wanted_of(*part.ask);
    }
    return all;
}

std::optional<Gpus> SharedBudget::most_by_quotas(std::size_t member) const {
    const budget::Quotas& quotas = arbiter_.config().quotas;
    std::set<std::string_view> types;
    Gpus most{0};
    for (const Part& part : seats_[member].parts) {
        if (!part.ask) return std::nullopt;
        if (types.insert(part.ask->gpu_type).second)
            most = most +
                   budget::quota_of(quotas.types, part.ask->gpu_type).most.value_or(budget::unlimited_gpus);
    }
    most = std::min(
        most, budget::quota_of(quotas.namespaces, seats_[member].member.name_space).most.value_or(most));
    return most < budget::unlimited_gpus ? std::optional{most} : std::nullopt;
}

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

void SharedBudget::add_takers(std::size_t member, bool of_need, std::vector<std::string>& out) const {
    const Seat& seat = seats_[member];
    if (seat.takers.empty() || ask(member) == nullptr) return;
    const budget::Grants grants = arbiter_.parts(static_cast<std::int64_t>(member));
    bool lacks_need = false;
    const budget::Ask* lacking = nullptr;
    for (std::size_t k = 0; k < grants.size() && !lacks_need; ++k) {
        if (grants[k].standing != budget::Standing::outranked) continue;
        lacking = &seat.parts.at(k).real_ask;
        lacks_need = grants[k].limit < budget::present_of(*lacking);
    }
    if (lacking == nullptr || lacks_need != of_need) return;
    const std::string takers = names_text(seat.takers);
    if (of_need) {
        out.push_back(
            fmt::format("GPUs that the model needs went to {} ({}); raise the budget or the weight.", takers,
                        budgets_text(arbiter_.config(), *lacking)));
    } else {
        out.push_back(fmt::format("GPUs that the model kept in reserve went to {}.", takers));
    }
}

void SharedBudget::add_shortages(std::size_t member, bool of_minimum, std::vector<std::string>& out) const {
    if (arbiter_.config().quotas.empty() || ask(member) == nullptr) return;
    const budget::Grants grants = arbiter_.parts(static_cast<std::int64_t>(member));
    for (std::size_t k = 0; k < grants.size(); ++k) {
        const budget::Ask& own = seats_[member].parts.at(k).real_ask;
        const Gpus minimum = budget::minimum_of(own);
        if (grants[k].standing != budget::Standing::outranked || (grants[k].limit < minimum) != of_minimum)
            continue;
        const std::string who = own.part.empty() ? "the model" : printable(own.part);
        const std::string budgets = budgets_text(arbiter_.config(), own);
        if (of_minimum) {
            out.push_back(
                fmt::format("The minimum of {} needs {}, which is more than its share ({}); lower the "
                            "minimum, or raise the budget.",
                            who, pluralized(minimum.count(), "GPU"), budgets));
        } else {
            out.push_back(fmt::format("The shared budgets allow {} {} of the {} that it wants ({}).", who,
                                      grants[k].limit.count(), pluralized(grants[k].wanted.count(), "GPU"),
                                      budgets));
        }
    }
}

std::vector<std::string> SharedBudget::problems(std::size_t member) const {
    constexpr std::size_t longest_type = 100;
    std::vector<std::string> out;
    add_shortages(member, true, out);
    add_takers(member, true, out);
    const Member& own = seats_[member].member;
    const budget::Quotas& quotas = arbiter_.config().quotas;
    if (quotas.types.empty() || own.service == nullptr || ask(member) == nullptr) return out;
    const plan::Planner& planner = own.service->planner();
    if (planner.config().measure_only || budget::any_workload_missing(planner)) return out;
    const bool limited = budget::quota_of(quotas.types, budget::any_other).most.has_value();
    const char* effect = limited ? R"(it counts against the entry "*")" : "no budget of a type limits it";
    const std::vector<budget::Scope> scopes = budget::workload_scopes(planner.config());
    for (const budget::Scope& scope : scopes) {
        const std::string type = types_of(own, scope).next;
        if (budget::listed_type(quotas, type) != budget::any_other) continue;
        const std::string who =
            scopes.size() == 1 ? "the model" : printable(budget::ScopeCounts{planner, scope}.name());
        if (type.empty()) {
            out.push_back(
                fmt::format("The GPU type of {} is unknown, so {}; give its pods a node selector for one "
                            "type of gpu_budgets, or set gpu_type.",
                            who, effect));
        } else {
            out.push_back(
                fmt::format("The GPU type of {}, {}, matches no single entry of gpu_budgets, so {}; add an "
                            "entry, or set gpu_type.",
                            who, printable(type, longest_type), effect));
        }
    }
    return out;
}

std::vector<std::string> SharedBudget::warnings(std::size_t member) const {
    std::vector<std::string> out = problems(member);
    add_shortages(member, false, out);
    add_takers(member, false, out);
    return out;
}

}  // namespace dynaplan::runtime
