#include "budget/ask.hpp"

#include <algorithm>

#include "plan/sizing/budget.hpp"

namespace dynaplan::budget {

namespace {

Gpus product(Replicas n, Gpus each) {
    const __int128 all = static_cast<__int128>(n.count()) * each.count();
    return Gpus{static_cast<std::int64_t>(std::min<__int128>(all, unlimited_gpus.count()))};
}

template <class Count>
Gpus sum(const Ask& ask, Count count) {
    Gpus all{0};
    for (const Role role : all_roles) {
        if (ask.role[role]) all = all + product(count(*ask.role[role]), ask.role[role]->each);
    }
    return std::min(all, unlimited_gpus);
}

Replicas wanted(const RoleAsk& r) { return std::max(r.wanted, r.minimum); }

// What the planner's own clamp leaves of the wanted replicas.
Gpus clamped(const Ask& ask, Gpus limit) {
    plan::Budget b;
    b.limit = limit;
    PerRole<Replicas> want;
    PerRole<Replicas> kept;
    for (const Role role : all_roles) {
        const auto& r = ask.role[role];
        b.each[role] = r ? r->each : Gpus{0};
        if (!r) continue;
        b.minimum[role] = r->minimum;
        want[role] = wanted(*r);
        kept[role] = std::min(r->running, want[role]);
    }
    PerRole<Replicas> left;
    if (ask.role.prefill && ask.role.decode) {
        left = plan::budget_pair_shrink_only(b, want, kept);
    } else {
        const Role role = ask.role.prefill ? Role::prefill : Role::decode;
        left[role] = plan::budget_single_shrink_only(b, role, want[role], kept[role]);
    }
    Gpus used{0};
    for (const Role role : all_roles) {
        if (ask.role[role]) used = used + product(left[role], ask.role[role]->each);
    }
    return used;
}

}  // namespace

Gpus minimum_of(const Ask& ask) {
    return sum(ask, [](const RoleAsk& r) { return r.minimum; });
}

Gpus targets_of(const Ask& ask) {
    return sum(ask, [](const RoleAsk& r) { return r.target; });
}

Gpus held_by(const Ask& ask) {
    return std::max({sum(ask, [](const RoleAsk& r) { return r.running; }), targets_of(ask), ask.earlier});
}

Gpus wanted_of(const Ask& ask) {
    const Gpus all = sum(ask, wanted);
    return ask.most && *ask.most < all ? usable(ask, *ask.most) : all;
}

Gpus usable(const Ask& ask, Gpus limit) {
    if (ask.most) limit = std::min(limit, *ask.most);
    if (limit >= sum(ask, wanted)) return sum(ask, wanted);
    return limit <= minimum_of(ask) ? minimum_of(ask) : clamped(ask, limit);
}

Gpus trimmed(const Ask& ask, Gpus limit) {
    const Gpus used = usable(ask, limit);
    return usable(ask, used) == used ? used : limit;
}

std::optional<Gpus> next_useful(const Ask& ask, Gpus limit) {
    const Gpus all = wanted_of(ask);
    if (limit >= all) return std::nullopt;
    // Replicas are whole: one of the one role, of the other, or of both.
    const Gpus now = usable(ask, limit);
    const Gpus prefill = ask.role.prefill ? ask.role.prefill->each : Gpus{0};
    const Gpus decode = ask.role.decode ? ask.role.decode->each : Gpus{0};
    for (const Gpus more : {std::min(prefill, decode), std::max(prefill, decode), prefill + decode}) {
        if (more > Gpus{0} && now + more < all && usable(ask, now + more) > now) return now + more;
    }
    return all;
}

double loss_avoided_per_gpu(const Ask& ask, double weight) {
    const Gpus all = wanted_of(ask);
    return all > Gpus{0} ? weight / static_cast<double>(all.count()) : 0.0;
}

}  // namespace dynaplan::budget
