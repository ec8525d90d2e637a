#include "app/cli/operate/planner_client.hpp"

#include <chrono>
#include <utility>

#include <boost/asio/io_context.hpp>

#include "app/cli/commands.hpp"
#include "core/printable.hpp"
#include "net/http/http_client.hpp"
#include "net/http/http_status.hpp"
#include "wire/base/json_nearest.hpp"

namespace dynaplan::app {

namespace {

std::string wrong_address(const std::string& url, unsigned status) {
    return url + " returned HTTP " + std::to_string(status) +
           "; check that --url is the http.listen address of a planner of this version";
}

PlannerAnswer judge_answer(const std::string& url, const Result<net::HttpResponse>& response) {
    if (!response) {
        return tl::unexpected{CommandFailure{
            exit_code::failed, response.error().message +
                                   ": is `dynaplan serve` running there? Use --url, or forward its port"}};
    }
    auto body = nlohmann::ordered_json::parse(response->body, nullptr, false);
    if (response->status == net::http_status::ok && body.is_object()) return body;
    std::string message = body.contains("error") && body["error"].is_string()
                              ? body["error"].get<std::string>()
                              : wrong_address(url, response->status);
    if (response->status == net::http_status::unauthorized) message += "; use --token-file";
    return tl::unexpected{CommandFailure{exit_code::failed, message, std::move(body), response->status}};
}

// Every planner of this version has these routes.
PlannerAnswer send_to(const HttpPlace& place, const std::string& method, const std::string& target,
                      const std::string& body) {
    constexpr std::chrono::seconds patience{120};  // for an API server that is slow
    PlannerAnswer answer = send_to_planner(place, method, target, body, patience);
    const unsigned status = answer ? net::http_status::ok : answer.error().status;
    const bool foreign = answer ? !answer->contains("deployments") || !answer->at("deployments").is_array()
                                : status == net::http_status::not_found;
    if (!foreign) return answer;
    return tl::unexpected{CommandFailure{exit_code::failed, wrong_address(place.url + target, status)}};
}

}  // namespace

PlannerAnswer send_to_planner(const HttpPlace& place, const std::string& method, const std::string& target,
                              const std::string& body, std::optional<std::chrono::milliseconds> timeout) {
    constexpr std::size_t longest_answer = std::size_t{64} << 20U;
    boost::asio::io_context loop{1};
    net::HttpClientOptions options;
    options.base_url = place.url;
    options.response_max = longest_answer;
    auto client = net::HttpClient::create(loop, std::move(options));
    if (!client) return tl::unexpected{CommandFailure{exit_code::usage, "--url: " + client.error().message}};
    if (place.token) client->set_bearer(place.token());
    net::ClientRequest request;
    request.method = method;
    request.target = target;
    request.body = body;
    request.timeout = timeout;
    PlannerAnswer answer;
    client->request(std::move(request), [&](const Result<net::HttpResponse>& response) {
        loop.stop();
        answer = judge_answer(place.url + target, response);
    });
    loop.run();
    return answer;
}

PlannerAnswer call_planner(const ModelOptions& options, const std::string& method, const std::string& target,
                           const std::string& body) {
    const auto place = process_place(options.place);
    if (!place) return tl::unexpected{CommandFailure{exit_code::usage, place.error().message}};
    const std::optional<std::string> name = options.name();
    if (!name) return send_to(*place, method, target, body);
    PlannerAnswer status = send_to(*place, "GET", "/v1/status", {});
    if (!status) return status;
    const std::string own_target = status->contains("budget") ? "/deployments/" + *name + target : target;
    std::string choices;
    for (const auto& row : status->at("deployments")) {
        const std::string own = row.value("name", "");
        if (own == *name) return send_to(*place, method, own_target, body);
        choices += (choices.empty() ? "" : ", ") + printable(own);
    }
    for (const auto& model : status->value("models", nlohmann::ordered_json::array())) {
        if (model.value("name", "") != *name) continue;
        return tl::unexpected{CommandFailure{
            exit_code::usage,
            "the model " + wire::in_quotes(*name) +
                " does not run; dynaplan status tells why, and dynaplan usage without a name has its cost"}};
    }
    return tl::unexpected{CommandFailure{
        exit_code::usage, "unknown model " + wire::in_quotes(*name) + "; choose one of: " + choices}};
}

}  // namespace dynaplan::app
