#include "app/serve/operator_routes.hpp"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include <boost/asio/post.hpp>
#include <nlohmann/json.hpp>

#include "app/serve/forget_route.hpp"
#include "app/serve/node_planner.hpp"
#include "app/serve/status_json.hpp"
#include "app/usage/history_json.hpp"
#include "app/usage/stored_usage.hpp"
#include "core/text.hpp"
#include "explain/range_text.hpp"
#include "net/http/http_status.hpp"
#include "net/http/shared_answer.hpp"
#include "report/engine_comparison_json.hpp"
#include "runtime/api/lease_route.hpp"
#include "wire/base/json_nearest.hpp"

namespace dynaplan::app {

namespace {

double unix_now() { return Seconds{std::chrono::system_clock::now().time_since_epoch()}.count(); }

bool asks_for(const net::HttpRequest& request, std::string_view flag) {
    const std::string* value = request.query_value(flag);
    return value != nullptr && *value != "false";
}

net::HttpResponse status_response(const OperatorScope& scope, const net::HttpRequest& request) {
    net::HttpResponse response;
    wire::JsonWriter w{response.body};
    w.begin_object().member("now", std::round(unix_now()));
    if (scope.write_process) scope.write_process(w);
    if (scope.nodes != nullptr) scope.nodes->write_status(w);
    if (scope.shared_gpus != nullptr && asks_for(request, "shared_gpus")) scope.shared_gpus->write(w);
    w.key("deployments").begin_array();
    for (ServedDeployment* deployment : scope.deployments()) {
        write_status(w.begin_object(), *deployment, asks_for(request, "history"));
        w.end_object();
    }
    w.end_array().end_object();
    return response;
}

// Comparing a large fleet takes longer than the loop may stand still, so the loop only copies what it knows.
std::shared_ptr<net::SharedAnswer> engines_answer(const OperatorScope& scope, bool charts) {
    return std::make_shared<net::SharedAnswer>([scope, charts](net::SharedAnswer::Done done) {
        std::vector<report::DeploymentSurvey> surveys;
        for (ServedDeployment* deployment : scope.deployments()) {
            const runtime::Service& service = deployment->service();
            surveys.push_back({deployment->display_name(), {}});
            for (const Role role : roles_in(service.planner().config().mode))
                surveys.back().roles.push_back(report::survey_role(service.planner(), role, service.now()));
        }
        boost::asio::post(
            scope.texts, [&io = scope.io, charts, surveys = std::move(surveys), done = std::move(done)] {
                const auto text =
                    std::make_shared<const std::string>(report::engine_comparison_json(surveys, charts));
                boost::asio::post(io, [text, done] { done({.body = "", .shared_body = text}); });
            });
    });
}

// A value that is no number is out of every range.
std::vector<double> numbers_in_query(const net::HttpRequest& request, std::string_view wanted) {
    std::vector<double> numbers;
    for (const auto& [name, text] : request.query) {
        if (name != wanted) continue;
        const auto value = nlohmann::json::parse(text, nullptr, false);
        numbers.push_back(value.is_number() ? value.get<double>() : -1.0);
    }
    return numbers;
}

Result<ledger::TimeRange> range_in_query(const net::HttpRequest& request, const char* usual_length,
                                         double now) {
    const auto value = [&request](std::string_view name) {
        const std::string* text = request.query_value(name);
        return text != nullptr ? std::optional{*text} : std::nullopt;
    };
    if (value("last") && value("from")) return failure("last: cannot be combined with from");
    return ledger::range_of({value("last").value_or(usual_length), value("from"), value("to")}, now);
}

using NamedLedgers = std::vector<std::pair<std::string, std::shared_ptr<const LedgerFile>>>;

// `waiting` counts the answers under way, which share the disk's thread with the writes.
void answer_from_ledgers(const OperatorScope& scope, const std::shared_ptr<int>& waiting, net::Reply reply,
                         std::function<Result<std::string>(const NamedLedgers&)> read) {
    constexpr int most_waiting = 4;
    constexpr int most_waiting_in_process = 16;
    static int waiting_in_process = 0;  // each deployment has routes of its own
    if (*waiting >= most_waiting || waiting_in_process >= most_waiting_in_process)
        return reply.answer(
            net::error_response(net::http_status::unavailable, "the ledgers are busy; retry later"));
    ++*waiting;
    ++waiting_in_process;
    NamedLedgers ledgers;
    for (ServedDeployment* deployment : scope.deployments()) {
        deployment->meter().write_due(deployment->service().leading());
        ledgers.emplace_back(deployment->display_name(), deployment->meter().ledger());
    }
    auto answer = std::make_shared<net::Reply>(std::move(reply));
    boost::asio::post(scope.ledgers, [&io = scope.io, waiting, read = std::move(read),
                                      ledgers = std::move(ledgers), answer = std::move(answer)]() mutable {
        boost::asio::post(io, [waiting, answer = std::move(answer), text = read(ledgers)]() mutable {
            --*waiting;
            --waiting_in_process;
            if (!text)
                return answer->answer(net::error_response(net::http_status::not_found, text.error().message));
            answer->answer({.body = std::move(*text)});
        });
    });
}

void answer_history(const OperatorScope& scope, const std::shared_ptr<int>& waiting,
                    const net::HttpRequest& request, net::Reply reply) {
    const double now = unix_now();
    const auto range = range_in_query(request, "24h", now);
    if (!range)
        return reply.answer(net::error_response(net::http_status::bad_request, range.error().message));
    HistoryQuery query{*range, now, asks_for(request, "lines")};
    if (const std::string* limit = request.query_value("limit"))
        query.limit = parse_exact<std::size_t>(*limit).value_or(0);
    if (query.limit == 0 || query.limit > HistoryQuery::most_decisions)
        return reply.answer(net::error_response(net::http_status::bad_request,
                                                "limit: must be a whole number from 1 to 100000"));
    if (const std::string* name = request.query_value("deployment")) {
        return answer_from_ledgers(scope, waiting, std::move(reply),
                                   [query, folder = scope.journal_dir,
                                    name = *name](const NamedLedgers& ledgers) -> Result<std::string> {
                                       const auto running =
                                           std::ranges::find(ledgers, name, &NamedLedgers::value_type::first);
                                       if (running != ledgers.end())
                                           return history_json(name, *running->second, query);
                                       if (!folder)
                                           return failure("no such model runs, and there is no journal");
                                       return stored_history(*folder, name, query);
                                   });
    }
    if (scope.deployments().size() != 1)
        return reply.answer(net::error_response(
            net::http_status::unprocessable,
            "name one of the models that dynaplan status lists, or put /deployments/NAME before the path"));
    answer_from_ledgers(scope, waiting, std::move(reply), [query](const NamedLedgers& ledgers) {
        return history_json(ledgers.front().first, *ledgers.front().second, query);
    });
}

using Notes = std::map<std::string, std::string>;  // by deployment

// Advice is only as exact as the capacity.
Notes range_notes(const OperatorScope& scope) {
    Notes notes;
    for (ServedDeployment* deployment : scope.deployments()) {
        const std::optional<DiagnosticsReport>& report = deployment->service().diagnostics();
        const PlannerConfig& config = deployment->service().planner().config();
        if (!report || !config.advisory || config.measure_only) continue;
        const std::optional<RoleWhy>& why = report->why.role.decode;
        if (const std::string range = why ? explain::load_range(*why) : ""; !range.empty())
            notes[deployment->display_name()] =
                "the advice is rough, because the capacity is extrapolated: the load now fills " + range;
    }
    return notes;
}

std::string usage_json(const NamedLedgers& ledgers, const Notes& notes,
                       const std::optional<std::string>& journal_dir, const NodeLedger* nodes,
                       const estimate::Period& period) {
    estimate::UsageJson json{period};
    std::set<std::string> running;
    for (const auto& [name, ledger] : ledgers) {
        estimate::Excerpt excerpt = ledger->read(period);
        if (const auto note = notes.find(name); note != notes.end()) excerpt.note = note->second;
        json.add(name, excerpt);
        running.insert(name);
    }
    if (journal_dir) add_stopped_deployments(json, *journal_dir, running, period);
    return json.finish(nodes != nullptr ? nodes->read(period) : estimate::NodeExcerpt{});
}

void answer_usage(const OperatorScope& scope, const std::shared_ptr<int>& waiting,
                  const net::HttpRequest& request, net::Reply reply) {
    constexpr std::int64_t most_rows = 100'000;
    const double now = unix_now();
    const auto range = range_in_query(request, "7d", now);
    if (!range)
        return reply.answer(net::error_response(net::http_status::bad_request, range.error().message));
    estimate::Period period = estimate::period_of(*range, now);
    period.hourly = asks_for(request, "hourly");
    const auto what_ifs = estimate::what_ifs_of(numbers_in_query(request, "if_slo_attainment"),
                                                numbers_in_query(request, "if_startup_time_s"));
    if (!what_ifs)
        return reply.answer(
            net::error_response(net::http_status::bad_request,
                                "if_slo_attainment or if_startup_time_s: " + what_ifs.error().message));
    period.what_ifs = *what_ifs;
    if (period.hourly &&
        (period.last_hour() - period.first_hour) * std::ssize(scope.deployments()) > most_rows) {
        return reply.answer(
            net::error_response(net::http_status::unprocessable,
                                "that is more than 100,000 hours; name a deployment, or shorten the period"));
    }
    if (scope.nodes != nullptr) scope.nodes->meter().write_due();
    const auto nodes = scope.nodes != nullptr ? scope.nodes->meter().ledger() : nullptr;
    answer_from_ledgers(
        scope, waiting, std::move(reply),
        [period, nodes, notes = range_notes(scope), folder = scope.journal_dir](const NamedLedgers& ledgers) {
            return usage_json(ledgers, notes, folder, nodes.get(), period);
        });
}

// `replicas` counts decode replicas, unless the mode has none.
Result<wire::Pause> requested_pause(const std::string& body, Mode mode) {
    constexpr double most_replicas = 1e6;
    constexpr double longest_s = 366 * 86'400.0;
    const auto object = nlohmann::json::parse(body.empty() ? "{}" : body, nullptr, false);
    if (!object.is_object())
        return failure(R"(the body must be an object such as {"replicas": 4, "duration_s": 7200})");
    wire::Pause pause;
    for (const auto& [name, value] : object.items()) {
        const double number = value.is_number() ? value.get<double>() : -1.0;
        if (name == "duration_s") {
            if (number <= 0.0 || number > longest_s)
                return failure("duration_s: must be above 0 and at most a year");
            pause.until = at_seconds(std::ceil(unix_now() + number));
        } else if (name == "replicas" || name == "prefill_replicas") {
            if (!value.is_number_unsigned() || number > most_replicas)
                return failure(name + ": must be a whole number from 0 to 1000000");
            pause.pinned[name == "replicas" ? roles_in(mode).back() : Role::prefill] =
                Replicas{std::llround(number)};
        } else {
            return failure(wire::in_quotes(name) +
                           ": unknown field; use replicas, prefill_replicas or duration_s");
        }
    }
    return pause;
}

// Collects what each deployment made of a call, and answers after the last.
struct PauseAnswer {
    PauseAnswer(net::Reply to, std::size_t deployments, const Unreached& unreached)
        : reply{std::move(to)}, left{deployments}, errors{unreached.error} {
        w.begin_object();
        if (!unreached.warning.empty()) w.member("warning", unreached.warning);
        w.key("deployments").begin_array();
    }

