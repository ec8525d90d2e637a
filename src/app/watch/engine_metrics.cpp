#include "app/watch/engine_metrics.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

namespace dynaplan::app {

std::vector<EngineValues> engine_values(const plan::Planner& planner) {
    std::vector<EngineValues> all;
    for (const Role role : all_roles) {
        const auto reported = planner.engines().reported(role);
        const std::size_t shown = std::min(reported.size(), engines_shown);
        all.reserve(all.size() + shown);
        for (std::size_t i = 0; i < shown; ++i) {
            EngineKey key = planner.engines().key_of(role, i);
            const ForwardPass& pass = reported[i].pass;
            const plan::EngineSummary model = planner.policy().engine_summary(role, reported[i].engine);
            all.push_back({role, std::move(key.worker_id), key.dp_rank, pass.queued.sum_prefill_tokens,
                           pass.queued.sum_decode_kv_tokens, pass.scheduled.sum_decode_kv_tokens,
                           model.samples, model.pass_time_factor, model.trusted});
        }
    }
    return all;
}

void add_engine_metrics(observe::Exposition& out, const std::vector<EngineValues>& engines) {
    const auto family = [&](std::string_view name, std::string_view help, std::optional<Role> role,
                            auto value) {
        out.gauge(name, help);
        for (const EngineValues& e : engines) {
            if (role && e.role != *role) continue;
            const std::optional<double> known = value(e);
            if (!known) continue;
            const std::string rank = std::to_string(e.dp_rank);
            if (role) {
                out.sample(*known, {{"worker_id", e.worker_id}, {"dp_rank", rank}});
            } else {
                out.sample(*known,
                           {{"role", to_string(e.role)}, {"worker_id", e.worker_id}, {"dp_rank", rank}});
            }
        }
    };
    const auto count = [](auto member) {
        return [member](const EngineValues& e) { return std::optional{static_cast<double>(e.*member)}; };
    };
    family("dynamo_planner_engine_queued_prefill_tokens", "Queued prompt tokens per prefill engine.",
           Role::prefill, count(&EngineValues::queued_prefill_tokens));
    family("dynamo_planner_engine_queued_decode_kv_tokens", "KV tokens of queued requests per decode engine.",
           Role::decode, count(&EngineValues::queued_kv_tokens));
    family("dynamo_planner_engine_inflight_decode_kv_tokens",
           "KV tokens of running requests per decode engine.", Role::decode,
           count(&EngineValues::running_kv_tokens));
    family("dynaplan_engine_model_samples", "Samples in the engine's performance model.", std::nullopt,
           count(&EngineValues::samples));
    family("dynaplan_engine_pass_time_ratio",
           "Ratio of the engine's recent pass times to its model's predictions.", std::nullopt,
           [](const EngineValues& e) { return e.pass_time_factor; });
    family("dynaplan_engine_model_trusted", "1 if the engine's model error is within policy.model_error_max.",
           std::nullopt, [](const EngineValues& e) {
               return e.pass_time_factor ? std::optional{e.trusted ? 1.0 : 0.0} : std::nullopt;
           });
}

}  // namespace dynaplan::app
