// The FPM payload as it comes over the bus: MessagePack, read strictly (event-plane specification 1.2,
// proto/fpm.md).
//
// decode_fpm reads every byte once, never beyond the buffer, never recursively, and never allocates for a
// length that the message only claims. It allocates nothing at all once `out` has been used for a worker_id
// of the same length. Whether a readable message may be used is the next question: admit
// (wire/fpm/fpm_admit.hpp). Any thread, as long as `out` is not shared.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/engine.hpp"
#include "core/fpm.hpp"
#include "wire/fpm/fpm_error.hpp"

namespace dynaplan::wire {

// A decoded message that has lost nothing. An integer of 2^63 or more keeps its bits in the int64 member of
// `fpm`, and its bit (FpmIntField) is set in `beyond_int64`. admit refuses such messages.
struct DecodedFpm {
    Fpm fpm;
    std::uint16_t beyond_int64 = 0;
    bool has_engine_key = false;  // whether Dynamo's tracker would find a worker_id and a dp_rank
};

// The first error in byte order is reported, the version last of all. After an error `out` holds what was
// read so far and must not be used.
FpmResult decode_fpm(std::string_view message, DecodedFpm& out);

// The same through the general path only: decode_fpm first tries the exact order in which every known
// producer writes. Both give the same answer on every input; this one exists so that tests can say so.
FpmResult decode_fpm_any_order(std::string_view message, DecodedFpm& out);

// The field for which decode_fpm says wrong_type, such as "queued_requests.sum_prefill_tokens". Empty for
// every other message.
std::string mistyped_field(std::string_view message);

}  // namespace dynaplan::wire
