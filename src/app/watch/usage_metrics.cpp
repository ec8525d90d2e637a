#include "app/watch/usage_metrics.hpp"

#include <array>
#include <utility>

namespace dynaplan::app {

namespace {

void add_comparisons(observe::Exposition& out, const usage::Summary& day) {
    using Named = std::pair<const char*, const std::optional<usage::Comparison>&>;
    const std::array<Named, 3> all{{{"fixed", day.fixed}, {"hpa", day.hpa}, {"advice", day.advice}}};
    out.gauge("dynaplan_backtest_gpu_hours",
              "GPU-hours of the last day, as they were and as they would have been.");
    if (day.hpa || day.advice) out.sample(day.totals.gpu_s / usage::hour_s, {{"fleet", "real"}});
    for (const auto& [name, other] : all) {
        if (other) out.sample(other->gpu_hours, {{"fleet", name}});
    }
    out.gauge("dynaplan_backtest_attainment_ratio",
              "Attainment of the last day, as it was and as it would have been.");
    if ((day.hpa || day.advice) && day.totals.judged_requests > 0.0)
        out.sample(day.totals.requests_in_time / day.totals.judged_requests, {{"fleet", "real"}});
    for (const auto& [name, other] : all) {
        if (other) out.sample(other->attainment, {{"fleet", name}});
    }
    out.gauge("dynaplan_backtest_saved_gpu_hours",
              "GPU-hours that the last day saved against the tuned HPA, unless the figure is in doubt.");
    if (day.hpa && day.is_reliable()) out.sample(day.hpa->saved_gpu_hours);
}

}  // namespace

void add_usage_metrics(observe::Exposition& out, const UsageMeter& meter) {
    const usage::Totals& totals = meter.totals();
    out.counter("dynaplan_usage_gpu_seconds_total",
                "GPU time of the replicas, from their order until they are gone.");
    out.sample(totals.gpu_s);
    out.counter("dynaplan_usage_needed_gpu_seconds_total", "GPU time that the load needed, with headroom.");
    out.sample(totals.need_gpu_s);
    out.counter("dynaplan_usage_cost_total", "Cost of the replicas, if they have a price.");
    if (totals.priced_s > 0.0) out.sample(totals.cost);
    out.counter("dynaplan_usage_requests_total", "Requests, by whether they met the latency targets.");
    out.sample(totals.requests_in_time, {{"result", "in_time"}});
    out.sample(meter.missed_requests(), {{"result", "missed"}});
    out.sample(meter.unjudged_requests(), {{"result", "unknown"}});
    out.counter("dynaplan_usage_tokens_total", "Input and output tokens.");
    out.sample(totals.tokens);
    const std::optional<usage::Rates>& rates = meter.rates();
    out.gauge("dynaplan_gpus", "GPUs that the replicas hold.");
    if (rates) out.sample(rates->gpus);
    out.gauge("dynaplan_cost_per_hour", "Price of the replicas for an hour, if they have one.");
    if (rates && rates->cost_per_hour) out.sample(*rates->cost_per_hour);
    out.gauge("dynaplan_ledger_degraded", "1 if the ledger cannot be written.");
    out.sample(meter.trouble().empty() ? 0 : 1);
    add_comparisons(out, meter.last_day());
}

void add_pause_metrics(observe::Exposition& out, bool paused, const std::optional<wire::Pause>& pause) {
    out.gauge("dynaplan_paused", "1 while a role is paused or pinned.");
    out.sample(paused ? 1 : 0);
    out.gauge("dynaplan_pause_end_timestamp_seconds", "Unix time at which the pause ends, if it has an end.");
    if (pause && pause->until) out.sample(seconds_of(*pause->until));
    out.gauge("dynaplan_pinned_replicas", "Replicas at which a role is pinned.");
    for (const Role role : all_roles) {
        const std::optional<Replicas> count = pause ? pause->pinned[role] : std::nullopt;
        if (count) out.sample(static_cast<double>(count->count()), {{"role", to_string(role)}});
    }
}

}  // namespace dynaplan::app
