// Tells which pages of a fleet are replicas, which are ranks of one replica, and which are copies. No I/O.
#pragma once

#include <span>

#include "traffic/models/engine_fleets.hpp"

namespace dynaplan::traffic {

// Sets the servers and the replicas of the pages, and what the fleet says of them.
void find_replicas(HistoryModel&, const std::string& replica_label);

// The page existed throughout the step that ends at this point.
[[nodiscard]] bool covers_step(const HistoryPage&, std::size_t point);
// The points at which both pages existed. The last step of one and the first of its successor do not count.
[[nodiscard]] std::vector<std::size_t> common_points(const HistoryPage&, const HistoryPage&);

[[nodiscard]] std::set<std::string> label_names(std::span<const HistoryPage>);
// A missing label is one value.
[[nodiscard]] std::size_t count_values(std::span<const HistoryPage>, const std::string& label);

}  // namespace dynaplan::traffic
