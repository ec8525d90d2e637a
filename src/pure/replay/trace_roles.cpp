#include "replay/trace_roles.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "core/role_name.hpp"

namespace dynaplan::replay {

namespace {

// Components that Dynamo's backends register under (event-plane specification).
constexpr std::array<std::pair<std::string_view, Role>, 3> backends{{
    {"prefill", Role::prefill},
    {"backend", Role::decode},
    {"tensorrt_llm", Role::decode},
}};

constexpr std::int64_t batched_tokens_step = 1024;

}  // namespace

std::optional<Role> RoleTable::role_of(std::string_view component) const {
    if (const auto found = given_.find(component); found != given_.end()) return found->second;
    for (const auto& [name, role] : backends) {
        if (name == component) return role;
    }
    if (mode_ && *mode_ == Mode::prefill) return Role::prefill;
    if (mode_ && *mode_ != Mode::disagg) return Role::decode;
    return std::nullopt;
}

TraceFacts facts_of(const Recording& recording, const RoleTable& table) {
    TraceFacts facts;
    std::set<std::string> unknown;
    for (const RecordedEngine& engine : recording.engines()) {
        const std::optional<Role> role = table.role_of(engine.component);
        if (!role) {
            unknown.insert(engine.component);
            continue;
        }
        TraceFacts::OfRole& f = facts.role[*role];
        ++f.engines;
        f.passes += static_cast<std::int64_t>(engine.reports);
        f.passes_with_prefill += engine.passes_with_prefill;
        f.handovers += engine.handovers;
        f.gaps += engine.gaps;
        f.prefill_tokens_max = std::max(f.prefill_tokens_max, engine.prefill_tokens_max);
        f.kv_tokens_max = std::max(f.kv_tokens_max, engine.kv_tokens_max);
    }
    facts.unknown_components.assign(unknown.begin(), unknown.end());
    return facts;
}

Mode mode_of(const TraceFacts& facts) {
    const TraceFacts::OfRole& decode = facts.role.decode;
    if (facts.role.prefill.engines > 0) return decode.engines > 0 ? Mode::disagg : Mode::prefill;
    // A sampled recording shows no handovers. There, preemptions are taken to be below 1% of the passes.
    const bool sampled = decode.gaps > decode.passes / 2;
    const std::int64_t preemptions_max = sampled ? decode.passes / 100 : 4 * decode.handovers;
    return decode.passes_with_prefill > preemptions_max ? Mode::agg : Mode::decode;
}

Capabilities capabilities_of(const TraceFacts::OfRole& facts) {
    Capabilities c;
    c.num_gpu = Gpus{1};
    if (facts.prefill_tokens_max > 0) {
        const std::int64_t most = INT64_MAX / batched_tokens_step - 1;
        const std::int64_t steps = std::min(most, (facts.prefill_tokens_max - 1) / batched_tokens_step + 1);
        c.max_num_batched_tokens = steps * batched_tokens_step;
    }
    if (facts.kv_tokens_max > 0) c.max_kv_tokens = facts.kv_tokens_max;
    return c;
}

std::vector<std::string> complete(PlannerConfig& config, const TraceFacts& facts) {
    std::vector<std::string> said;
    for (const Role role : all_roles) {
        if (!has_role(config.mode, role)) continue;
        const Capabilities seen = capabilities_of(facts.role[role]);
        Capabilities& c = config.capabilities[role];
        std::string put_in;
        const auto fill = [&](auto& field, const auto& value, const std::string& text) {
            if (field || !value) return;
            field = value;
            put_in += (put_in.empty() ? "" : ", ") + text;
        };
        fill(c.max_num_batched_tokens, seen.max_num_batched_tokens,
             "max_num_batched_tokens " + std::to_string(seen.max_num_batched_tokens.value_or(0)));
        fill(c.max_kv_tokens, seen.max_kv_tokens,
             "max_kv_tokens " + std::to_string(seen.max_kv_tokens.value_or(0)));
        std::optional<std::int64_t>& gpus =
            role == Role::prefill ? config.prefill_engine_num_gpu : config.decode_engine_num_gpu;
        fill(gpus, std::optional<std::int64_t>{1}, "1 GPU");
        if (!put_in.empty()) said.push_back(RoleName{config.mode, role}.prefix() + put_in);
    }
    return said;
}

}  // namespace dynaplan::replay
