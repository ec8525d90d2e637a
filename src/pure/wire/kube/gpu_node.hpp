// Reads a Node for its GPUs, and for the pods that it admits.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/units.hpp"
#include "wire/kube/accelerators.hpp"

namespace dynaplan::wire {

struct GpuNode {
    Gpus gpus{};         // that are installed
    Gpus capacity{};     // in the units that pods request, such as MIG slices; 0 under dynamic allocation
    Gpus allocatable{};  // of those
    std::string gpu_type;
    bool is_cordoned = false;
    bool is_reserved = false;  // it is paid for even when it is gone
    std::string traits;        // its labels, taints and GPU resources, for Placement
    bool is_down = false;      // its condition Ready is False or Unknown

    [[nodiscard]] bool has_whole_gpus() const { return capacity == gpus; }
    bool operator==(const GpuNode&) const = default;
};

// Empty if it has no GPUs.
[[nodiscard]] std::optional<GpuNode> parse_gpu_node(std::string_view text, const AcceleratorNames& = {});

// The parsed form of a Pod's `placement` or a GpuNode's `traits`.
struct ParsedPlacement;
using PlacementJson = std::shared_ptr<const ParsedPlacement>;
[[nodiscard]] PlacementJson parse_placement(std::string_view text);
// By the pod's GPU resources, node selector, required node affinity and tolerations.
[[nodiscard]] bool admits(const PlacementJson& node, const PlacementJson& pod);

}  // namespace dynaplan::wire
