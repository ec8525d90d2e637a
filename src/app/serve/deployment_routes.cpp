#include "app/serve/deployment_routes.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/algorithm/string/join.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/thread_pool.hpp>

#include "app/serve/models_json.hpp"
#include "app/serve/node_planner.hpp"
#include "app/serve/operator_routes.hpp"
#include "budget/grant_json.hpp"
#include "observe/report_page.hpp"
#include "wire/base/json_units.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::app {

namespace {

constexpr std::string_view below = "/deployments/";

using net::HttpRequest;
using net::Reply;
using net::RouteParameters;

// A page's own links are relative to its folder.
net::HttpResponse redirect_to_folder(const HttpRequest& request) {
    return {308, "application/json", "", {{"Location", request.path + "/"}}};
}

void write_missing(wire::JsonWriter& w, const runtime::Service& service) {
    w.key("missing").begin_array();
    for (const runtime::Missing missing : service.missing()) w.value(to_string(missing));
    w.end_array();
}

}  // namespace

DeploymentRoutes::DeploymentRoutes(const ServedDeployment::Parts& parts, Deployments& deployments,
                                   ServeBudget& budget, const ModelTable& models,
                                   const std::optional<std::string>& journal_dir)
    : io_{parts.io},
      texts_{parts.texts},
      deployments_{deployments},
      seats_{budget},
      budget_{budget.shared()},
      models_{models},
      nodes_{parts.nodes},
      config_problem_{parts.config_problem},
      gpu_ticker_{parts.io, std::chrono::seconds{1}, [this] { observe_gpus(); }} {
    all_.add("GET", "/v1/deployments",
             [this](HttpRequest, const RouteParameters&, Reply reply) { list(std::move(reply)); });
    for (net::Router* router : {&all_, &dashboard_}) {
        router->add("GET", "/",
                    [this](HttpRequest, const RouteParameters&, Reply reply) { index(std::move(reply)); });
    }
    add_health(all_);
    add_health(health_);
    add_budgets(budget, parts.access);
    add_operators(parts, journal_dir);
    for (const char* method : {"GET", "PATCH"}) {
        system_.add(method, "/engine/planner/config", [](HttpRequest, const RouteParameters&, Reply reply) {
            reply.answer(net::error_response(
                404, "this process plans several deployments: use /deployments/NAME/engine/planner/config"));
        });
    }
}

void DeploymentRoutes::add_budgets(ServeBudget& budget, const net::Access& access) {
    all_.add("GET", "/v1/min-endpoints", [&budget](HttpRequest, const RouteParameters&, Reply reply) {
        reply.answer(runtime::budgets_response(budget.budgets()));
    });
    all_.add("PATCH", "/v1/min-endpoints",
             [&budget, &access](HttpRequest request, const RouteParameters&, Reply reply) {
                 if (auto refusal = access.refusal(request)) return reply.answer(std::move(*refusal));
                 const auto change = [&budget](const runtime::GpuBudgets& wanted) {
                     return budget.change(wanted);
                 };
                 reply.answer(runtime::patch_budgets(request.body, budget.budgets(), change));
             });
}

void DeploymentRoutes::add_operators(const ServedDeployment::Parts& parts,
                                     const std::optional<std::string>& journal_dir) {
    const auto add = [this, &access = parts.access](const std::string& method, std::string_view path,
                                                    const net::Router::Handler& handler) {
        if (!net::is_mutating(method)) dashboard_.add(method, path, handler);
        all_.add(method, path,
                 [&access, handler](HttpRequest request, const RouteParameters& parameters, Reply reply) {
                     if (auto refusal = access.refusal(request)) return reply.answer(std::move(*refusal));
                     handler(std::move(request), parameters, std::move(reply));
                 });
    };
    const auto running = [this] {
        std::vector<ServedDeployment*> list;
        for (const auto& deployment : deployments_) list.push_back(deployment.get());
        return list;
    };
    const auto write_process = [this, discovery_warnings = parts.discovery_warnings,
                                of_file = parts.record_conditions](wire::JsonWriter& w) {
        const std::int64_t budget = seats_.budgets().max;
        w.member_or_null("budget", budget < 0 ? std::nullopt : std::optional{budget});
        w.member("config_error", config_problem_(""));
        w.key("discovery_warnings").begin_array();
        explain::Conditions conditions = of_file("");
        for (explain::Condition& one : conditions) one.severity = explain::Severity::warning;
        for (const std::string& warning : discovery_warnings()) {
            w.value(warning);
            conditions.push_back(explain::remark(warning));
        }
        explain::write_conditions(w.end_array(), explain::ranked(std::move(conditions)));
        write_models(w, models_);
        write_teams(w, deployments_, models_, seats_, nodes_);
    };
    add_operator_routes(add,
                        {io_, parts.ledgers, texts_, running, write_process,
                         [this] { return unreached_models(models_); }, &shared_gpus_, journal_dir, &nodes_});
}

