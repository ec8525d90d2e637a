#include "app/watch/quota_metrics.hpp"

namespace dynaplan::app {

void add_quota_metrics(observe::Exposition& out, const budget::Arbiter& arbiter) {
    const auto add = [&](budget::Level level, const char* label) {
        for (const budget::QuotaUse& use : arbiter.use_of(level)) {
            const auto sample = [&](const char* what, Gpus gpus) {
                out.sample(static_cast<double>(gpus.count()), {{label, use.quota.name}, {"what", what}});
            };
            if (use.quota.most) sample("limit", *use.quota.most);
            sample("held", use.held);
            sample("wanted", use.wanted);
        }
    };
    out.gauge("dynaplan_type_gpus", "GPUs per type of gpu_budgets: limit, held, and wanted.");
    add(budget::type_level, "gpu_type");
    // Prometheus gives each target its own label `namespace`.
    out.gauge("dynaplan_namespace_gpus", "GPUs per Kubernetes namespace: limit, held, and wanted.");
    add(budget::namespace_level, "workload_namespace");
}

}  // namespace dynaplan::app
