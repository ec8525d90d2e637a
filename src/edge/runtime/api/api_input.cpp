#include "runtime/api/api_input.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "core/algorithm_choice.hpp"
#include "core/printable.hpp"
#include "core/text.hpp"

namespace dynaplan::runtime {

namespace {

std::string shown(std::string_view text) {
    constexpr std::size_t shown_most = 40;
    return "'" + printable(text, shown_most) + "'";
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

constexpr auto inventory_shape = R"(expected {"decode": {"ready": 3, "expected": 4, "rolling": false}})";

using PlainCount = std::pair<std::string_view, Replicas InventoryRead::*>;  // 0 if it is absent
constexpr std::array<PlainCount, 5> plain_counts{{{"unschedulable", &InventoryRead::unschedulable},
                                                  {"terminating", &InventoryRead::terminating},
                                                  {"disrupted", &InventoryRead::disrupted},
                                                  {"min_replicas", &InventoryRead::min_replicas},
                                                  {"min_available", &InventoryRead::min_available}}};

Result<InventoryRead> inventory_counts(const nlohmann::json& object, Role role, const std::string& place) {
    if (!object.is_object()) return failure(place + ": " + inventory_shape);
    InventoryRead read;
    read.role = role;
    for (const auto& [key, field] : object.items()) {
        if (key == "rolling" && field.is_boolean()) {
            read.rolling = field.get<bool>();
            continue;
        }
        if (key == "pool" && field.is_string()) {
            read.pool = field.get<std::string>();
            continue;
        }
        if (key == "obstacle" && field.is_string()) {
            constexpr std::size_t longest = 1000;  // each inventory is journaled
            read.obstacle = field.get<std::string>();
            if (read.obstacle.size() > longest)
                return failure(place + ".obstacle: expected at most 1000 bytes");
            continue;
        }
        const bool cost = key == "gpus_per_replica";
        const auto plain = std::ranges::find(plain_counts, key, &PlainCount::first);
        if (key != "ready" && key != "expected" && key != "unready_removed_first" &&
            plain == plain_counts.end() && !cost)
            return failure(place + ": unknown field or wrong type for " + shown(key) + ": " +
                           inventory_shape);
        if (field.is_null()) continue;
        constexpr std::uint64_t most = 1'000'000;
        const std::uint64_t least = cost ? 1 : 0;
        if (!field.is_number_unsigned() || field.get<std::uint64_t>() > most ||
            field.get<std::uint64_t>() < least) {
            return failure(place + "." + key + ": expected a count from " + std::to_string(least) +
                           " to 1000000");
        }
        const auto count = field.get<std::int64_t>();
        if (key == "ready") read.ready = Replicas{count};
        if (key == "expected") read.expected = Replicas{count};
        if (key == "unready_removed_first") read.unready_removed_first = Replicas{count};
        if (plain != plain_counts.end()) read.*plain->second = Replicas{count};
        if (key == "gpus_per_replica") read.gpus = Gpus{count};
    }
    return read;
}

// Fills in a role's only pool. Returns the field that is wrong and why, or nothing.
std::string resolve_pool(InventoryRead& read, const PlannerConfig& config) {
    if (config.pools.empty()) {
        if (!read.pool.empty()) return ".pool: the configuration has no pools; omit this field";
        if (uses_pipeline(config)) return {};
        for (const auto& [name, count] : plain_counts) {
            if (name != "terminating" && read.*count > Replicas{0})
                return fmt::format(".{}: the classic policy does not use this field; omit it", name);
        }
        return read.obstacle.empty() ? "" : ".obstacle: the classic policy does not use this field; omit it";
    }
    std::vector<std::string_view> names;
    for (const PoolConfig& pool : config.pools) {
        if (pool.role == read.role) names.push_back(pool.name);
    }
    if (read.pool.empty() && names.size() == 1) read.pool = names.front();
    if (std::ranges::find(names, read.pool) != names.end()) return {};
    return fmt::format(".pool: {}; send a list with one object for each of: {}",
                       read.pool.empty() ? "is missing" : shown(read.pool) + " is not a pool of this role",
                       fmt::join(names, ", "));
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

Result<std::vector<InventoryRead>> inventory_of(const std::string& body, const PlannerConfig& config) {
    using nlohmann::json;
    const json document = json::parse(body, nullptr, false);
    if (!document.is_object() || document.empty())
        return failure(std::string{"inventory: "} + inventory_shape);
    std::vector<InventoryRead> reads;
    for (const auto& [name, value] : document.items()) {
        const auto role = role_from(name);
        if (!role || !has_role(config.mode, *role))
            return failure("inventory: " + shown(name) + " is not a role in mode " +
                           std::string{to_string(config.mode)});
        const bool is_list = value.is_array() && !value.empty() && !config.pools.empty();
        for (std::size_t i = 0; i < (is_list ? value.size() : 1); ++i) {
            const std::string place = "inventory." + name + (is_list ? '[' + std::to_string(i) + ']' : "");
            Result<InventoryRead> read = inventory_counts(is_list ? value[i] : value, *role, place);
            if (!read) return tl::unexpected{read.error()};
            if (const std::string problem = resolve_pool(*read, config); !problem.empty())
                return failure(place + problem);
            const auto same = [&](const InventoryRead& r) { return r.role == *role && r.pool == read->pool; };
            if (std::ranges::any_of(reads, same))
                return failure(place + ".pool: " + shown(read->pool) + " is listed twice; list it once");
            reads.push_back(std::move(*read));
        }
    }
    return reads;
}

Result<FailureReport> failure_report_of(const std::string& body, const PlannerConfig& config) {
    using nlohmann::json;
    constexpr std::size_t longest_reason = 300;
    constexpr std::uint64_t max_count = 1'000'000;
    const std::string shape = R"(expected no body, or {"reason": "the quota allows 2", "decode": 2})";
    const json document = body.empty() ? json::object() : json::parse(body, nullptr, false);
    if (!document.is_object()) return failure("fail: " + shape);
    FailureReport report;
    for (const auto& [key, value] : document.items()) {
        if (value.is_null()) continue;
        if (key == "reason") {
            if (!value.is_string()) return failure("fail.reason: expected a string");
            report.reason = printable(value.get_ref<const std::string&>(), longest_reason);
            continue;
        }
        const auto role = role_from(key);
        if (!role || !has_role(config.mode, *role))
            return failure("fail: " + shown(key) + " is not a role in mode " +
                           std::string{to_string(config.mode)} + ": " + shape);
        if (!config.pools.empty())
            return failure("fail." + key + ": with pools, omit it and send the counts to /v1/inventory");
        if (!value.is_number_unsigned() || value.get<std::uint64_t>() > max_count)
            return failure("fail." + key + ": expected a count from 0 to 1000000");
        InventoryRead& read = report.reached.emplace_back();
        read.role = *role;
        read.expected = Replicas{value.get<std::int64_t>()};
    }
    return report;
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
