#include "runtime/api/control_updates.hpp"

#include <algorithm>
#include <optional>
#include <random>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "net/http/http_status.hpp"
#include "wire/base/json_writer.hpp"
#include "wire/step/config_update.hpp"

namespace dynaplan::runtime {

namespace {

std::string random_uuid() {
    constexpr std::string_view digits = "0123456789abcdef";
    std::random_device random;
    std::string id = "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx";
    for (char& c : id) {
        if (c == 'x') c = digits[random() % digits.size()];
    }
    return id;
}

std::string stale_revision(std::int64_t current) {
    return "expected_revision: the configuration is now at revision " + std::to_string(current) +
           "; get it again and send a new request";
}

Result<void> check_predictor(const wire::ConfigUpdate& update, const PlannerConfig& before,
                             const PlannerConfig& after) {
    const bool changed = std::ranges::any_of(wire::updatable_fields(), [&](const wire::UpdatableField& f) {
        const Field& field = *find_field(f.name);
        return f.of_predictor && field.get(before) != field.get(after);
    });
    const bool restarts = update.cold_start || update.warmup_trace;
    if ((changed || restarts) && (after.easy() || !after.enable_throughput_scaling))
        return failure(
            "this planner uses no predictor: that needs optimization_target sla and "
            "enable_throughput_scaling");
    if (changed && !restarts)
        return failure("to change the predictor, add cold_start: true or a warmup_trace");
    return {};
}

}  // namespace

struct ConfigUpdates::Operation {
    wire::ConfigUpdate request;
    TimePoint deadline{};
    std::optional<std::int64_t> applied_revision{};
    std::string error{};
    std::string_view error_type{};  // Dynamo's names

    [[nodiscard]] bool warming() const { return !applied_revision && error.empty(); }

    void fail(std::string_view type, std::string message) {
        error_type = type;
        error = std::move(message);
    }

