// The texts in which a planner keeps an operator's last order about a pause: a stamp in an annotation of
// each workload, and a record of all workloads in the decision store. Both are JSON. Readers skip members
// that they do not know.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/role.hpp"
#include "wire/kube/pause_marks.hpp"

namespace dynaplan::wire {

struct PauseOrder {
    std::int64_t serial = 0;             // grows with each order; about its Unix time in ms. 0: no order yet
    std::optional<std::string> value{};  // of the pause annotation; empty if it was removed
    std::optional<std::string> ended{};  // an earlier value, which a ReplicaSet may still have
    bool operator==(const PauseOrder&) const = default;
};

// {"serial":1893456000000,"value":"decode=8","template":"5f1c0d2ab3e49786","revision":2}
struct PauseStamp {
    PauseOrder order{};
    PodVersion version{};  // of the workload when it was stamped
    bool operator==(const PauseStamp&) const = default;
};
std::string stamp_text(const PauseStamp&);
// Empty for a text that is not a stamp.
std::optional<PauseStamp> read_stamp(std::string_view text);

// How an object looked when it was last read.
struct PauseSighting {
    std::optional<std::string> value{};
    std::optional<PauseStamp> stamp{};
    PodVersion version{};
    std::string uid{};
    bool operator==(const PauseSighting&) const = default;
};

struct RememberedPause {
    std::string object{};      // "deployment/chat", or the name of a graph
    Role role = Role::decode;  // which `replicas=` counts
    PauseOrder order{};
    std::optional<PauseSighting> seen{};
    std::optional<std::string> declared{};  // the value in the object's manifest, which each sync restores
    std::string doubt{};                    // the warning, if the order may be misread
    bool by_operator = false;               // a command or an edit by hand gave the order

    // Only the manifest has asked for the order.
    [[nodiscard]] bool follows_manifest() const {
        return declared && declared == order.value && !by_operator;
    }
    bool operator==(const RememberedPause&) const = default;
};
// Empty for an empty list.
std::string pause_record_text(const std::vector<RememberedPause>&);
// Leaves out what is damaged.
std::vector<RememberedPause> read_pause_record(std::string_view text);

}  // namespace dynaplan::wire
