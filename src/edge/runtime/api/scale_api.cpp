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

void take_scale_request(ScaleRequests* requests, const std::string& body, net::Reply reply) {
    if (requests == nullptr) return reply.answer(not_set_up());
    auto request = wire::parse_scale_request(body);
    if (!request)
        return reply.answer(net::error_response(net::http_status::bad_request, request.error().message));
    const auto waiting = std::make_shared<net::Reply>(std::move(reply));
    const bool taken = requests->take(std::move(*request), [waiting](const ScaleAnswer& answer) {
        waiting->answer({.body = wire::scale_answer_json(answer)});
    });
    if (!taken)
        waiting->answer(net::error_response(net::http_status::unavailable,
                                            "too many pending scale requests; retry later"));
}

net::HttpResponse scale_health(const ScaleRequests* requests, std::string_view dynamo_namespace) {
    if (requests == nullptr) return not_set_up();
    net::HttpResponse response;
    wire::JsonWriter json{response.body};
    json.begin_object().member("status", "healthy").member("component", "GlobalPlanner");
    json.member("namespace", dynamo_namespace).key("managed_namespaces");
    if (const auto& managed = requests->config().managed_namespaces) {
        json.begin_array();
        for (const std::string& name : *managed) json.value(std::string_view{name});
        json.end_array();
    } else {
        json.value("all");
    }
    json.end_object();
    return response;
}

}  // namespace

void add_scale_routes(net::Router& router, ScaleRequests* requests, const std::string& dynamo_namespace) {
    router.add("POST", "/v1/scale-requests", [requests](const auto& request, const auto&, net::Reply reply) {
        take_scale_request(requests, request.body, std::move(reply));
    });
    router.add("GET", "/v1/scale-requests/health", [=](const auto&, const auto&, net::Reply reply) {
        reply.answer(scale_health(requests, dynamo_namespace));
    });
}

}  // namespace dynaplan::runtime