    [[nodiscard]] net::HttpResponse response(unsigned status) const {
        net::HttpResponse out;
        out.status = status;
        wire::JsonWriter w{out.body};
        w.begin_object()
            .member("operation_id", request.request_id)
            .member("instance_id", request.instance_id);
        w.member("expected_revision", request.expected_revision);
        if (applied_revision) {
            w.member("state", "applied").member("applied_revision", *applied_revision);
        } else if (warming()) {
            w.member("state", "warming");
        } else {
            w.member("state", "failed").member("error", error).member("error_type", error_type);
        }
        w.end_object();
        return out;
    }
};

ConfigUpdates::ConfigUpdates(Service& service, Control& control, ReadTrace read_trace)
    : service_{service}, control_{control}, read_trace_{std::move(read_trace)}, instance_id_{random_uuid()} {}

void ConfigUpdates::add_to(net::Router& router) {
    using net::HttpRequest;
    using net::Reply;
    using net::RouteParameters;
    router.add(
        "GET", "/engine/planner/config",
        [this](const HttpRequest&, const RouteParameters&, Reply reply) { reply.answer(get_config()); });
    router.add("PATCH", "/engine/planner/config",
               [this](const HttpRequest& request, const RouteParameters&, Reply reply) {
                   reply.answer(patch_config(request.body));
               });
    router.add("GET", "/engine/planner/operations/{id}",
               [this](const HttpRequest&, const RouteParameters& p, Reply reply) {
                   reply.answer(get_operation(p["id"]));
               });
}

net::HttpResponse ConfigUpdates::get_config() const {
    net::HttpResponse out;
    wire::JsonWriter w{out.body};
    const auto write = [&w](const auto& value) {
        if constexpr (std::is_same_v<std::decay_t<decltype(value)>, std::monostate>) {
            w.null();
        } else {
            w.value(value);
        }
    };
    w.begin_object().member("instance_id", instance_id_).member("revision", control_.revision());
    w.key("config").begin_object();
    for (const wire::UpdatableField& field : wire::updatable_fields()) {
        w.key(field.name);
        std::visit(write, find_field(field.name)->get(service_.planner().config()));
    }
    w.end_object().key("supported_fields").begin_array();
    for (const wire::UpdatableField& field : wire::updatable_fields()) w.value(field.name);
    w.end_array().end_object();
    return out;
}

net::HttpResponse ConfigUpdates::patch_config(const std::string& body) {
    using net::error_response;
    if (body.size() > max_body_bytes)
        return error_response(net::http_status::content_too_large, "the body must be at most 64 KiB");
    const auto parsed = wire::parse_config_update(body);
    if (!parsed)
        return error_response(
            parsed.error().malformed ? net::http_status::bad_request : net::http_status::unprocessable,
            parsed.error().message);
    const wire::ConfigUpdate& update = *parsed;
    if (update.instance_id != instance_id_)
        return error_response(net::http_status::conflict,
                              "instance_id: belongs to another planner process; get the configuration again");
    expire();
    // A retry carries a revision that its first attempt has made stale, so it is recognized first.
    if (const Operation* earlier = find(update.request_id)) {
        if (earlier->request == update) return earlier->response(net::http_status::accepted);
        return error_response(net::http_status::conflict,
                              "request_id: already used for a different update; choose a new one");
    }
    if (update.expected_revision != control_.revision())
        return error_response(net::http_status::conflict, stale_revision(control_.revision()));
    if (!operations_.empty() && operations_.back()->warming())
        return error_response(
            net::http_status::conflict,
            "operation " + operations_.back()->request.request_id + " is in progress; wait until it ends");
    const Result<PlannerConfig> candidate = control_.preview(update.config);
    if (!candidate) return error_response(net::http_status::unprocessable, candidate.error().message);
    if (const auto checked = check_predictor(update, service_.planner().config(), *candidate); !checked)
        return error_response(net::http_status::unprocessable, checked.error().message);

    const auto operation = std::make_shared<Operation>(Operation{update, service_.now() + warm_up_timeout});
    operations_.push_back(operation);
    if (operations_.size() > kept_operations) operations_.pop_front();
    if (update.warmup_trace) {
        read_trace_(*update.warmup_trace, *candidate, [this, operation](Windows windows) {
            expire();
            if (operation->warming()) apply(*operation, std::move(windows));
        });
    } else {
        apply(*operation, std::vector<Traffic>{});
    }
    return operation->response(net::http_status::accepted);
}

net::HttpResponse ConfigUpdates::get_operation(const std::string& id) {
    expire();
    if (const Operation* operation = find(id)) return operation->response(net::http_status::ok);
    return net::error_response(net::http_status::not_found,
                               "no such operation among the last " + std::to_string(kept_operations));
}

const ConfigUpdates::Operation* ConfigUpdates::find(const std::string& id) const {
    const auto found =
        std::ranges::find_if(operations_, [&](const auto& o) { return o->request.request_id == id; });
    return found == operations_.end() ? nullptr : found->get();
}

// Called before an operation's state is used, so the deadline needs no timer.
void ConfigUpdates::expire() {
    if (operations_.empty()) return;
    Operation& last = *operations_.back();
    if (last.warming() && service_.now() >= last.deadline)
        last.fail("TimeoutError",
                  "warmup_trace: read timed out after " + text_of(warm_up_timeout.count()) + " s");
}

void ConfigUpdates::apply(Operation& operation, Windows windows) {
    const wire::ConfigUpdate& update = operation.request;
    if (!windows) return operation.fail("ValueError", "warmup_trace: " + windows.error().message);
    if (update.expected_revision != control_.revision())
        return operation.fail("conflict", stale_revision(control_.revision()));
    // The GPUs per replica may have changed while the trace was read.
    if (const auto valid = control_.preview(update.config); !valid)
        return operation.fail("ValueError", valid.error().message);
    if (auto problem = control_.change(update.config))
        return operation.fail("ValueError", std::move(*problem));
    if (update.cold_start || update.warmup_trace) service_.take(ForecastWarmed{std::move(*windows)});
    operation.applied_revision = control_.revision();
}

}  // namespace dynaplan::runtime
