// A coordination.k8s.io/v1 Lease as text, and the decision in its annotation
// (docs/guides/high-availability.md). No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/result.hpp"
#include "core/units.hpp"
#include "port/decision_store.hpp"
#include "wire/kube/kube_api.hpp"

namespace dynaplan::connector {

struct LeaseAddress {
    std::string name_space;
    std::string name;
};

struct LeaseRecord {
    std::string holder;      // empty: released
    std::string renew_time;  // only compared for changes, because the holder's clock may differ from ours
    std::optional<Seconds> duration;
    std::int64_t transitions = 0;
    std::optional<port::DecisionRecord> decision;
    std::string decision_problem;  // why the annotation is unreadable, with the remedy
    std::string schedules;         // the leader's one-off schedules, in an annotation of their own
    std::string object = "{}";     // the whole Lease; an update keeps its resourceVersion and foreign fields
};

[[nodiscard]] Result<LeaseRecord> parse_lease(std::string_view text);

struct LeaseClaim {
    std::string holder;  // empty: release
    Seconds duration{};
    std::int64_t wall_ms = 0;
    std::optional<port::DecisionRecord> decision{};
    std::string schedules{};  // empty: the annotation stays as it is
};

// The object that replaces `before`.
[[nodiscard]] std::string lease_json(const LeaseAddress&, const LeaseRecord& before, const LeaseClaim&);

[[nodiscard]] wire::KubeCall get_lease(const LeaseAddress&);
[[nodiscard]] wire::KubeCall create_lease(const LeaseAddress&, std::string body);
[[nodiscard]] wire::KubeCall update_lease(const LeaseAddress&, std::string body);

}  // namespace dynaplan::connector
