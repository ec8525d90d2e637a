#include "app/serve/forget_route.hpp"

#include <algorithm>
#include <cmath>

#include "core/algorithm_choice.hpp"
#include "ledger/forgotten_period.hpp"
#include "net/http/http_status.hpp"
#include "wire/base/date_time.hpp"
#include "wire/base/figures.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

namespace {

std::string span_text(double from, double to) {
    return "from " + wire::utc_text(std::llround(from)) + " to " + wire::utc_text(std::llround(to));
}

std::string period_message(const ledger::TimeRange& period, double now, Seconds recorded) {
    std::string text = "The load " + span_text(period.from, period.to);
    text += period.from > now ? " will be left out" : " is left out";
    text += " of the tuning and of the patterns.";
    if (period.from < now) {
        text += recorded > Seconds{0.0} ? " The tuning is learned again from the other " +
                                              wire::rounded_time(recorded) + " on record."
                                        : " No other load is on record, so the tuning starts anew.";
    }
    if (period.to > now) text += " Dynaplan still scales for that load while it lasts.";
    return text;
}

bool is_overloaded(const runtime::Service& service) {
    const plan::Planner& planner = service.planner();
    return std::ranges::any_of(roles_in(planner.config().mode), [&](Role role) {
        return planner.needs()[role].present > planner.ready_at(role, service.now());
    });
}

}  // namespace

net::HttpResponse answer_forget(const std::vector<ServedDeployment*>& deployments, const std::string& body) {
    const auto refuse = [](const std::string& why) {
        return net::error_response(net::http_status::unprocessable, why);
    };
    if (deployments.empty())
        return net::error_response(net::http_status::unavailable, "no deployment is running");
    if (deployments.size() > 1) return refuse("the planner has several models; name one");
    ServedDeployment& deployment = *deployments.front();
    runtime::Service& service = deployment.service();
    if (!uses_pipeline(service.planner().config()))
        return refuse("the classic policy has no tuning; see preset and optimization_target");
    const double now = Seconds{Millis{static_cast<double>(service.wall_ms())}}.count();
    const auto period = ledger::forgotten_period(body, now);
    if (!period) return refuse(period.error().message);

    std::string message = "The tuning is forgotten, and starts anew.";
    std::vector<std::string> warnings;
    LoadForgotten order;
    if (*period) {
        // The clock of events can differ from the wall clock.
        const TimePoint present = service.now();
        order = {present + Seconds{(*period)->from - now}, present + Seconds{(*period)->to - now}};
        const plan::LoadMemory memory = service.planner().policy().load_memory(*order.from, *order.until);
        message = period_message(**period, now, memory.recorded);
        if (memory.left_out && memory.left_out->second > present && (*period)->to > now) {
            warnings.push_back("This replaces the period " +
                               span_text(now + (memory.left_out->first - present).count(),
                                         now + (memory.left_out->second - present).count()) +
                               ", which has not ended.");
        }
    }
    service.take(order);
    if (is_overloaded(service))
        warnings.emplace_back(
            "The load needs more replicas than are ready. Dynaplan removes none while it does.");
    if (!service.leading())
        warnings.emplace_back(
            "This planner is not the leader. Each planner has its own tuning, so tell the leader too.");

    net::HttpResponse response;
    wire::JsonWriter w{response.body};
    w.begin_object().key("deployments").begin_array().begin_object();
    w.member("name", deployment.display_name()).member("message", message).key("warnings").begin_array();
    for (const std::string& warning : warnings) w.value(warning);
    w.end_array().end_object().end_array().end_object();
    return response;
}

}  // namespace dynaplan::app
