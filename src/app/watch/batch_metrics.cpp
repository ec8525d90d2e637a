#include "app/watch/batch_metrics.hpp"

namespace dynaplan::app {

void add_batch_metrics(observe::Exposition& out, const std::optional<DiagnosticsReport>& report,
                       std::optional<double> async_saturation) {
    const bool known = report && report->batch;
    const BatchResult batch = report ? report->batch.value_or(BatchResult{}) : BatchResult{};
    out.gauge("dynaplan_spare_requests",
              "Further requests that may be in flight without endangering the targets.");
    if (known) out.sample(static_cast<double>(batch.spare));
    out.gauge("dynaplan_batch_load_replicas", "Batch work within leases, which is not load.");
    if (known) out.sample(batch.load);
    out.gauge("dynaplan_batch_output_tokens_per_second",
              "Output of that work, by the lengths that dispatchers report.");
    if (known) out.sample(batch.tokens_per_s);
    out.gauge("dynaplan_llm_d_async_saturation", "For the endpoint-scrape gate of llm-d-async. 1 closes it.");
    if (async_saturation) out.sample(*async_saturation);

    out.gauge("dynaplan_dispatcher_requests", "A dispatcher's limit, requests in flight and backlog.");
    for (const DispatcherResult& d : batch.dispatchers) {
        const auto sample = [&](std::string_view kind, std::int64_t count) {
            out.sample(static_cast<double>(count), {{"dispatcher", d.name}, {"kind", kind}});
        };
        sample("limit", d.limit);
        sample("in_flight", d.in_flight);
        sample("granted", d.granted);
        if (d.backlog) sample("backlog", *d.backlog);
    }
    out.gauge("dynaplan_dispatcher_problem", "1 for each problem that a dispatcher has.");
    for (const DispatcherResult& d : batch.dispatchers) {
        if (d.fault != DispatcherFault::none)
            out.sample(1, {{"dispatcher", d.name}, {"problem", to_string(d.fault)}});
        if (d.late) out.sample(1, {{"dispatcher", d.name}, {"problem", "late"}});
    }
}

}  // namespace dynaplan::app
