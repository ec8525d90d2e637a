#include "budget/grant_json.hpp"

#include "wire/base/json_units.hpp"

namespace dynaplan::budget {

namespace {

const std::string& name_of(const ArbiterConfig& config, std::int64_t deployment) {
    return config.names.at(static_cast<std::size_t>(deployment));
}

}  // namespace

void append_grant_json(std::string& out, const ArbiterConfig& config, TimePoint at, const Grant& g) {
    wire::JsonWriter w{out};
    w.begin_object().member("t", seconds_of(at)).member("effect", "grant");
    w.member("deployment", name_of(config, g.deployment));
    if (!g.part.empty()) w.member("part", g.part);
    if (!g.gpu_type.empty()) w.member("gpu_type", g.gpu_type);
    w.member("limit", g.limit.count()).member("before", g.before.count());
    w.member("wanted", g.wanted.count()).member("held", g.held.count()).member("free", g.free.count());
    w.member("reason", to_string(g.reason)).member("value_per_gpu", g.value);
    w.member("standing", to_string(g.standing));
    w.member_or_null("waits_since", g.waits_since ? std::optional{seconds_of(*g.waits_since)} : std::nullopt);
    w.key("givers").begin_array();
    for (const std::int64_t giver : g.givers) w.value(name_of(config, giver));
    w.end_array().end_object();
}

void append_refusal_json(std::string& out, const ArbiterConfig& config, TimePoint at, std::int64_t deployment,
                         Gpus targets, Permission permission, Gpus limit) {
    wire::JsonWriter w{out};
    w.begin_object().member("t", seconds_of(at)).member("effect", "refused");
    w.member("deployment", name_of(config, deployment)).member("targets", targets.count());
    w.member("reason", to_string(permission)).member("limit", limit.count()).end_object();
}

void write_quotas(wire::JsonWriter& w, const Arbiter& arbiter) {
    if (arbiter.config().quotas.empty()) return;
    for (const Level level : {type_level, namespace_level}) {
        w.key(level == type_level ? "gpu_types" : "namespaces").begin_array();
        for (const QuotaUse& use : arbiter.use_of(level)) {
            w.begin_object()
                .member("name", use.quota.name)
                .member_or_null("limit", wire::count_of(use.quota.most));
            if (level == namespace_level) w.member("weight", use.quota.weight);
            w.member("held", use.held.count()).member("wanted", use.wanted.count()).end_object();
        }
        w.end_array();
    }
}

void write_parts(wire::JsonWriter& w, const Arbiter& arbiter, std::int64_t deployment) {
    if (arbiter.config().quotas.types.empty()) return;
    w.key("parts").begin_array();
    for (const Grant& part : arbiter.parts(deployment)) {
        w.begin_object().member("name", part.part).member("gpu_type", part.gpu_type);
        w.member_or_null("limit", arbiter.settled() ? std::optional{part.limit.count()} : std::nullopt);
        w.member("held", part.held.count()).member("wanted", part.wanted.count()).end_object();
    }
    w.end_array();
}

}  // namespace dynaplan::budget
