// A deployment's known baselines as bytes (proto/ledger.md).
#pragma once

#include <string>
#include <string_view>

#include <tl/expected.hpp>

#include "ledger/baseline.hpp"
#include "wire/journal/ring_record.hpp"

namespace dynaplan::ledger {

[[nodiscard]] std::string encode_baselines(const KnownBaselines&);
[[nodiscard]] tl::expected<KnownBaselines, wire::NoRecord> decode_baselines(std::string_view bytes);

}  // namespace dynaplan::ledger
