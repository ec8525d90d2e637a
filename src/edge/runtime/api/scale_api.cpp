#include "runtime/api/scale_api.hpp"

#include <memory>
#include <utility>

#include "net/http/http_status.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/kube/scale_request_json.hpp"

namespace dynaplan::runtime {

namespace {

net::HttpResponse not_set_up() {
    return net::error_response(net::http_status::not_found,
                               "scale requests are disabled: scale_requests.enabled is false");
}

}  // namespace

void ScaleApi::add_to(net::Router& router) {
    using net::HttpRequest;
    using net::Reply;
    using net::RouteParameters;
    router.add("POST", "/v1/scale-requests",
               [this](HttpRequest request, const RouteParameters&, Reply reply) {
                   take(request.body, std::move(reply));
               });
    router.add("GET", "/v1/scale-requests/health",
               [this](HttpRequest, const RouteParameters&, Reply reply) { reply.answer(health()); });
}

void ScaleApi::take(const std::string& body, net::Reply reply) {
    if (requests_ == nullptr) return reply.answer(not_set_up());
    auto request = wire::parse_scale_request(body);
    if (!request)
        return reply.answer(net::error_response(net::http_status::bad_request, request.error().message));
    const auto waiting = std::make_shared<net::Reply>(std::move(reply));
    const bool taken = requests_->take(std::move(*request), [waiting](const ScaleAnswer& answer) {
        waiting->answer({.body = wire::scale_answer_json(answer)});
    });
    if (!taken)
        waiting->answer(net::error_response(net::http_status::unavailable,
                                            "too many pending scale requests; retry later"));
}

net::HttpResponse ScaleApi::health() const {
    if (requests_ == nullptr) return not_set_up();
    net::HttpResponse response;
    wire::JsonWriter json{response.body};
    json.begin_object().member("status", "healthy").member("component", "GlobalPlanner");
    json.member("namespace", std::string_view{dynamo_namespace_}).key("managed_namespaces");
    if (const auto& managed = requests_->config().managed_namespaces) {
        json.begin_array();
        for (const std::string& name : *managed) json.value(std::string_view{name});
        json.end_array();
    } else {
        json.value("all");
    }
    json.end_object();
    return response;
}

}  // namespace dynaplan::runtime
