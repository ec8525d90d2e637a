// What a workload or graph says about a pause.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace dynaplan::wire {

inline constexpr std::string_view pause_annotation = "dynaplan/pause";
inline constexpr std::string_view stamp_annotation = "dynaplan/last-order";

// An update or a rollback changes this.
struct PodVersion {
    std::string digest{};       // of the pod template; empty for a graph
    std::int64_t revision = 0;  // of a Deployment, where it grows with a rollback too; otherwise 0
    bool operator==(const PodVersion&) const = default;
};

// Who has set the annotation, by metadata.managedFields. All are false for an unknown tool.
struct PauseWriters {
    bool by_hand = false;
    bool by_rollback = false;
    bool by_manifest = false;
    bool only_kubectl = false;  // Flux removes such a field
    bool operator==(const PauseWriters&) const = default;
};

struct PauseMarks {
    std::optional<std::string> value{};   // of the annotation, as written
    std::vector<std::string> misspelt{};  // the names of annotations that resemble that one
    std::string stamp{};                  // as written; empty without one
    PauseWriters writers{};
    PodVersion version{};
    bool revision_lags = false;  // the controller has not seen the newest spec
    std::string uid{};
    // For a patch.
    std::string api_version{};
    std::string kind{};
    std::string resource_version{};
    bool operator==(const PauseMarks&) const = default;
};

}  // namespace dynaplan::wire