    void take(ServedDeployment& deployment, const Result<std::string>& result) {
        w.begin_object().member("name", deployment.display_name());
        write_pause(w, deployment);
        if (result && !result->empty()) w.member("warning", *result);
        if (!result)
            errors +=
                (errors.empty() ? "" : "; ") + deployment.display_name() + ": " + result.error().message;
        w.end_object();
        if (--left > 0) return;
        w.end_array();
        if (!errors.empty()) w.member("error", errors);
        w.end_object();
        reply.answer(
            {.status = errors.empty() ? net::http_status::ok : net::http_status::unavailable, .body = body});
    }

    net::Reply reply;
    std::size_t left;
    std::string errors;
    std::string body;
    wire::JsonWriter w{body};
};

// Nothing changes unless the request is valid for every deployment.
void answer_pause(const OperatorScope& scope, const net::HttpRequest& request, net::Reply reply) {
    std::vector<std::pair<ServedDeployment*, std::optional<wire::Pause>>> changes;
    const Unreached unreached = scope.unreached ? scope.unreached() : Unreached{};
    const bool keeps_earlier =
        scope.deployments().size() > 1 || !unreached.error.empty() || asks_for(request, "keep_earlier");
    for (ServedDeployment* deployment : scope.deployments()) {
        changes.emplace_back(deployment, std::nullopt);
        if (request.method == "DELETE") continue;
        const auto pause = requested_pause(request.body, deployment->service().planner().config().mode);
        if (!pause)
            return reply.answer(net::error_response(net::http_status::bad_request, pause.error().message));
        const runtime::Pauses& pauses = deployment->api().pauses();
        if (const auto fits = pauses.check(*pause); !fits && !(keeps_earlier && pauses.current())) {
            return reply.answer(
                net::error_response(net::http_status::unprocessable,
                                    deployment->display_name() + ": cannot pin: " + fits.error().message +
                                        "; nothing was changed. Choose another count, or pause without one"));
        }
        changes.back().second = *pause;
    }
    if (changes.empty())
        return reply.answer(
            net::error_response(net::http_status::unavailable,
                                unreached.error.empty() ? "no deployment is running" : unreached.error));
    const auto answer = std::make_shared<PauseAnswer>(std::move(reply), changes.size(), unreached);
    for (const auto& change : changes) {
        ServedDeployment* const deployment = change.first;
        const auto take = [answer, deployment](const Result<std::string>& result) {
            answer->take(*deployment, result);
        };
        if (change.second && keeps_earlier) {
            deployment->add_pause(*change.second, take);
        } else {
            deployment->set_pause(change.second, take);
        }
    }
}

net::HttpResponse lease_response(const std::vector<ServedDeployment*>& deployments, const std::string& body) {
    if (deployments.size() == 1)
        return runtime::answer_lease(deployments.front()->service(), body,
                                     deployments.front()->config().is_prepaid());
    if (deployments.empty())
        return net::error_response(net::http_status::unavailable, "no deployment is running");
    return net::error_response(net::http_status::unprocessable,
                               "the planner has several models; put /deployments/NAME before the path");
}

}  // namespace

void add_operator_routes(const AddRoute& add, const OperatorScope& scope) {
    add("GET", "/v1/status", [scope](const auto& request, const auto&, net::Reply reply) {
        reply.answer(status_response(scope, request));
    });
    add("GET", "/v1/engines",
        [plain = engines_answer(scope, false), charted = engines_answer(scope, true)](
            const auto& request, const auto&, net::Reply reply) {
            (asks_for(request, "passes") ? charted : plain)->add(std::move(reply));
        });
    add("GET", "/v1/usage",
        [scope, waiting = std::make_shared<int>(0)](const auto& request, const auto&, net::Reply reply) {
            answer_usage(scope, waiting, request, std::move(reply));
        });
    add("GET", "/v1/history",
        [scope, waiting = std::make_shared<int>(0)](const auto& request, const auto&, net::Reply reply) {
            answer_history(scope, waiting, request, std::move(reply));
        });
    const auto pause = [scope](const auto& request, const auto&, net::Reply reply) {
        answer_pause(scope, request, std::move(reply));
    };
    add("PUT", "/v1/pause", pause);
    add("DELETE", "/v1/pause", pause);
    add("POST", "/v1/forget", [scope](const auto& request, const auto&, net::Reply reply) {
        reply.answer(answer_forget(scope.deployments(), request.body));
    });
    add("POST", "/v1/batch/lease", [scope](const auto& request, const auto&, net::Reply reply) {
        reply.answer(lease_response(scope.deployments(), request.body));
    });
}

}  // namespace dynaplan::app
