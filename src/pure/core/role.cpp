#include "core/role.hpp"

#include "core/text.hpp"

namespace dynaplan {

std::string_view to_string(Role r) { return r == Role::prefill ? "prefill" : "decode"; }

std::string_view to_string(Mode m) { return enum_name(m, {"disagg", "prefill", "decode", "agg"}); }

std::string_view to_string(OptimizationTarget t) {
    return enum_name(t, {"throughput", "latency", "load", "sla"});
}

std::optional<Role> role_from(std::string_view name) {
    if (name == "prefill") return Role::prefill;
    if (name == "decode" || name == "agg") return Role::decode;
    return std::nullopt;
}

}  // namespace dynaplan
