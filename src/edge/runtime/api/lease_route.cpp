#include "runtime/api/lease_route.hpp"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "core/algorithm_choice.hpp"
#include "explain/batch_text.hpp"
#include "net/http/http_status.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/step/json_event.hpp"

namespace dynaplan::runtime {

namespace {

std::string lease_json(std::int64_t limit, const std::string& name, const Service& service) {
    const auto& report = service.diagnostics();
    const BatchResult batch = report ? report->batch.value_or(BatchResult{}) : BatchResult{};
    const auto found = std::ranges::find(batch.dispatchers, name, &DispatcherResult::name);
    const DispatcherResult own = found != batch.dispatchers.end() ? *found : DispatcherResult{};
    std::string body;
    wire::JsonWriter w{body};
    w.begin_object().member("limit", limit).member("valid_for_s", BatchReported::lease_time.count());
    w.member("state", to_string(batch.state));
    w.member_or_null("ends_in_s", own.ends_in ? std::optional{own.ends_in->count()} : std::nullopt);
    w.member("late", own.late).key("warnings").begin_array();
    for (const std::string& warning : explain::dispatcher_warnings(own, service.unused_leases()))
        w.value(warning);
    w.end_array().end_object();
    return body;
}

}  // namespace

std::optional<std::string> lease_obstacle(const PlannerConfig& config) {
    if (!uses_pipeline(config))
        return "the classic policy grants no leases; see preset and optimization_target";
    if (config.measure_only) return "a lease needs latency targets, which measure_only leaves out";
    if (!config.enable_load_scaling) return "a lease needs enable_load_scaling";
    if (config.mode == Mode::prefill) return "a lease needs engines that decode, and the mode is prefill";
    return std::nullopt;
}

net::HttpResponse answer_lease(Service& service, const std::string& body, bool prepaid) {
    using namespace net::http_status;
    Result<BatchReported> report = wire::read_batch_report(body);
    if (!report) return net::error_response(unprocessable, report.error().message);
    if (const auto obstacle = lease_obstacle(service.planner().config()))
        return net::error_response(unprocessable, *obstacle);
    if (!service.leading()) return net::error_response(unavailable, "this planner is not the leader");

    report->prepaid = prepaid;
    service.take(*report);
    const std::optional<std::int64_t> limit = service.planner().policy().lease_of(report->dispatcher);
    if (!limit)
        return net::error_response(
            too_many_requests,
            fmt::format(
                "the dispatcher '{}' gets no lease, because the model has {} others; send through fewer",
                report->dispatcher, BatchReported::max_dispatchers));
    net::HttpResponse response;
    response.body = lease_json(*limit, report->dispatcher, service);
    return response;
}

}  // namespace dynaplan::runtime