void DeploymentRoutes::observe_gpus() {
    SharedGpus::Held held;
    // A model that restarts with new settings keeps its GPUs.
    for (const auto& [name, record] : models_.records()) {
        if (record.state == ModelState::starting) held[name] = std::nullopt;
    }
    for (const auto& deployment : deployments_) {
        const std::optional<ledger::Rates>& rates = deployment->meter().rates();
        held[deployment->name()] = rates ? std::optional{rates->gpus} : std::nullopt;
        // A model that is only measured counts against no budget.
        if (deployment->service().planner().config().measure_only) held[deployment->name()] = 0.0;
    }
    for (const auto& [name, record] : models_.records()) {
        if (record.unplanned) held[name] = static_cast<double>(record.unplanned->gpus.count());
    }
    const std::int64_t budget = seats_.budgets().max;
    shared_gpus_.observe(Seconds{std::chrono::system_clock::now().time_since_epoch()}.count(),
                         budget < 0 ? std::nullopt : std::optional{static_cast<double>(budget)}, held);
}

std::vector<std::string> DeploymentRoutes::names() const {
    std::vector<std::string> list;
    for (const auto& deployment : deployments_) list.push_back(deployment->name());
    return list;
}

void DeploymentRoutes::add_health(net::Router& router) {
    router.add("GET", "/healthz", [](HttpRequest, const RouteParameters&, Reply reply) {
        reply.answer({200, "text/plain; charset=utf-8", "ok\n"});
    });
    router.add("GET", "/readyz",
               [this](HttpRequest, const RouteParameters&, Reply reply) { ready(std::move(reply)); });
    router.add("GET", "/metrics",
               [this](HttpRequest, const RouteParameters&, Reply reply) { metrics_.add(std::move(reply)); });
}

LiveHttp::Handles DeploymentRoutes::handles() {
    const auto handle = [this](const net::Router* root, Api api) {
        return [this, root, api](net::HttpRequest request, net::Reply reply) {
            route(*root, api, std::move(request), std::move(reply));
        };
    };
    return {handle(&all_, &runtime::Api::handle), handle(&health_, &runtime::Api::handle_health),
            handle(&dashboard_, &runtime::Api::handle_dashboard),
            handle(&system_, &runtime::Api::handle_system)};
}

void DeploymentRoutes::route(const net::Router& root, Api api, net::HttpRequest request, net::Reply reply) {
    const auto choices = [this] { return boost::algorithm::join(names(), ", "); };
    const auto of_root = {"/v1/deployments", "/v1/min-endpoints", "/v1/status",
                          "/v1/usage",       "/v1/pause",         "/v1/history",
                          "/v1/forget",      "/v1/batch/lease",   "/v1/engines"};
    if (&root == &all_ && request.path.starts_with("/v1/") &&
        std::ranges::count(of_root, request.path) == 0) {
        return reply.answer(net::error_response(
            404,
            "this process plans several deployments: pass --deployment "
            "NAME (or --all to decisions watch), or put /deployments/NAME before the path. They are: " +
                choices()));
    }
    if (!request.path.starts_with(below)) return root.route(std::move(request), std::move(reply));
    const std::string_view rest = std::string_view{request.path}.substr(below.size());
    const std::string name{rest.substr(0, rest.find('/'))};
    const auto found = std::ranges::find_if(deployments_, [&](const auto& d) { return d->name() == name; });
    if (found == deployments_.end()) {
        const ModelRecord* record = models_.find(name);
        // The page asks the root for the state and the stored history.
        if (request.method == "GET" && rest.size() <= name.size() + 1 &&
            (&root == &all_ || &root == &dashboard_)) {
            if (name.size() == rest.size()) return reply.answer(redirect_to_folder(request));
            return reply.answer(
                {record != nullptr ? 200U : 404U, "text/html; charset=utf-8", observe::dashboard_page()});
        }
        if (record != nullptr && record->state == ModelState::starting)
            return reply.answer(net::error_response(503, "the deployment is starting; try again"));
        return reply.answer(net::error_response(
            404, record != nullptr
                     ? record->verdict.message
                     : "unknown deployment; see /v1/deployments, or choose one of: " + choices()));
    }
    if (name.size() == rest.size()) return reply.answer(redirect_to_folder(request));
    request.path.erase(0, below.size() + name.size());
    ((*found)->api().*api)(std::move(request), std::move(reply));
}

