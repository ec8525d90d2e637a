#include "runtime/api/api.hpp"

#include <memory>
#include <utility>

#include "net/http/http_status.hpp"
#include "runtime/api/api_input.hpp"
#include "runtime/api/lease_route.hpp"
#include "runtime/api/scale_api.hpp"
#include "runtime/decision_json.hpp"

namespace dynaplan::runtime {

namespace {

using net::Reply;

net::HttpResponse json(unsigned status, std::string body) {
    return {.status = status, .body = std::move(body)};
}

net::HttpResponse text(std::string body, std::string_view content_type = "text/plain; charset=utf-8") {
    return {.content_type = std::string{content_type}, .body = std::move(body)};
}

net::HttpResponse bad_request(const Error& error) {
    return net::error_response(net::http_status::bad_request, error.message);
}

net::HttpResponse unavailable(std::string_view why) {
    return net::error_response(net::http_status::unavailable, why);
}

net::HttpResponse found(const decision::DecisionRecord& record) {
    return json(net::http_status::ok, decision_json(record));
}

// Only a leader that has read the store knows which decision is open.
bool in_charge(const Service& service) { return service.leading() && service.coordinator().restored(); }

net::HttpResponse standing_by(const Service& service) {
    if (service.leading() && service.store_takes_nothing && service.store_takes_nothing())
        return unavailable("decision store unavailable: " + service.store_reason());
    return unavailable("not the leader, or still starting; retry");
}

net::HttpResponse settlement_response(const Service& service, const decision::Settlement& settled,
                                      DecisionId id) {
    using Status = decision::Settlement::Status;
    switch (settled.status) {
        case Status::done:
            if (settled.record) return found(*settled.record);
            // Over long ago: nothing is known of it but that.
            return json(net::http_status::ok, "{\"decision_id\":" + std::to_string(id) + "}");
        case Status::never_published:
            return net::error_response(net::http_status::conflict,
                                       "decision " + std::to_string(id) + " was never published");
        case Status::unavailable:
        case Status::deferred: break;
    }
    return standing_by(service);
}

// `make` gives a text that is made beside the loop.
std::function<void(net::SharedAnswer::Done)> made_later(Api::Parts::Later make,
                                                        std::string_view content_type) {
    return [make = std::move(make), content_type](net::SharedAnswer::Done done) {
        make([done = std::move(done), content_type](const Api::Parts::Text& made) {
            if (!made) return done(unavailable("no data yet; retry in a few seconds"));
            done({.content_type = std::string{content_type}, .body = "", .shared_body = made});
        });
    };
}

}  // namespace

Api::Api(Parts parts)
    : parts_{std::move(parts)},
      control_{parts_.service, parts_.changed},
      schedules_{parts_.service, control_, parts_.changed},
      feed_{parts_.service, parts_.around},
      metrics_{made_later(parts_.metrics, "text/plain; version=0.0.4; charset=utf-8")},
      run_{made_later(parts_.run, "application/json")} {
    router_.add("GET", "/v1/decisions/next", [this](const auto& request, const auto&, Reply reply) {
        await_decision(request, false, std::move(reply));
    });
    router_.add("GET", "/v1/decisions/open", [this](const auto& request, const auto&, Reply reply) {
        await_decision(request, true, std::move(reply));
    });
    router_.add("GET", "/v1/decisions",
                [this](const auto&, const auto&, Reply reply) { reply.answer(list_decisions()); });
    router_.add("GET", "/v1/decisions/{id}", [this](const auto&, const auto& path, Reply reply) {
        reply.answer(show_decision(path["id"]));
    });
    router_.add("POST", "/v1/decisions/{id}/complete", [this](const auto&, const auto& path, Reply reply) {
        settle(path["id"], std::nullopt, std::move(reply));
    });
    router_.add("POST", "/v1/decisions/{id}/fail",
                [this](const auto& request, const auto& path, Reply reply) {
                    const Result<FailureReport> report =
                        failure_report_of(request.body, parts_.service.planner().config());
                    if (!report) return reply.answer(bad_request(report.error()));
                    settle(path["id"], *report, std::move(reply));
                });
    router_.add("PUT", "/v1/inventory", [this](const auto& request, const auto&, Reply reply) {
        reply.answer(put_inventory(request.body));
    });
    router_.add("POST", "/v1/gateway", [this](const auto& request, const auto&, Reply reply) {
        reply.answer(post_gateway(request.body));
    });
    router_.add("GET", "/v1/state", [this](const auto&, const auto&, Reply reply) {
        reply.answer(json(net::http_status::ok,
                          state_json(parts_.service, parts_.around, parts_.bus, parts_.journal)));
    });
    router_.add("GET", "/v1/explain", [this](const auto&, const auto&, Reply reply) {
        reply.answer(parts_.service.diagnostics()
                         ? json(net::http_status::ok, explanation_json(parts_.service, parts_.around))
                         : unavailable("no tick has run yet; retry in a few seconds"));
    });
    control_.add_to(router_);
    schedules_.add_to(router_);
    add_scale_routes(router_, parts_.scale_requests, parts_.dynamo_namespace);
    add_health(router_);
    add_health(health_router_);
    add_dashboard(router_);
    add_dashboard(dashboard_router_);
}

void Api::add_dashboard(net::Router& router) {
    router.add("GET", "/v1/events", [this](const auto&, const auto&, Reply reply) {
        if (!feed_.add(reply)) reply.answer(unavailable("subscriber limit reached; retry later"));
    });
    if (parts_.run) {
        router.add("GET", "/v1/run",
                   [this](const auto&, const auto&, Reply reply) { run_.add(std::move(reply)); });
    }
    if (parts_.dashboard) {
        router.add("GET", "/", [this](const auto&, const auto&, Reply reply) {
            reply.answer(text(parts_.dashboard(), "text/html; charset=utf-8"));
        });
    }
}

void Api::add_health(net::Router& router) {
    router.add("GET", "/healthz", [](const auto&, const auto&, Reply reply) { reply.answer(text("ok\n")); });
    router.add("GET", "/readyz", [this](const auto&, const auto&, Reply reply) {
        const std::vector<Missing> missing = parts_.service.missing();
        reply.answer(json(missing.empty() ? net::http_status::ok : net::http_status::unavailable,
                          missing_json(missing)));
    });
    if (parts_.metrics) {
        router.add("GET", "/metrics",
                   [this](const auto&, const auto&, Reply reply) { metrics_.add(std::move(reply)); });
    }
}

void Api::accept_lease_token(std::string model) {
    lease_token_name_ = std::move(model);
    health_router_.add("POST", lease_path, [this](net::HttpRequest request, const auto&, Reply reply) {
        if (auto refusal = parts_.access.lease_refusal(request, *lease_token_name_))
            return reply.answer(std::move(*refusal));
        router_.route(std::move(request), std::move(reply));
    });
}

void Api::handle(net::HttpRequest request, net::Reply reply) {
    const bool has_lease_token = lease_token_name_ && request.path == lease_path &&
                                 !parts_.access.lease_refusal(request, *lease_token_name_);
    if (auto refusal = has_lease_token ? std::nullopt : parts_.access.refusal(request))
        return reply.answer(std::move(*refusal));
    router_.route(std::move(request), std::move(reply));
}

void Api::enable_updates(ConfigUpdates::ReadTrace read_trace) {
    updates_.emplace(parts_.service, control_, std::move(read_trace)).add_to(system_router_);
}

void Api::handle_system(net::HttpRequest request, net::Reply reply) {
    if (!updates_) {
        return reply.answer(
            net::error_response(net::http_status::not_found,
                                "the system port serves /live and /health; /engine/planner/config needs "
                                "enable_runtime_reconfiguration"));
    }
    if (auto refusal = parts_.access.refusal(request)) return reply.answer(std::move(*refusal));
    system_router_.route(std::move(request), std::move(reply));
}

void Api::changed() {
    const decision::DecisionRecord* current = parts_.service.coordinator().current();
    if (current != nullptr && current->decision_id != newest_seen_) {
        newest_seen_ = current->decision_id;
        waiters_.published();
    }
    feed_.changed();
}

// Who has not read the store does not know whether there is one.
net::HttpResponse Api::none_yet() const {
    return parts_.service.coordinator().informed() ? json(net::http_status::no_content, "")
                                                   : standing_by(parts_.service);
}

void Api::await_decision(const net::HttpRequest& request, bool open_only, net::Reply reply) {
    const Result<NextQuery> query = next_query(request);
    if (!query) return reply.answer(bad_request(query.error()));
    const Service& service = parts_.service;
    if (open_only && !in_charge(service)) return reply.answer(standing_by(service));
    const auto find = [&service, open_only, after = query->after]() -> const decision::DecisionRecord* {
        if (!open_only) return service.coordinator().first_after(after);
        const decision::DecisionRecord* newest = service.coordinator().current();
        const bool open = newest != nullptr && newest->state == DecisionState::published;
        return open && newest->decision_id > after && in_charge(service) ? newest : nullptr;
    };
    if (const auto* record = find()) return reply.answer(found(*record));
    if (query->wait <= Seconds{0.0}) return reply.answer(none_yet());
    const auto waiting = std::make_shared<net::Reply>(std::move(reply));
    const auto ticket = waiters_.add(find, service.now() + query->wait,
                                     [this, waiting](const decision::DecisionRecord* record) {
                                         waiting->answer(record != nullptr ? found(*record) : none_yet());
                                     });
    if (!ticket)
        return waiting->answer(unavailable("too many clients are waiting for a decision; retry later"));
    waiting->on_gone([this, ticket = *ticket] { waiters_.drop(ticket); });
}

net::HttpResponse Api::list_decisions() const {
    if (!parts_.service.coordinator().informed()) return standing_by(parts_.service);
    std::string list;
    for (const decision::DecisionRecord& record : parts_.service.coordinator().records())
        list += (list.empty() ? "" : ",") + decision_json(record);
    return json(net::http_status::ok, R"({"decisions":[)" + list + "]}");
}

net::HttpResponse Api::show_decision(const std::string& id) const {
    const Result<DecisionId> number = decision_id(id);
    if (!number) return bad_request(number.error());
    if (const auto* record = parts_.service.coordinator().find(*number)) return found(*record);
    if (!parts_.service.coordinator().restored()) return standing_by(parts_.service);
    return net::error_response(net::http_status::not_found,
                               "decision " + id + " not found, or no longer retained");
}

void Api::settle(const std::string& id, const std::optional<FailureReport>& report, net::Reply reply) {
    const Result<DecisionId> number = decision_id(id);
    if (!number) return reply.answer(bad_request(number.error()));
    if (!in_charge(parts_.service)) return reply.answer(standing_by(parts_.service));
    const auto waiting = std::make_shared<net::Reply>(std::move(reply));
    const auto answer = [this, waiting, id = *number](const decision::Settlement& settled) {
        waiting->answer(settlement_response(parts_.service, settled, id));
    };
    Service& service = parts_.service;
    if (!report) return service.complete(*number, answer);
    // A late or repeated answer says nothing about the present.
    if (const auto* open = service.coordinator().open(); open != nullptr && open->decision_id == *number) {
        service.failures.failed(*number, report->reason, service.now());
        if (!report->reached.empty()) service.failures.capped(service.now());
        for (const InventoryRead& read : report->reached) service.take(EventBody{read});
    }
    service.fail(*number, answer);
}

// Who stands by is told nothing: when it leads one day, the counts would be old.
net::HttpResponse Api::put_inventory(const std::string& body) {
    if (parts_.service.another_leads && parts_.service.another_leads()) return standing_by(parts_.service);
    const Result<std::vector<InventoryRead>> roles = inventory_of(body, parts_.service.planner().config());
    if (!roles) return bad_request(roles.error());
    for (const InventoryRead& role : *roles) parts_.service.take(EventBody{role});
    return json(net::http_status::no_content, "");
}

net::HttpResponse Api::post_gateway(const std::string& body) {
    if (!take_figures_)
        return net::error_response(net::http_status::not_found, "this route needs gateway.push: true");
    if (parts_.service.another_leads && parts_.service.another_leads()) return standing_by(parts_.service);
    const Result<wire::GatewayFigures> figures = gateway_figures_of(body);
    if (!figures) return bad_request(figures.error());
    take_figures_(*figures);
    return json(net::http_status::no_content, "");
}

}  // namespace dynaplan::runtime
