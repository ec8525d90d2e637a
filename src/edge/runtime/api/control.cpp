#include "runtime/api/control.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include <nlohmann/json.hpp>

#include "core/duration.hpp"
#include "core/fields/pool_fields.hpp"
#include "net/http/http_status.hpp"
#include "wire/step/json_event.hpp"

namespace dynaplan::runtime {

namespace {

using nlohmann::ordered_json;

net::HttpResponse json(const ordered_json& body) {
    return {.body = body.dump(-1, ' ', false, ordered_json::error_handler_t::replace)};
}

ordered_json json_of(const FieldValue& value) {
    return std::visit(
        [](const auto& v) {
            if constexpr (std::is_same_v<std::decay_t<decltype(v)>, std::monostate>) {
                return ordered_json(nullptr);
            } else {
                return ordered_json(v);
            }
        },
        value);
}

ordered_json changeable(const PlannerConfig& config) {
    ordered_json out = ordered_json::object();
    for (const Field& field : planner_fields()) {
        if (field.while_running) out[field.path()] = json_of(field.get(config));
    }
    for (const auto& [name, value] : pool_values(config)) {
        if (pool_setting(name)->field->while_running) out[name] = json_of(value);
    }
    return out;
}

// The fields of Dynamo's call that the mode has, with their values.
struct Minimum {
    const char* name;
    Role role;
};
std::vector<Minimum> minimums_of(Mode mode) {
    if (mode == Mode::agg) return {{"min_endpoint", Role::decode}};
    std::vector<Minimum> all;
    if (has_role(mode, Role::prefill)) all.push_back({"prefill_min_endpoint", Role::prefill});
    if (has_role(mode, Role::decode)) all.push_back({"decode_min_endpoint", Role::decode});
    return all;
}

ordered_json minimums(const PlannerConfig& config) {
    ordered_json out{{"mode", to_string(config.mode)}};
    for (const Minimum& m : minimums_of(config.mode)) out[m.name] = config.minimum(m.role).count();
    out["min_gpu_budget"] = config.min_gpu_budget;
    out["max_gpu_budget"] = config.max_gpu_budget;
    return out;
}

// An object with at least one member, or what is wrong.
Result<ordered_json> object_of(const std::string& body) {
    // Copying and printing a value recurse, so its depth must be bounded.
    bool too_deep = false;
    const auto keep = [&too_deep](int depth, ordered_json::parse_event_t, ordered_json&) {
        constexpr int max_depth = 16;
        too_deep = too_deep || depth > max_depth;
        return depth <= max_depth;
    };
    ordered_json parsed = ordered_json::parse(body, keep, false);
    if (too_deep) return failure("the body is nested too deeply");
    if (parsed.is_discarded()) return failure("the body is not valid JSON");
    if (!parsed.is_object()) return failure("the body must be an object: {\"ttft\": 400}");
    if (parsed.empty()) return failure("the object is empty: at least one field is required");
    return parsed;
}

bool is_minimum(std::string_view name) {
    return name == "min_endpoint" || name == "prefill_min_endpoint" || name == "decode_min_endpoint";
}

bool is_budget(std::string_view name) { return name == "min_gpu_budget" || name == "max_gpu_budget"; }

std::string shared_budget_problem(const std::string& name) {
    return name +
           ": the deployments share one budget; change it with PATCH /v1/min-endpoints at the API's root";
}

// Why the minimums do not fit the GPU and power budgets at the observed cost of a replica.
std::vector<std::string> budget_problems(PlannerConfig config, const plan::Planner& planner) {
    double watts = 0.0;
    for (const Role role : all_roles) {
        if (!has_role(config.mode, role)) continue;
        const Gpus each = planner.policy().capabilities()[role].num_gpu.value_or(Gpus{0});
        auto& gpus = role == Role::prefill ? config.prefill_engine_num_gpu : config.decode_engine_num_gpu;
        if (each > Gpus{0}) gpus = each.count();
        watts += static_cast<double>(config.minimum(role).count()) *
                 static_cast<double>(planner.fleet(role).watts().value_or(0));
    }
    std::vector<std::string> problems = problems_of_change(config);
    const auto limit = static_cast<double>(config.total_gpu_power_limit.value_or(0));
    if (config.enable_power_awareness && watts > limit)
        problems.push_back("total_gpu_power_limit: the minimum needs " + text_of(watts) + " W, limit " +
                           text_of(limit));
    return problems;
}

// The body of PATCH /v1/min-endpoints, or the refusal to send.
tl::expected<std::vector<NamedValue>, net::HttpResponse> limits_of(const std::string& body) {
    const auto refuse = [](unsigned status, const std::string& message) {
        return tl::make_unexpected(net::error_response(status, message));
    };
    const Result<ordered_json> wanted = object_of(body);
    if (!wanted) return refuse(net::http_status::bad_request, wanted.error().message);
    std::vector<NamedValue> set;
    for (const auto& [name, value] : wanted->items()) {
        if (!is_minimum(name) && !is_budget(name))
            return refuse(net::http_status::bad_request, name + ": unknown field");
        constexpr std::uint64_t largest = std::numeric_limits<std::int64_t>::max();
        if (!value.is_number_integer() ||
            (value.is_number_unsigned() && value.get<std::uint64_t>() > largest))
            return refuse(net::http_status::unprocessable, name + ": must be an integer");
        set.emplace_back(name, value.get<std::int64_t>());
    }
    return set;
}

}  // namespace

net::HttpResponse budgets_response(const GpuBudgets& budgets) {
    return json({{"min_gpu_budget", budgets.min}, {"max_gpu_budget", budgets.max}});
}

net::HttpResponse patch_budgets(const std::string& body, GpuBudgets budgets,
                                const std::function<Result<void>(const GpuBudgets&)>& change) {
    const auto set = limits_of(body);
    if (!set) return set.error();
    for (const auto& [name, value] : *set) {
        if (is_minimum(name))
            return net::error_response(net::http_status::unprocessable,
                                       name + ": set it at /deployments/NAME/v1/min-endpoints");
        if (const auto valid = coerce(*find_field(name), value); !valid)
            return net::error_response(net::http_status::unprocessable, name + ": " + valid.error().message);
        (name == "min_gpu_budget" ? budgets.min : budgets.max) = std::get<std::int64_t>(value);
    }
    if (const auto changed = change(budgets); !changed)
        return net::error_response(net::http_status::unprocessable, changed.error().message);
    return budgets_response(budgets);
}

void Control::add_to(net::Router& router) {
    router.add("GET", "/v1/config", [this](const auto&, const auto&, net::Reply reply) {
        reply.answer(json(changeable(service_.planner().config())));
    });
    router.add("PATCH", "/v1/config", [this](const auto& request, const auto&, net::Reply reply) {
        reply.answer(patch_config(request.body));
    });
    router.add("GET", "/v1/min-endpoints", [this](const auto&, const auto&, net::Reply reply) {
        reply.answer(json(minimums(service_.planner().config())));
    });
    router.add("PATCH", "/v1/min-endpoints", [this](const auto& request, const auto&, net::Reply reply) {
        reply.answer(patch_minimums(request.body));
    });
}

// Read as a config event of the step protocol, so that both take the same.
net::HttpResponse Control::patch_config(const std::string& body) {
    const Result<ordered_json> wanted = object_of(body);
    if (!wanted) return net::error_response(net::http_status::bad_request, wanted.error().message);
    // A lower bound of its own would make the planner refuse smaller limits from the arbiter.
    if (const auto least = wanted->find("min_gpu_budget");
        budget_shared() && least != wanted->end() && *least != -1)
        return net::error_response(net::http_status::unprocessable, shared_budget_problem(least.key()));
    Event event;
    wire::StepLineParser parser;
    const auto read =
        parser.parse(ordered_json{{"t", 0}, {"event", "config"}, {"set", *wanted}}.dump(), event);
    if (!read) return net::error_response(net::http_status::bad_request, read.error().message);
    if (const auto problem = change(std::get<ConfigChanged>(event.body).set))
        return net::error_response(net::http_status::unprocessable, *problem);
    return json(changeable(service_.planner().config()));
}

net::HttpResponse Control::patch_minimums(const std::string& body) {
    const auto set = limits_of(body);
    if (!set) return set.error();
    if (const auto valid = preview(*set); !valid)
        return net::error_response(net::http_status::unprocessable, valid.error().message);
    if (const auto problem = change(*set))
        return net::error_response(net::http_status::unprocessable, *problem);
    return json(minimums(service_.planner().config()));
}

Result<PlannerConfig> Control::preview(const std::vector<NamedValue>& set) const {
    PlannerConfig config = service_.planner().config();
    bool sets_limits = false;
    for (const NamedValue& setting : set) {
        const std::string& name = setting.first;
        const auto named = [&name](const Minimum& m) { return name == m.name; };
        if (is_minimum(name) && std::ranges::none_of(minimums_of(config.mode), named))
            return failure(name + ": not supported in mode " + std::string{to_string(config.mode)});
        if (is_budget(name) && budget_shared()) return failure(shared_budget_problem(name));
        sets_limits = sets_limits || is_minimum(name) || is_budget(name);
    }
    std::vector<NamedValue> fitted = set;
    if (const auto fits = service_.fit_to_budget ? service_.fit_to_budget(fitted) : Result<void>{}; !fits)
        return tl::unexpected{fits.error()};
    std::vector<std::string> problems = set_fields(config, fitted, true);
    if (problems.empty() && sets_limits) problems = budget_problems(config, service_.planner());
    if (problems.empty()) return config;
    std::string message;
    for (const std::string& problem : problems) message += (message.empty() ? "" : "; ") + problem;
    return failure(message);
}

std::optional<std::string> Control::change(std::vector<NamedValue> set) {
    for (auto& [name, value] : set) {
        const FieldInfo* info = find_field(name);
        if (const auto of_pool = pool_setting(name)) info = of_pool->field;
        if (info == nullptr) continue;
        Result<FieldValue> converted = in_field_unit(*info, value);
        if (!converted) return name + ": " + converted.error().message;
        value = std::move(*converted);
    }
    const PlannerConfig before = service_.planner().config();
    if (const auto taken = service_.reconfigure(std::move(set)); !taken) return taken.error().message;
    next_revision();
    for (const std::string& line : describe_changes(before, service_.planner().config())) {
        if (told_) told_(line);
    }
    return std::nullopt;
}

std::vector<std::string> describe_changes(const PlannerConfig& before, const PlannerConfig& after) {
    std::vector<std::string> lines;
    for (const Field& field : planner_fields()) {
        if (field.get(before) == field.get(after)) continue;
        const auto shown = [&field](const PlannerConfig& config) {
            return field.secret ? "<secret>" : json_of(field.get(config)).dump();
        };
        lines.push_back(field.path() + ": " + shown(before) + " -> " + shown(after));
    }
    const std::vector<NamedValue> old = pool_values(before);
    for (const auto& [name, value] : pool_values(after)) {
        const auto was = std::ranges::find(old, name, &NamedValue::first);
        if (was != old.end() && was->second != value)
            lines.push_back(name + ": " + json_of(was->second).dump() + " -> " + json_of(value).dump());
    }
    return lines;
}

}  // namespace dynaplan::runtime
