#include "runtime/api/api_input.hpp"

#include <nlohmann/json.hpp>

#include "core/text.hpp"

namespace dynaplan::runtime {

namespace {

std::string shown(std::string_view text) {
    constexpr std::size_t shown_most = 40;
    std::string out = "'";
    for (const char c : text.substr(0, shown_most)) out += c >= ' ' && c <= '~' ? c : '?';
    return out + (text.size() > shown_most ? "...'" : "'");
}

bool parse_wait(std::string_view text, Seconds& out) {
    constexpr double ms_per_second = 1000.0;
    double scale = 1.0;
    if (text.ends_with("ms")) {
        scale = 1.0 / ms_per_second;
        text.remove_suffix(2);
    } else if (text.ends_with("s")) {
        text.remove_suffix(1);
    }
    const auto value = parse_exact<double>(text);
    if (!value || !(*value >= 0.0)) return false;
    out = Seconds{*value * scale};
    return out <= wait_most;
}

}  // namespace

Result<DecisionId> decision_id(std::string_view text) {
    const DecisionId id = parse_exact<DecisionId>(text).value_or(-1);
    if (id < 0) return failure("decision id: expected a non-negative integer, got " + shown(text));
    return id;
}

Result<NextQuery> next_query(const net::HttpRequest& request) {
    NextQuery query;
    for (const net::QueryItem& item : request.query) {
        if (item.name == "after") {
            query.after = parse_exact<DecisionId>(item.value).value_or(-2);
            if (query.after < -1)
                return failure("after: expected a decision id, or -1 for the first, got " +
                               shown(item.value));
        } else if (item.name == "wait") {
            if (!parse_wait(item.value, query.wait))
                return failure("wait: expected a duration from 0s to 60s, such as 30s or 500ms, got " +
                               shown(item.value));
        } else {
            return failure("unknown parameter " + shown(item.name) + ": expected after or wait");
        }
    }
    return query;
}

Result<std::vector<InventoryRead>> inventory_of(const std::string& body, Mode mode) {
    using nlohmann::json;
    constexpr auto shape = R"(expected {"decode": {"ready": 3, "expected": 4, "rolling": false}})";
    const json document = json::parse(body, nullptr, false);
    if (!document.is_object() || document.empty()) return failure(std::string{"inventory: "} + shape);
    std::vector<InventoryRead> roles;
    for (const auto& [name, value] : document.items()) {
        const auto role = role_from(name);
        if (!role || !has_role(mode, *role))
            return failure("inventory: " + shown(name) + " is not a role in mode " +
                           std::string{to_string(mode)});
        if (!value.is_object()) return failure("inventory." + name + ": " + shape);
        InventoryRead read;
        read.role = *role;
        for (const auto& [key, field] : value.items()) {
            if (key == "rolling" && field.is_boolean()) {
                read.rolling = field.get<bool>();
                continue;
            }
            const bool cost = key == "gpus_per_replica";
            if (key != "ready" && key != "expected" && !cost)
                return failure("inventory." + name + ": unknown field or wrong type for " + shown(key) +
                               ": " + shape);
            if (field.is_null()) continue;
            constexpr std::uint64_t most = 1'000'000;
            const std::uint64_t least = cost ? 1 : 0;
            if (!field.is_number_unsigned() || field.get<std::uint64_t>() > most ||
                field.get<std::uint64_t>() < least) {
                return failure("inventory." + name + "." + key + ": expected a count from " +
                               std::to_string(least) + " to 1000000");
            }
            const auto count = field.get<std::int64_t>();
            if (key == "ready") read.ready = Replicas{count};
            if (key == "expected") read.expected = Replicas{count};
            if (key == "gpus_per_replica") read.gpus = Gpus{count};
        }
        roles.push_back(read);
    }
    return roles;
}

Result<wire::GatewayFigures> gateway_figures_of(const std::string& body) {
    using nlohmann::json;
    const std::string shape = R"(expected {"waiting": 3, "rejected": 1, "requests": 12})";
    const json document = json::parse(body, nullptr, false);
    if (!document.is_object() || document.empty()) return failure("gateway: " + shape);
    wire::GatewayFigures figures;
    for (const auto& [key, value] : document.items()) {
        std::optional<double>* figure = key == "waiting"    ? &figures.waiting
                                        : key == "rejected" ? &figures.rejected
                                        : key == "requests" ? &figures.requests
                                                            : nullptr;
        if (figure == nullptr) return failure("gateway: unknown field " + shown(key) + ": " + shape);
        constexpr std::uint64_t max_count = 1'000'000'000;
        if (!value.is_number_unsigned() || value.get<std::uint64_t>() > max_count)
            return failure("gateway." + key + ": expected a count from 0 to 1000000000");
        *figure = value.get<double>();
    }
    return figures;
}

}  // namespace dynaplan::runtime