void DeploymentRoutes::list(net::Reply reply) const {
    const budget::Arbiter& arbiter = budget_.arbiter();
    const auto gpus = [](Gpus n) {
        return n >= budget::unlimited_gpus ? std::nullopt : std::optional{n.count()};
    };
    std::string body;
    wire::JsonWriter w{body};
    w.begin_object().key("budget").begin_object();
    w.member_or_null("max_gpu_budget", gpus(arbiter.config().most));
    w.member_or_null("min_gpu_budget",
                     arbiter.config().least < Gpus{0} ? std::nullopt : gpus(arbiter.config().least));
    w.member("settled", arbiter.settled());
    w.member_or_null("free", gpus(arbiter.config().most) ? gpus(arbiter.config().most - arbiter.committed())
                                                         : std::nullopt);
    budget::write_quotas(w, arbiter);
    const port::JournalState journal = seats_.journal().state();
    w.member("journal", journal.degraded ? journal.reason : "ok").end_object();
    w.key("deployments").begin_array();
    for (const auto& deployment : deployments_) {
        ServedDeployment& d = *deployment;
        const std::size_t i = seats_.seat_of(d.name()).value();
        const auto number = static_cast<std::int64_t>(i);
        w.begin_object().member("name", d.name());
        w.member("url", std::string{below} + d.name());
        write_missing(w, d.service());
        w.member("leader", d.service().leading());
        w.member_or_null("limit", arbiter.settled() ? gpus(arbiter.limit(number)) : std::nullopt);
        w.member("held", arbiter.held(number).count());
        w.member_or_null("wanted", wire::count_of(budget_.wanted(i)));
        budget::write_parts(w, arbiter, number);
        w.key("grant");
        if (budget_.last_grant(i).empty()) {
            w.null();
        } else {
            w.raw(budget_.last_grant(i));
        }
        w.end_object();
    }
    w.end_array().key("refused").begin_array();
    for (const auto& [name, cause] : models_.refused_entries())
        w.begin_object().member("name", name).member("cause", cause).end_object();
    w.end_array().end_object();
    reply.answer({200, "application/json", std::move(body)});
}

void DeploymentRoutes::ready(net::Reply reply) const {
    bool all = true;
    std::string body;
    wire::JsonWriter w{body};
    w.begin_object().key("deployments").begin_object();
    for (const auto& d : deployments_) {
        // A new deployment must not take the pod out of its Service.
        if (d->service().missing().empty()) d->added_late = false;
        all = all && (d->added_late || d->service().missing().empty());
        w.key(d->name()).begin_object();
        write_missing(w, d->service());
        w.end_object();
    }
    w.end_object().end_object();
    reply.answer({all ? 200U : 503U, "application/json", std::move(body)});
}

// Counted on the loop, written as text beside it, as one deployment's are.
void DeploymentRoutes::make_metrics(net::SharedAnswer::Done done) {
    const auto values = std::make_shared<Metrics>();
    for (const auto& d : deployments_) values->add(d->name(), d->metric_sources());
    for (const auto& d : deployments_) {
        const std::size_t i = seats_.seat_of(d->name()).value();
        const auto number = static_cast<std::int64_t>(i);
        values->add_budget(
            d->name(),
            {budget_.arbiter().settled() ? std::optional{budget_.arbiter().limit(number)} : std::nullopt,
             budget_.arbiter().held(number), budget_.wanted(i)});
    }
    values->add_arbiter(budget_, models_.refused_entries().size(), config_problem_("").empty());
    values->add_nodes(nodes_.meter());
    for (const auto& [name, record] : models_.records())
        values->add_model(name, record.name_space, to_string(record.state), record.scaling_stopped);
    boost::asio::post(texts_, [&io = io_, values, done = std::move(done)] {
        const auto text = std::make_shared<const std::string>(values->text());
        boost::asio::post(io, [text, done] {
            done({200, "text/plain; version=0.0.4; charset=utf-8", "", {}, text});
        });
    });
}

void DeploymentRoutes::index(net::Reply reply) const {
    reply.answer({200, "text/html; charset=utf-8", observe::overview_page(names())});
}

}  // namespace dynaplan::app
