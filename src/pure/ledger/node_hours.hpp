// What a cluster's GPU nodes cost, by the hour, and its record (proto/ledger.md). Times are Unix seconds.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "ledger/bill.hpp"

namespace dynaplan::ledger {

struct NodeRates {
    double model_nodes = 0.0;  // that hold a pod of a model
    // The rest is known only while all nodes and pods of the cluster are.
    std::optional<double> paid_nodes{};
    GpuParts gpus{};
    std::optional<GpuParts> cost_per_hour{};
    std::shared_ptr<const Bill> bill{};  // of the GPUs in use; many samples have the same
};

struct NodeTotals {
    double seconds = 0.0;
    double model_node_s = 0.0;
    double paid_s = 0.0;  // in which the cluster was known
    double paid_node_s = 0.0;
    double priced_s = 0.0;
    GpuParts gpu_s{};
    GpuParts cost{};

    void add(const NodeRates&, double duration_s);
    void add(const NodeTotals&);
};

struct NodeHour {
    std::int64_t index = 0;  // hours since 1970
    double counted_until = 0.0;
    NodeTotals totals{};
};
using NodeHours = std::map<std::int64_t, NodeHour>;

struct NodeSample {
    double at = 0.0;
    double seconds = 0.0;  // before that
    NodeRates rates{};
};
// Adds the time that is not counted yet. A gap of up to longest_restart_s before the sample gets its rates
// too, so `hours` must have the hours of that time.
void record(NodeHours&, const NodeSample&);
void record(BillHours&, const NodeSample&);

// The hour in GPU-hours, by those of its payers that are known.
[[nodiscard]] Bill bill_of(const NodeHour&, const BillHours&);

[[nodiscard]] std::string encode_node_hour(const NodeHour&);
[[nodiscard]] tl::expected<NodeHour, wire::NoRecord> decode_node_hour(std::string_view bytes);

}  // namespace dynaplan::ledger
