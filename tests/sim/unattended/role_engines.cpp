#include "role_engines.hpp"

namespace dynaplan::unattended {

RoleEngines::RoleEngines(const Deployment& deployment, Role role, std::vector<EventBody>& out) {
    for (const Pool& pool : deployment.pools) {
        if (pool.config.role == role) pools_.emplace_back(deployment, pool, out);
    }
    if (!pools_.empty()) return;
    const Pool whole{.config = {"", role}, .startup_s = deployment.startup_s, .change = deployment.upgrade};
    pools_.emplace_back(deployment, whole, out);
}

double RoleEngines::room(double batch) const {
    double total = 0.0;
    for (const Engines& pool : pools_) total += pool.room(batch);
    return total;
}

Served RoleEngines::serve(double arrivals, double limit, LatencyHistogram& itl, bool health_check) {
    const double weight = sum<double>(&Engines::weight);
    const double queued = queue();
    Served all;
    for (Engines& pool : pools_) {
        const double share = weight > 0.0 ? pool.weight() / weight : 1.0 / static_cast<double>(pools_.size());
        pool.set_queue(share * queued);
        Served s = pool.serve(share * arrivals, limit);
        pool.scrape(s, itl, health_check);
        all = {all.started + s.started, all.gave_up + s.gave_up, all.ttft_s + share * s.ttft_s,
               all.slow_share + share * s.slow_share};
    }
    return all;
}

void RoleEngines::apply(std::optional<Replicas> sum, const PoolCounts& counts, double now_s) {
    for (Engines& pool : pools_) {
        const std::string& name = pool.pool().config.name;
        if (const auto count = name.empty() ? sum : count_of(counts, name))
            pool.set_target(count->count(), now_s);
    }
}

void RoleEngines::reconcile(double now_s) {
    for (Engines& pool : pools_) pool.reconcile(now_s);
}

void RoleEngines::announce() const {
    for (const Engines& pool : pools_) pool.announce();
}

std::int64_t RoleEngines::lose(double share) {
    std::int64_t count = 0;
    for (Engines& pool : pools_) count += pool.lose(share);
    return count;
}

std::int64_t RoleEngines::freeze(double share) {
    std::int64_t count = 0;
    for (Engines& pool : pools_) count += pool.freeze(share);
    return count;
}

void RoleEngines::thaw() {
    for (Engines& pool : pools_) pool.thaw();
}

void RoleEngines::begin_rolling_update(double share) {
    for (Engines& pool : pools_) pool.begin_rolling_update(share);
}

}  // namespace dynaplan::unattended
