// The HTTP API of DESIGN 6 on the project's server: decisions with long poll, acknowledgement, inventory,
// state, health, and the dashboard. proto/decisions-api.yaml (OpenAPI) is its contract.
//
// Reading is open; mutating calls pass net::Access first. Everything runs on the loop's thread; a client that
// waits costs an entry in a bounded list.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "net/http/access.hpp"
#include "net/http/router.hpp"
#include "net/http/shared_answer.hpp"
#include "port/bus_counts.hpp"
#include "port/journal.hpp"
#include "runtime/api/api_input.hpp"
#include "runtime/api/control.hpp"
#include "runtime/api/control_updates.hpp"
#include "runtime/api/pauses.hpp"
#include "runtime/api/schedules.hpp"
#include "runtime/api/state_feed.hpp"
#include "runtime/api/state_json.hpp"
#include "runtime/api/waiters.hpp"
#include "runtime/scale_requests.hpp"
#include "runtime/service.hpp"
#include "wire/metrics/gateway_table.hpp"

namespace dynaplan::runtime {

class Api {
public:
    struct Parts {
        Service& service;
        net::Access& access;
        const Surroundings& around;
        const port::BusCounts& bus;
        const port::Journal& journal;
        // The texts of /metrics, and of the run's last hours as the dashboard draws them: made beside the
        // loop, and handed over within the call or later. No text: there is none.
        using Text = std::shared_ptr<const std::string>;
        using Later = std::function<void(std::function<void(Text)>)>;
        Later metrics;
        Later run;
        std::function<std::string()> dashboard;           // the page
        std::function<void(const std::string&)> changed;  // a line for each field that a client changed
        ScaleRequests* scale_requests = nullptr;          // of other planners; null: not answered
        std::string dynamo_namespace{};
    };
    explicit Api(Parts);

    void handle(net::HttpRequest, net::Reply);
    // For a listener that is open to all: /metrics, /healthz, /readyz, and leases for a lease token.
    void handle_health(net::HttpRequest request, net::Reply reply) {
        health_router_.route(std::move(request), std::move(reply));
    }
    // For a listener of the dashboard alone: it only reads.
    void handle_dashboard(net::HttpRequest request, net::Reply reply) {
        dashboard_router_.route(std::move(request), std::move(reply));
    }
    // For the system port. It has no routes until enable_updates() is called.
    void handle_system(net::HttpRequest, net::Reply);
    void enable_updates(ConfigUpdates::ReadTrace);
    // From now on, the lease token of this model gets leases, also from handle_health().
    void accept_lease_token(std::string model);
    // Until this is called, POST /v1/gateway answers 404.
    void accept_gateway_figures(std::function<void(const wire::GatewayFigures&)> take) {
        take_figures_ = std::move(take);
    }
    [[nodiscard]] Control& control() { return control_; }
    [[nodiscard]] Schedules& schedules() { return schedules_; }
    [[nodiscard]] Pauses& pauses() { return pauses_; }
    // A further route. The dashboard's listener also gets one that only reads.
    void add_route(const std::string& method, std::string_view pattern, const net::Router::Handler& handler) {
        router_.add(method, pattern, handler);
        if (!net::is_mutating(method)) dashboard_router_.add(method, pattern, handler);
    }
    // After the service changed: answers who waited for a decision, and tells who listens.
    void changed();
    // Answers who has waited for as long as he wanted.
    void expire() {
        waiters_.expire(parts_.service.now());
        feed_.beat();
    }
    [[nodiscard]] std::optional<TimePoint> next_expiry() const {
        const auto wait = waiters_.next_expiry();
        const auto beat = feed_.next_beat();
        return wait && beat ? std::min(*wait, *beat) : wait ? wait : beat;
    }
    [[nodiscard]] std::size_t waiting() const { return waiters_.size(); }
    [[nodiscard]] std::size_t listening() const { return feed_.listeners(); }

private:
    void await_decision(const net::HttpRequest&, bool open_only, net::Reply);
    [[nodiscard]] net::HttpResponse none_yet() const;
    [[nodiscard]] net::HttpResponse list_decisions() const;
    [[nodiscard]] net::HttpResponse show_decision(const std::string& id) const;
    // Without a report, the decision is completed.
    void settle(const std::string& id, const std::optional<FailureReport>&, net::Reply);
    net::HttpResponse put_inventory(const std::string& body);
    net::HttpResponse post_gateway(const std::string& body);
    void add_health(net::Router&);
    void add_dashboard(net::Router&);

    Parts parts_;
    Control control_;
    Schedules schedules_;
    Pauses pauses_{parts_.service, control_, schedules_};
    std::optional<ConfigUpdates> updates_;
    std::function<void(const wire::GatewayFigures&)> take_figures_;
    net::Router router_;
    net::Router health_router_;
    net::Router dashboard_router_;
    net::Router system_router_;
    Waiters waiters_;
    StateFeed feed_;
    std::optional<std::string> lease_token_name_;
    net::SharedAnswer metrics_;
    net::SharedAnswer run_;
    DecisionId newest_seen_ = -1;
};

}  // namespace dynaplan::runtime
