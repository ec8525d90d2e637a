// One schedule as an operator writes it, in the configuration or over the API, and its checks.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/fields/config_field.hpp"

namespace dynaplan::schedule {

// Of the configuration, and of one-off events at run time.
inline constexpr std::size_t max_entries = 100;

struct Entry {
    std::string name{};
    std::optional<std::string> cron{};  // or begin
    std::optional<std::string> begin{};
    std::optional<std::string> end{};  // or duration
    std::optional<Seconds> duration{};
    std::optional<std::string> time_zone{};  // empty: UTC
    std::optional<std::int64_t> min_endpoint{};
    std::optional<std::int64_t> prefill_min_endpoint{};
    std::optional<std::int64_t> decode_min_endpoint{};
    std::optional<double> requests_per_second{};
    std::optional<std::int64_t> max_endpoint{};
    std::optional<std::int64_t> prefill_max_endpoint{};
    std::optional<std::int64_t> decode_max_endpoint{};

    [[nodiscard]] std::optional<Replicas> minimum(Role) const;
    [[nodiscard]] std::optional<Replicas> maximum(Role) const;
};

[[nodiscard]] std::span<const FieldOf<Entry>> entry_fields();

// Checks the entry, also against the planner's mode, maximum and GPU budget. A problem of the whole entry has
// an empty field. Messages may quote the input.
[[nodiscard]] tl::expected<Entry, std::vector<Problem>> read_entry(std::span<const NamedValue>,
                                                                   const PlannerConfig&);

}  // namespace dynaplan::schedule
