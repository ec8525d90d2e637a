// The workers that a decision names for removal. They are a member of the record's free-form `why` text, so
// every store keeps them across restarts and failovers, and every release can read the record.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "core/role.hpp"
#include "decision/record.hpp"

namespace dynaplan::runtime {

using Removals = PerRole<std::vector<std::string>>;

inline constexpr const char* removals_key = "remove_workers";
// Of all ids, as stored. The etcd store drops the `why` of a record above 8 KiB.
inline constexpr std::size_t removals_max_bytes = 4096;

// Adds the ids to a JSON object, except those that exceed the limit or are not UTF-8.
[[nodiscard]] std::string with_removals(std::string why_json, const Removals&);
[[nodiscard]] Removals removals_of(const decision::DecisionRecord&);

// Joins ids with spaces. Percent-encodes whatever a shell, an option parser or a terminal would interpret.
[[nodiscard]] std::string shell_words(const std::vector<std::string>& ids);
// "; remove decode 7 8", "; remove workers 7 8", or empty.
[[nodiscard]] std::string removals_suffix(Mode, const Removals&);

}  // namespace dynaplan::runtime
