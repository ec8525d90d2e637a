// Who has used the GPUs of a cluster's nodes, and the record of an hour of that (proto/ledger.md).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "wire/journal/ring_record.hpp"

namespace dynaplan::ledger {

// The parts of the GPUs that are paid for, in the order of the records.
enum class GpuPart : std::uint8_t { models, spare, other, idle };
inline constexpr std::array<std::string_view, 4> gpu_part_names{"models", "spare", "other", "idle"};
using GpuParts = std::array<double, gpu_part_names.size()>;
[[nodiscard]] constexpr std::size_t index_of(GpuPart part) { return static_cast<std::size_t>(part); }

struct Payer {
    std::string name_space{};  // empty for idle GPUs, and if it is unknown
    GpuPart part = GpuPart::models;
    std::string model{};  // only of spare replicas, because the model's own ledger has the others

    auto operator<=>(const Payer&) const = default;
};

// GPUs and their cost for an hour, or GPU-hours and their cost.
struct Charge {
    double gpus = 0.0;
    double cost = 0.0;

    void add(const Charge& other, double factor = 1.0) {
        gpus += factor * other.gpus;
        cost += factor * other.cost;
    }
    bool operator==(const Charge&) const = default;
};
using Bill = std::map<Payer, Charge>;

// A bill whose lines add up to these amounts. What `known` does not explain has no namespace.
[[nodiscard]] Bill completed(const Bill& known, const GpuParts& gpus, const GpuParts& cost);

struct BillHour {
    static constexpr std::size_t record_bytes = 4096;

    std::int64_t index = 0;  // hours since 1970
    double counted_until = 0.0;
    Bill bill{};
};
using BillHours = std::map<std::int64_t, BillHour>;

// If the lines do not fit, the smallest lose their model, and then are left out.
[[nodiscard]] std::string encode_bill_hour(const BillHour&);
[[nodiscard]] tl::expected<BillHour, wire::NoRecord> decode_bill_hour(std::string_view bytes);

}  // namespace dynaplan::ledger
