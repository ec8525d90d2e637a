#include "core/stages.hpp"

#include "core/effect.hpp"
#include "core/text.hpp"

namespace dynaplan {

std::string_view to_string(DemandBasis basis) {
    return enum_name(basis, {"unknown", "idle", "measured", "saturation", "recurrence", "predictor",
                             "traffic", "unserved", "bursts"});
}

std::string_view to_string(ForecastKind kind) {
    return enum_name(kind, {"level", "period", "trend", "yesterday", "last_week"});
}

std::string_view to_string(SpareState state) {
    return enum_name(state, {"open", "load_unknown", "standby", "breach", "scale_down", "full"});
}

std::string_view to_string(DispatcherFault fault) {
    return enum_name(fault, {"none", "expired", "over_lease", "overstates"});
}

Reason order_reason(Symptom symptom) {
    switch (symptom) {
        case Symptom::late_requests: return Reason::latency_breach;
        case Symptom::saturation: return Reason::scale_up;
        case Symptom::traffic_count: return Reason::floor_applied;
        case Symptom::rejections:
        case Symptom::queue: break;
    }
    return Reason::unserved_demand;
}

std::string_view to_string(Symptom symptom) {
    return enum_name(symptom, {"rejections", "queue", "late_requests", "saturation", "traffic_count"});
}

std::string_view to_string(SafetyLimit limit) {
    return enum_name(limit, {"serving_replicas", "not_zero", "growth"});
}

std::string_view to_string(Bottleneck bottleneck) {
    return enum_name(bottleneck, {"compute", "itl", "ttft", "sequences", "kv_cache"});
}

std::string_view to_string(AttainmentSource source) {
    return enum_name(source, {"estimated", "measured", "unknown"});
}

std::string_view to_string(BreachKind kind) { return enum_name(kind, {"ttft", "itl", "queue"}); }

std::string_view to_string(ClampStage stage) {
    return enum_name(stage, {"step", "guard", "minimum", "floor", "budget", "maximum"});
}

}  // namespace dynaplan
