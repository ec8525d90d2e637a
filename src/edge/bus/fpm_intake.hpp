// The way of a report from payload bytes to the core, the same for every transport: decode, admit, count what
// was lost on the way, hand over. Allocates nothing for an engine that is known.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bus/message_losses.hpp"
#include "bus/worker_name.hpp"
#include "core/engine.hpp"
#include "core/event.hpp"
#include "core/key_table.hpp"
#include "core/role.hpp"
#include "port/bus_counts.hpp"
#include "port/event_sink.hpp"
#include "port/workers.hpp"
#include "wire/fpm/fpm_decode.hpp"

namespace dynaplan::bus {

class FpmIntake {
public:
    // `directory`: only reports of workers that it knows are handed on, under the role that it names. None:
    // every engine that reports is taken, and each payload must come with its role.
    FpmIntake(port::EventSink&, port::BusCounts&, const port::WorkerDirectory* directory = nullptr);

    // One payload; `role` where the address or subject that it came over tells it. Returns the cause when it
    // was refused (and counted), empty when it was handed on. `sender` replaces an empty worker_id.
    // Without the payload's `envelope`, every gap in a counter is a loss.
    std::string_view take(std::optional<Role> role, std::string_view payload, WorkerName* sender = nullptr,
                          const wire::Envelope* envelope = nullptr);

private:
    struct LastReport {
        EngineKey engine;
        std::int64_t counter_id = 0;
    };
    // Names that nobody uses any more must not pile up: a full table starts anew, and forgets a gap at most.
    static constexpr std::size_t engines_most = std::size_t{1} << 16U;

    // Real ids have at most twenty digits; what is kept by id must not grow with what a stranger sends.
    static constexpr std::size_t worker_id_bytes_most = 256;

    void count_gap(const Fpm&, const wire::Envelope*);
    std::string_view refuse(std::string_view cause);

    port::EventSink& sink_;
    port::BusCounts& counts_;
    const port::WorkerDirectory* directory_;
    wire::DecodedFpm decoded_;
    Event event_;
    std::vector<LastReport> last_;
    KeyTable table_;  // of last_
    MessageLosses losses_;
};

}  // namespace dynaplan::bus
