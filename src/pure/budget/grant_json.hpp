// Grants as people and programs read them: one JSON object each, with everything that led to it.
#pragma once

#include <string>

#include "budget/arbiter.hpp"
#include "wire/base/json_writer.hpp"

namespace dynaplan::budget {

// {"t":12.5,"effect":"grant","deployment":"chat","limit":12,"before":8,"wanted":12,"held":8,"free":0,
//  "reason":"scale_up","value_per_gpu":0.083,"standing":"satisfied","waits_since":null,"givers":[]}
// All counts are GPUs. `givers` names who has still to give GPUs back.
void append_grant_json(std::string& out, const ArbiterConfig&, TimePoint at, const Grant&);
// {"t":12.5,"effect":"refused","deployment":"chat","targets":20,"reason":"above_limit","limit":12}
void append_refusal_json(std::string& out, const ArbiterConfig&, TimePoint at, std::int64_t deployment,
                         Gpus targets, Permission, Gpus limit);

// Add members to an open object: `gpu_types` and `namespaces`, and a deployment's `parts`. Nothing without
// quotas.
void write_quotas(wire::JsonWriter&, const Arbiter&);
void write_parts(wire::JsonWriter&, const Arbiter&, std::int64_t deployment);

}  // namespace dynaplan::budget
